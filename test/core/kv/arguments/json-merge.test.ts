import t from "tap";
import { mergeJson } from "../../../../src/core/kv/arguments/json-merge.ts";
import { type JsonTokens, jsonTokens, readJson } from "../../../../src/core/kv/arguments/json-tokens.ts";
import { runToEnd } from "../../../../src/core/kv/pausable.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

function parsed(document: string): JsonTokens {
  const json = jsonTokens(text(document));
  if (typeof json === "string") throw new Error(json);
  return json;
}

function merged(target: string | undefined, patch: string): string {
  return Buffer.from(
    runToEnd(mergeJson(target === undefined ? undefined : parsed(target), parsed(patch), () => true)),
  ).toString();
}

// The table of RFC 7386, appendix A.
const CASES: readonly (readonly [original: string, patch: string, result: string])[] = [
  ['{"a":"b"}', '{"a":"c"}', '{"a":"c"}'],
  ['{"a":"b"}', '{"b":"c"}', '{"a":"b","b":"c"}'],
  ['{"a":"b"}', '{"a":null}', "{}"],
  ['{"a":"b","b":"c"}', '{"a":null}', '{"b":"c"}'],
  ['{"a":["b"]}', '{"a":"c"}', '{"a":"c"}'],
  ['{"a":"c"}', '{"a":["b"]}', '{"a":["b"]}'],
  ['{"a":{"b":"c"}}', '{"a":{"b":"d","c":null}}', '{"a":{"b":"d"}}'],
  ['{"a":[{"b":"c"}]}', '{"a":[1]}', '{"a":[1]}'],
  ['["a","b"]', '["c","d"]', '["c","d"]'],
  ['{"a":"b"}', '["c"]', '["c"]'],
  ['{"a":"foo"}', "null", "null"],
  ['{"a":"foo"}', '"bar"', '"bar"'],
  ['{"e":null}', '{"a":1}', '{"e":null,"a":1}'],
  ["[1,2]", '{"a":"b","c":null}', '{"a":"b"}'],
  ["{}", '{"a":{"bb":{"ccc":null}}}', '{"a":{"bb":{}}}'],
];

for (const [original, patch, result] of CASES) {
  t.test(`${original} and ${patch} make ${result}`, async (t) => {
    t.equal(merged(original, patch), result);
  });
}

t.test("patching a missing document yields the patch without its nulls", async (t) => {
  t.equal(merged(undefined, '{"a":1,"b":null,"c":{"d":null}}'), '{"a":1,"c":{}}');
  t.equal(merged(undefined, "5"), "5");
});

t.test("a name is the same however it is written, and no name is special", async (t) => {
  t.equal(merged('{"a":1}', '{"\\u0061":2}'), '{"\\u0061":2}');
  t.equal(
    merged('{"__proto__":1}', '{"__proto__":{"x":1},"constructor":2}'),
    '{"__proto__":{"x":1},"constructor":2}',
  );
  t.equal(merged('{"a":12345678901234567890}', '{"b":1}'), '{"a":12345678901234567890,"b":1}');
});

t.test(
  "of two members with one name the last counts, at the position of the first, in every part",
  async (t) => {
    t.equal(
      merged(
        '{"a":1,"b":[{"x":1,"y":2,"x":3}],"a":{"k":1},"c":0}',
        '{"n":null,"a":{"l":2},"c":1,"m":1,"n":2,"c":null}',
      ),
      '{"a":{"k":1,"l":2},"b":[{"x":3,"y":2}],"n":2,"m":1}',
    );
  },
);

t.test("a document with many short and long members is merged intact", async (t) => {
  const members = (from: number, fill: string) =>
    Object.fromEntries(
      Array.from({ length: 3000 }, (_, at) => [`k${from + at}`, [{ [fill.repeat(at % 90)]: at }]]),
    );
  const [target, patch] = [members(0, "{"), members(1500, "😀")];
  t.ok(
    merged(JSON.stringify(target, null, 1), JSON.stringify(patch)) ===
      JSON.stringify({ ...target, ...patch }),
  );
});

t.test("reading and merging can pause at least once in 64 KiB, whatever the document holds", async (t) => {
  const list = (item: (at: number) => string) => Array.from({ length: 30_000 }, (_, at) => item(at));
  for (const document of [
    `{"a":[${list(() => "1000")}]}`,
    `{${list((at) => `"${at}":0`)}}`,
    `{"a":[${list(() => "[[{}]]")}]}`,
  ]) {
    const steps = Math.floor(document.length / 65_536);
    t.ok([...readJson(text(document), () => true)].length >= steps);
    t.ok([...mergeJson(parsed(document), parsed('{"b":1}'), () => true)].length >= steps);
    t.ok([...mergeJson(undefined, parsed(document), () => true)].length >= steps);
  }
});
