import t from "tap";
import { concatBytes, equalBytes } from "../../../src/core/base/bytes.ts";
import {
  editableText,
  escaped,
  excerpt,
  keyBytes,
  keyText,
  unescaped,
  valueBytes,
  valueText,
} from "../../../src/gateway/console/bytes-text.ts";
import { difference } from "../../../src/gateway/console/difference.ts";
import { exactTime, findingsText } from "../../../src/gateway/console/format.ts";
import { indentedJson } from "../../../src/gateway/console/indented-json.ts";
import { below, covers, rangesOf } from "../../../src/gateway/console/key-ranges.ts";
import { withLineEnds } from "../../../src/gateway/console/line-ends.ts";
import { pastPoint, pastTime } from "../../../src/gateway/console/past-point.ts";
import { axisEnd, shapesOf } from "../../../src/gateway/console/plot-shapes.ts";
import { failureText, problemOf, refusal, UNREACHABLE } from "../../../src/gateway/console/problem.ts";
import { changeExcerpts } from "../../../src/gateway/console/value-excerpt.ts";
import { parseKey } from "../../../src/system/text/key-text.ts";
import { fc } from "../../framework/fast-check.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const compared = (before: string | undefined, after: string) =>
  difference(before === undefined ? undefined : bytes(before), bytes(after)).map(
    ({ kind, text }) => `${kind}:${text}`,
  );

t.test("any bytes survive being shown and edited, and kvcli reads the same escapes", async (t) => {
  const awkward = ["\\", "x0a", "x", "\n", "\r", "é", "\ufeff", "\u202e", "\u200d", "\ufffd"].map(bytes);
  const pieces = fc.array(fc.oneof(fc.constantFrom(...awkward), fc.uint8Array({ maxLength: 1 })));
  const survives = (given: Uint8Array) =>
    [
      unescaped(escaped(given)),
      parseKey(escaped(given), "escaped"),
      valueBytes(editableText(given)),
      keyBytes(keyText(given)),
    ].every((back) => equalBytes(back, given));
  await fc.assert(fc.property(pieces.map(concatBytes), survives), { numRuns: 1_000 });
  t.equal(escaped(bytes("a\u202eb")), "a\\xe2\\x80\\xaeb", "nothing invisible is shown as it is");
  t.strictSame(valueText(bytes("a\r\nb")), { text: "a\\x0d\nb", isEscaped: true });
  t.strictSame(valueText(bytes("é\\x00\n")), { text: "é\\x00\n", isEscaped: false });
});

t.test("text stays readable, and a typed backslash is stored as it is", async (t) => {
  for (const text of ["é 👩\u200d💻", "می\u200cخواهم", "שלום\u200f!"]) {
    t.equal(escaped(bytes(text)), text);
    t.strictSame(valueText(bytes(text)), { text, isEscaped: false });
  }
  t.equal(escaped(bytes("é\0")), "é\\x00", "only the unprintable character is escaped");
  t.equal(escaped(bytes("a\u200db")), "a\\xe2\\x80\\x8db", "a joiner cannot hide between letters");
  t.strictSame(editableText(bytes("\ufeffé\\x00")), { text: "\ufeffé\\x00", isEscaped: false });
  t.strictSame(editableText(bytes("é\\x00\r\n\0")), { text: "é\\x00\r\n\0", isEscaped: false });
  const { text, isEscaped } = editableText(Uint8Array.of(0xff, ...bytes("\\x00\r\n")));
  t.equal(text, "\\xff\\x5cx00\\x0d\n");
  t.strictSame(valueBytes({ text: '"C:\\\\data"', isEscaped }), bytes('"C:\\\\data"'));
});

t.test("an edited line keeps its end, and a new line gets the usual one", async (t) => {
  const texts = fc.array(fc.constantFrom("a", "b", "\r", "\n")).map((parts) => parts.join(""));
  await fc.assert(fc.property(texts, (text) => withLineEnds(text.replace(/\r\n?/g, "\n"), text) === text));
  t.equal(withLineEnds("new\na\nB\nc\nd\n", "a\r\nb\nc\r\nd"), "new\r\na\r\nB\nc\r\nd\r\n");
  t.equal(withLineEnds("b\nc\nd\n", "a\nb\rc\n"), "b\rc\nd\n");
});

