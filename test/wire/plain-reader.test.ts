import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { concatBytes } from "../../src/base/bytes.ts";
import { decodeBatch, decodeCommand, encodeBatch, encodeCommand } from "../../src/wire/command-codec.ts";
import { PlainReader } from "../../src/wire/plain-reader.ts";
import { bal } from "../contract/storage-fixture.ts";
import { del, put } from "../kv/test-state.ts";

/** A field that no version knows. It leaves the bytes behind it to the general decoder. */
const UNKNOWN = Uint8Array.of(15 * 8, 0);

const BATCH = encodeBatch(
  { stampMs: 5, wallMs: 1.5, stampBallot: bal(1) },
  [put("a", "v".repeat(130)), put("b", ""), del("a"), put("c", "1", true), put("", "2")].map(
    (operation, at) =>
      encodeCommand(
        { client: new Uint8Array(16).fill(at >> 1), sequence: at + 1, acknowledged: at, deadlineMs: 9 * at },
        operation,
      ),
  ),
);

t.test("only commands that are no plain puts go to the general decoder", async (t) => {
  let others = 0;
  const batch = new PlainReader(BATCH).batch((bytes) => {
    others++;
    return decodeCommand(bytes);
  });
  t.same([batch?.commands.length, others], [5, 2]);
});

t.test("whatever it reads of a changed or cut batch, the general decoder reads the same", async () => {
  for (const [at, byte] of BATCH.entries()) {
    const others = [byte + 1, byte - 1, byte ^ 0x80, 0, 10, 18, 26, 0x43, 0x7f, 0xff];
    for (const bytes of [BATCH.subarray(0, at), ...others.map((other) => BATCH.with(at, other))]) {
      const batch = new PlainReader(bytes).batch(decodeCommand);
      if (batch !== undefined) deepStrictEqual(batch, decodeBatch(concatBytes([UNKNOWN, bytes])));
    }
  }
});
