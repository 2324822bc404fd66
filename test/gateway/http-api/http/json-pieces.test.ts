import { strictEqual } from "node:assert/strict";
import t from "tap";
import { jsonPieces } from "../../../../src/gateway/http-api/http/json-pieces.ts";
import { fc } from "../../../framework/fast-check.ts";

t.test("the pieces add up to the text of JSON.stringify", async () => {
  const odd = { absent: undefined, list: [undefined, [], new Date(0)] };
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      strictEqual([...jsonPieces({ odd, value })].join(""), `${JSON.stringify({ odd, value })}\n`);
    }),
  );
});

t.test("a long list comes in short pieces, also inside another one", async (t) => {
  const value = { answers: [{ items: Array.from({ length: 2000 }, () => ({ value: "\n".repeat(500) })) }] };
  const pieces = [...jsonPieces(value)];
  t.ok(pieces.every((piece) => piece.length < 300_000));
  t.ok(pieces.join("") === `${JSON.stringify(value)}\n`);
});
