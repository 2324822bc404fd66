import t from "tap";
import { ScriptReader } from "../../../../src/cli/kvcli/data/script-reader.ts";

const readerOf = (text: string): ScriptReader => new ScriptReader(text, (message) => new Error(message));
const word = (text: string): string => Buffer.from(readerOf(text).takeWord()).toString("latin1");

t.test("a word may be unquoted, single-quoted or double-quoted", async (t) => {
  t.equal(word("a=b(c) rest"), "a=b(c)");
  t.equal(word("a;b"), "a");
  t.equal(word("'a;\\n \"b'x"), 'a;\\n "b');
  t.equal(word('"a b\\x00\\xff\\n\\t\\r\\\\\\""'), 'a b\0\xff\n\t\r\\"');
  t.equal(word("''"), "");
  t.equal(Buffer.from(readerOf('"\u{1f600}"').takeWord()).toString(), "\u{1f600}");
});

t.test("an error names the line and the character", async (t) => {
  const reader = readerOf("# note\n\n  'a");
  reader.skipBlanks();
  t.throws(() => reader.takeWord(), /line 3, character 5: a ' is missing/);
  t.throws(() => word('"\\q"'), /a backslash must be followed/);
  t.throws(() => word(""), /expected a word/);
  t.throws(() => readerOf("12x").takeNumber(), /expected an integer/);
  t.equal(readerOf(`${2 ** 53 - 1}`).takeNumber(), 2 ** 53 - 1);
  t.throws(() => readerOf(`${2 ** 53}`).takeNumber(), /expected an integer/);
});

t.test("a keyword is a whole word", async (t) => {
  t.ok(readerOf("else\n").takeKeyword("else"));
  t.notOk(readerOf("elsewhere").takeKeyword("else"));
  t.notOk(readerOf("--prefixed a").takeFlag("--prefix"));
});
