import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { slot } from "../../../../src/core/base/ids.ts";
import type { Result } from "../../../../src/core/kv/command.ts";
import { OPERATIONS } from "../../../../src/core/kv/operations/all.ts";
import { decodeReply, encodeReply } from "../../../../src/core/wire/client-codec.ts";
import { fc } from "../../../framework/fast-check.ts";
import { result } from "../../../framework/fixtures/arbitraries.ts";

const HEAD = { id: 1, applied: slot(2), revision: 3, servedBy: "n1", leader: undefined };
/** The result as it arrives, or why it does not. */
function roundTrip(result: Result): Result | string {
  const reply = decodeReply(encodeReply({ ...HEAD, body: { kind: "result", result } }));
  if (typeof reply === "string") return reply;
  return reply.body.kind === "result" ? reply.body.result : "no result";
}

t.test("every result round-trips", async (t) => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(result, (result) => {
      seen.add(result.kind);
      deepStrictEqual(roundTrip(result), result);
    }),
    { numRuns: 500 },
  );
  t.equal(seen.size, OPERATIONS.length);
});

t.test("an empty value is distinct from a missing one", async () => {
  const record = { createRevision: 1, modRevision: 1, version: 1 };
  const modified = { kind: "modify", revision: 1, changed: true, ...record, previous: undefined } as const;
  for (const value of [new Uint8Array(0), undefined])
    deepStrictEqual(roundTrip({ ...modified, value }), { ...modified, value });
});

t.test("an invalid result is refused with a reason", async (t) => {
  const record = { createRevision: 1, modRevision: 1, version: 1, value: undefined, previous: undefined };
  const bad: readonly (readonly [Result, RegExp])[] = [
    [{ kind: "put-all", revision: 1, count: -1 }, /count -1/],
    [{ kind: "delete-range", revision: 0.5, count: 1, more: false }, /revision 0.5/],
    [{ kind: "modify", revision: 1, changed: true, ...record, modRevision: 0 }, /mod revision 0/],
    [
      {
        kind: "txn",
        revision: 1,
        succeeded: true,
        answers: [{ kind: "put", createRevision: 0, version: 1, previous: undefined }],
      },
      /create revision 0/,
    ],
  ];
  for (const [made, reason] of bad) t.match(roundTrip(made), reason);
});
