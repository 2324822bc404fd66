import t from "tap";
import { parseExactJson, stringifyExactJson } from "../../../../src/core/base/text/exact-json.ts";
import { fc } from "../../../framework/fast-check.ts";

const ID = "9007199254740993";

t.test("a document is written back with the digits that it had", async (t) => {
  for (const text of [
    ID,
    `[-${ID},null,${ID}1]`,
    `{"2":${ID},"null":"${ID} null \\" ${ID}","x":[null,${ID}0]}`,
  ])
    t.equal(stringifyExactJson(parseExactJson(text)), text);
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.bigInt().map(String), fc.json())), (items) => {
      const text = `[${items}]`;
      return stringifyExactJson(parseExactJson(text)) === text;
    }),
  );
});

t.test("only an integer that a number cannot hold becomes a bigint", async (t) => {
  t.strictSame(parseExactJson(`[${ID},9007199254740992,100000000000000000000]`), [BigInt(ID), 2 ** 53, 1e20]);
  t.strictSame(
    parseExactJson("[0.10000000000000001,1.5000000000000000000,0.0000000000000000,1.0E+300]"),
    [0.1, 1.5, 0, 1e300],
    "doubles as other programs print them",
  );
  for (const text of ["12345678901234567.89", "0.33333333333333333333", "1e400", "1e-400", `[1e999,"1"]`])
    t.throws(() => parseExactJson(text), RangeError, text);
});

t.test("what JSON cannot represent is refused at any depth", async (t) => {
  const lossy = [new Map(), new Set(), Promise.resolve(), NaN, Infinity, new Date(NaN), /a/, new Error("a")];
  for (const part of [...lossy, new Uint8Array(1), [undefined], [() => 1]])
    t.throws(() => stringifyExactJson({ a: [{ part }] }), TypeError, `${part}`);
  const own = Object.assign(new Map(), { toJSON: () => ({}) });
  t.equal(
    stringifyExactJson({ at: new Date(0), none: null, absent: undefined, own, instance: new (class {})() }),
    '{"at":"1970-01-01T00:00:00.000Z","none":null,"own":{},"instance":{}}',
  );
  const deep = `${"[".repeat(1_000)}${ID}${"]".repeat(1_000)}`;
  t.equal(stringifyExactJson(parseExactJson(deep)), deep);
});
