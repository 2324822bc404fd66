import t from "tap";
import { decodedPieces, textLines } from "../../../src/system/files/text-lines.ts";
import { fc } from "../../framework/fast-check.ts";

async function linesOf(pieces: readonly Uint8Array[], lengthMax = 1_000): Promise<readonly string[]> {
  async function* stream(): AsyncGenerator<Uint8Array> {
    yield* pieces;
  }
  const lines: string[] = [];
  for await (const { text, number } of textLines(decodedPieces(stream()), lengthMax))
    lines.push(`${number}:${text}`);
  return lines;
}

t.test("lines are the same however the stream is cut", async () => {
  const cut = fc.array(fc.uint8Array({ maxLength: 9 }), { maxLength: 8 });
  await fc.assert(
    fc.property(cut, async (pieces) => {
      const spiced = pieces.map((piece) => piece.map((byte) => (byte < 64 ? 10 : byte < 128 ? 13 : 97)));
      const text = Buffer.concat(spiced).toString("latin1");
      const wanted = text.split(/\r\n|\r|\n/).map((line, index) => `${index + 1}:${line}`);
      if (/(?:^|[\r\n])$/.test(text)) wanted.pop();
      return JSON.stringify(await linesOf(spiced)) === JSON.stringify(wanted);
    }),
  );
});

t.test("the lines of UTF-16 are those of UTF-8", async (t) => {
  const saved = Buffer.from("\ufeffput a 1\r\nput b 2\r\n", "utf16le");
  t.same(await linesOf([saved.subarray(0, 1), saved.subarray(1, 7), saved.subarray(7)]), [
    "1:put a 1",
    "2:put b 2",
  ]);
});

t.test("a line above the bound is named, and not gathered", async (t) => {
  const long = [Buffer.from("ab\n"), Buffer.alloc(6, 99), Buffer.alloc(6, 99)];
  await t.rejects(linesOf(long, 10), /line 2 is longer than 10 characters/);
});

t.test("a stream that is invalid, or ends within a character, is refused", async (t) => {
  for (const bytes of [[0xff], [0x61, 0xe9, 10], [0x61, 0x61, 0xc3]])
    await t.rejects(linesOf([Uint8Array.from(bytes)]), { reason: "usage", message: /not UTF-8/ });
});
