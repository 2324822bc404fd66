import t from "tap";
import { savedText } from "../../../../src/core/base/text/saved-text.ts";

const TEXT = "grün: 1\nßtraße: 😀\n";

t.test("a text reads the same however it was saved", async (t) => {
  for (const [how, bytes] of [
    ["UTF-8", Buffer.from(TEXT)],
    ["with a byte order mark", Buffer.from(`\ufeff${TEXT}`)],
    ["UTF-16 as Notepad and PowerShell write it", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16()],
    ["Windows' line ends", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
    ["an old Mac's line ends", Buffer.from(TEXT.replaceAll("\n", "\r"))],
  ] as const)
    t.equal(savedText(bytes), TEXT, how);
  t.equal(savedText(new Uint8Array()), "");
});

t.test("invalid text is not read in another encoding", async (t) => {
  t.equal(savedText(Buffer.from("name: Jos\xe9\n", "latin1")), undefined);
  t.equal(savedText(Buffer.of(0xff, 0xfe, 0x61)), undefined);
  t.equal(savedText(Buffer.of(0x1f, 0x8b, 8, 0)), undefined);
});

t.test("zero-width characters are text", async (t) => {
  t.equal(savedText(Buffer.from("a\u200b\n\ufeffb")), "a\u200b\n\ufeffb");
});
