import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { parseJson, printJson } from "../../../../src/core/kv/arguments/json-text.ts";
import { invalidJsonReason } from "../../../../src/core/kv/arguments/json-tokens.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

function rewritten(document: string): string {
  const json = parseJson(text(document));
  return typeof json === "string" ? `no: ${json}` : Buffer.from(printJson(json)).toString();
}

t.test("a document round-trips, except for whitespace", async () => {
  await fc.assert(
    fc.property(fc.json(), fc.nat(3), (document, indent) => {
      const compact = JSON.stringify(JSON.parse(document));
      deepStrictEqual(JSON.parse(rewritten(document)), JSON.parse(document));
      deepStrictEqual(
        JSON.parse(rewritten(JSON.stringify(JSON.parse(compact), null, indent))),
        JSON.parse(compact),
      );
    }),
    { numRuns: 300 },
  );
});

t.test("numbers keep every digit, and members keep their order", async (t) => {
  for (const document of [
    "1e400",
    "-0.0",
    "12345678901234567890.1234567890",
    '{"b":1,"10":2,"a":{"__proto__":3}}',
  ])
    t.equal(rewritten(document), document);
  t.equal(
    rewritten(' { "a" : [ 1 , { } , [ ] , "\\u0061\\n" ] , "b" : null } '),
    '{"a":[1,{},[],"\\u0061\\n"],"b":null}',
  );
  t.equal(rewritten('[ "a \\" b\\\\" , " " ]'), '["a \\" b\\\\"," "]', "blanks in strings stay");
});

t.test("it accepts exactly what JSON.parse accepts", async () => {
  const pieces = fc.constantFrom(
    '"',
    "\\",
    "u00",
    "{",
    "}",
    "[",
    "]",
    ",",
    ":",
    "1",
    "-",
    ".",
    "e",
    "true",
    "nul",
    " ",
    "\n",
    "\t",
    "\u0001",
    "0",
    '"a"',
  );
  await fc.assert(
    fc.property(
      fc.array(pieces, { maxLength: 8 }).map((parts) => parts.join("")),
      (document) => {
        let isJson = true;
        try {
          JSON.parse(document);
        } catch {
          isJson = false;
        }
        deepStrictEqual(typeof parseJson(text(document)) !== "string", isJson, JSON.stringify(document));
        deepStrictEqual(invalidJsonReason(text(document)) === undefined, isJson, JSON.stringify(document));
      },
    ),
    { numRuns: 3000 },
  );
});

t.test("excessive nesting is refused, and long strings are accepted", async (t) => {
  t.equal(rewritten(`${"[".repeat(128)}1${"]".repeat(128)}`).length, 257);
  t.match(rewritten("[".repeat(100_000)), /nested deeper than 128/);
  t.match(rewritten('{"a":'.repeat(200)), /nested deeper/);
  const long = JSON.stringify('é\\"'.repeat(200_000));
  t.ok(rewritten(long) === long);
  t.equal(parseJson(Uint8Array.of(0x22, 0xff, 0x22)), "it is not UTF-8");
  t.match(parseJson(Uint8Array.of(0xef, 0xbb, 0xbf, 0x31)), /value is missing/, "no byte order mark");
});

t.test("a refusal names the mistake and the character at which it begins", async (t) => {
  const cases: readonly (readonly [document: string, reason: string, character: number])[] = [
    ["", "a value is missing", 1],
    ["[1,nul]", "a value is missing", 4],
    ["[-]", "a value is missing", 2],
    ["[1.]", "an array is not closed", 3],
    ['{"a":1e+}', "an object is not closed", 7],
    ["[1}", "an array is not closed", 3],
    ["01", "extra text follows the document", 2],
    ['{"a" 1}', "a colon is missing", 6],
    ['{"a":1,}', "a name is missing", 8],
    ['"é\\u00g0"', "an escape is malformed", 4],
    ['"a', "a string is not closed", 3],
    [`${"[".repeat(129)}1`, "it is nested deeper than 128", 130],
    [`${'{"":'.repeat(129)}1${"}".repeat(129)}`, "it is nested deeper than 128", 517],
  ];
  for (const [document, reason, character] of cases)
    t.equal(invalidJsonReason(text(document)), `${reason}, at character ${character}`);
  t.equal(invalidJsonReason(text(`${"[".repeat(128)}[],{}${"]".repeat(128)}`)), undefined);
});
