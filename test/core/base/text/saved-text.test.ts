import t from "tap";
import {
  savedText,
  TextError,
  Utf8Converter,
  withoutInvisibleEnds,
} from "../../../../src/core/base/text/saved-text.ts";

const TEXT = "grün: 1\nßtraße: 😀\n";
const utf16 = Buffer.from(TEXT, "utf16le");

t.test("a text reads the same however it was saved", async (t) => {
  for (const [how, bytes] of [
    ["UTF-8", Buffer.from(TEXT)],
    ["with a byte order mark", Buffer.from(`\ufeff${TEXT}`)],
    ["UTF-16 as Notepad and PowerShell write it", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16()],
    ["UTF-16 without a mark", utf16],
    ["big-endian without a mark", Buffer.from(utf16).swap16()],
    ["Windows' line ends", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
    ["an old Mac's line ends", Buffer.from(TEXT.replaceAll("\n", "\r"))],
  ] as const)
    t.equal(savedText(bytes), TEXT, how);
  t.equal(savedText(new Uint8Array()), "");
});

t.test("ambiguous text is refused with its line and cause", async (t) => {
  const latin = Buffer.from("a: 1\r\nname: Jos\xe9\r\n", "latin1");
  t.throws(() => savedText(latin), {
    line: 2,
    message: /^not UTF-8: the byte 0xe9 after 'name: Jos' .*save/,
  });
  t.throws(() => savedText(Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0])), { line: 1, message: /UTF-32/ });
  t.throws(() => savedText(Buffer.from([0xff, 0xfe, 0x61])), TextError);
  t.throws(() => savedText(Buffer.from("\ufffd\xe9", "latin1")), { message: /0x/ });
});

t.test("decoding in chunks of any size gives the same bytes as decoding all at once", async (t) => {
  for (const saved of [
    Buffer.from(`\ufeff${TEXT}`, "utf16le"),
    Buffer.from(`\ufeff${TEXT}`),
    Buffer.from("a"),
  ]) {
    for (const size of [1, 2, 3, 7]) {
      const converter = new Utf8Converter();
      const parts: Uint8Array[] = [];
      for (let at = 0; at < saved.length; at += size)
        parts.push(converter.push(saved.subarray(at, at + size)));
      parts.push(converter.end());
      t.equal(Buffer.concat(parts).toString(), savedText(saved), `${saved.length} bytes by ${size}`);
    }
  }
});

t.test("invisible characters are dropped only at the ends", async (t) => {
  t.equal(withoutInvisibleEnds("\u200b\ufeff /srv/my kvd\u00a0\u200b\x1a"), "/srv/my kvd");
});

t.test("zero-width characters are dropped at the ends of lines only", async (t) => {
  t.equal(savedText(Buffer.from("a\u200b\r\n\ufeffb\u200bc\n\x1a")), "a\nb\u200bc\n");
  t.equal(savedText(Buffer.from('"\u2028\ufeff"')), '"\u2028\ufeff"');
});

t.test("a megabyte of spaces inside a text is preserved", async (t) => {
  // A quadratic search would not finish within the runner's limit.
  const text = `a${" ".repeat(2 ** 20)}b`;
  t.ok(withoutInvisibleEnds(` ${text} `) === text);
});

t.test("archives and spreadsheets are refused with an error that names the format", async (t) => {
  t.throws(() => savedText(Buffer.from("PK\x03\x04")), /save the sheet as CSV/);
  t.throws(() => savedText(Buffer.of(0x1f, 0x8b, 8, 0)), /gzip/);
  t.throws(() => savedText(Buffer.of(0, 0, 0xfe, 0xff)), /UTF-32/);
});
