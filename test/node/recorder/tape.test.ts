import { deepStrictEqual } from "node:assert";
import t from "tap";
import { BlockReader } from "../../../src/node/recorder/block-reader.ts";
import { BlockWriter } from "../../../src/node/recorder/block-writer.ts";
import { Tape } from "../../../src/node/recorder/tape.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { fc } from "../../framework/fast-check.ts";

const crypto = new SystemCrypto();
const read = (block: Uint8Array) => [...new BlockReader(block, (length) => `${length} bytes`).records()];

function written(records: readonly object[]): Uint8Array {
  const writer = new BlockWriter(new ArrayBuffer(8), crypto);
  for (const record of records) writer.add(record);
  return writer.written;
}

const { record } = fc.letrec<{ record: object; value: unknown }>((tie) => ({
  record: fc.dictionary(fc.constantFrom("a", "b", "c"), tie("value"), { noNullPrototype: true, maxKeys: 3 }),
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<unknown>(
      undefined,
      true,
      false,
      "",
      "é",
      -104,
      0,
      103,
      104,
      2 ** 32,
      2 ** 53,
      Array(70).fill(1),
    ),
    fc.double().map((number) => number + 0),
    fc.array(tie("value"), { maxLength: 3 }),
    tie("record"),
  ),
}));

t.test("a block gives back any plain data", async () => {
  const holds = fc.property(fc.array(record), (records) => deepStrictEqual(read(written(records)), records));
  await fc.assert(holds, { numRuns: 400 });
});

t.test("only the bytes of memberships are recorded", async (t) => {
  const bytes = new TextEncoder().encode("secret");
  const kept = [{ kind: "membership", bytes }, { incarnation: bytes }];
  t.strictSame(read(written(kept)), kept);
  const block = written([{ kind: "batch", bytes }, { key: [bytes] }]);
  t.strictSame(read(block), [{ kind: "batch", bytes: "6 bytes" }, { key: ["6 bytes"] }]);
  t.notOk(Buffer.from(block).includes("secret"));
  t.throws(() => read(block.subarray(0, -1)), RangeError);
});

t.test("a tape keeps the latest records without a gap, in the same few buffers", async (t) => {
  const tape = new Tape<{ nowMs: number; text: string }>(256 * 1024, { crypto, nextPage: () => 0 });
  const add = (nowMs: number, length = 500) => tape.add({ nowMs, text: `${nowMs}`.padEnd(length) });
  const times = () =>
    tape.blocks.flatMap(({ bytes }) => read(bytes) as { nowMs: number }[]).map(({ nowMs }) => nowMs);
  const buffers = new Set<ArrayBufferLike>();
  add(0, 300_000);
  for (let nowMs = 1; nowMs <= 5000; nowMs++) {
    add(nowMs);
    for (const { bytes } of tape.blocks) buffers.add(bytes.buffer);
  }
  t.strictSame(
    [...buffers].map(({ byteLength }) => byteLength),
    Array(4).fill(64 * 1024),
  );
  t.ok(
    times().length > 360 &&
      times()
        .reverse()
        .every((nowMs, age) => nowMs === 5000 - age),
  );
  for (let count = 0; count < 260; count++) add(60_000 * count);
  t.equal(tape.blocks.length, 2, "old blocks go although they would fit");
});