t.test("grants that touch cover a prefix together, and an etcd role can cover all keys", async (t) => {
  const halves = [
    { startHex: "61", endHex: "6180" },
    { startHex: "6180", endHex: "62" },
  ];
  t.ok(covers(rangesOf(halves), below(bytes("a"))));
  t.notOk(covers(rangesOf(halves.slice(1)), below(bytes("a"))));
  t.ok(covers(rangesOf([{ startHex: "00", endHex: undefined }]), below(bytes(""))));
});

t.test("a refusal means that nothing was written, unless an earlier attempt got no answer", async (t) => {
  const { problem } = refusal("refused");
  t.equal(failureText([problem], "Maybe"), "Nothing was written: refused");
  t.match(failureText([UNREACHABLE, problem], "Maybe"), /^Maybe: refused/);
});

t.test("an excerpt is one line that ends between characters", async (t) => {
  t.equal(excerpt(bytes("a\nb€c"), 5), "a b…");
  t.equal(excerpt(bytes("abc"), 3), "abc");
});

t.test("the excerpts of a change show it, even far into a value", async (t) => {
  const [before, after] = ["1", "2"].map((port) => bytes(`${"€".repeat(100)} port ${port}`));
  t.match(changeExcerpts({ before, after }), { before: /^…€+ port 1$/, after: /^…€+ port 2$/ });
});

t.test("indenting JSON moves only white space", async (t) => {
  t.equal(
    indentedJson('{"a":9007199254740993, "a":["x\\", {y:",{}]}'),
    '{\n  "a": 9007199254740993,\n  "a": [\n    "x\\", {y:",\n    {}\n  ]\n}',
  );
  t.equal(indentedJson("{a,b}"), "{a,b}");
  t.ok(indentedJson("[".repeat(2_000) + "]".repeat(2_000)).length < 200_000);
});

t.test("a difference hides no change, and folds what is unchanged", async (t) => {
  t.strictSame(compared('{"a":1}', '{"a":2}'), ["same:{", 'removed:  "a": 1', 'added:  "a": 2', "same:}"]);
  t.strictSame(compared("[1]", "[ 1]"), ["removed:[1]", "added:[ 1]"]);
  t.strictSame(compared("a", "a\n"), ["same:a", "added:"]);
  t.strictSame(compared(undefined, ""), ["added:"]);
  t.strictSame(compared("\0", "\\x00"), ["removed:\\x00", "added:\\\\x00"]);
  const [many, others] = ["a\n".repeat(600), "b\n".repeat(600)];
  t.equal(compared(many, `${many}b`)[1], "skipped:594 unchanged lines");
  t.strictSame(compared(many, others), [`removed:${many}`, `added:${others}`]);
});

t.test("a plot has a round axis, and draws no line where nothing was measured", async (t) => {
  t.strictSame([0, 1, 47, 81, 13_300].map(axisEnd), [1, 1, 60, 100, 20_000]);
  t.equal(shapesOf([1, 2, 3, 4], [5, 0, null, 7], 9).line, "M1,5 2,0h0M4,7h0");
});

t.test("findings are counted by their severity, and none is called an alarm", async (t) => {
  const findings = (["critical", "warning", "warning", "advice"] as const).map((severity) => ({ severity }));
  t.equal(findingsText(findings), "1 critical, 2 warnings");
  t.equal(findingsText(findings.slice(2)), "1 warning");
});

t.test("an exact time is local, and a local time that occurs twice is explained", async (t) => {
  const zone = process.env["TZ"];
  t.teardown(() =>
    zone === undefined ? delete process.env["TZ"] : Object.assign(process.env, { TZ: zone }),
  );
  process.env["TZ"] = "America/St_Johns";
  t.equal(exactTime(Date.parse("2026-01-01T01:00:00.123Z")), "2025-12-31T21:30:00.123-03:30");
  t.match(problemOf(t.throws(() => pastPoint("2026-11-01 01:30", new Date()))).detail, "occurs twice");
});

t.test("a point in the past that cannot be read is refused with the forms that can", async (t) => {
  t.match(
    problemOf(t.throws(() => pastPoint("1=", new Date()))).detail,
    "neither a time nor a revision; write",
  );
  t.match(problemOf(t.throws(() => pastTime("soon", new Date()))).detail, "'soon' is not a time; write");
});
