import { setImmediate } from "node:timers/promises";
import t from "tap";
import { WriteBuffer } from "../../../src/system/files/write-buffer.ts";

const KIB = 1024;

t.test("writes of any size arrive in order, in full buffers", async (t) => {
  const drained: Buffer[] = [];
  const buffer = new WriteBuffer(async (bytes) => {
    await setImmediate();
    drained.push(Buffer.from(bytes));
  });
  const pieces = [4, 0, 512 * KIB - 4, 1, 1024 * KIB, 2].map((length, index) =>
    Buffer.alloc(length, `piece ${index}`),
  );
  for (const piece of pieces) await buffer.write(piece);
  await buffer.flush();
  await buffer.flush();
  t.strictSame(
    drained.map(({ length }) => length),
    [512 * KIB, 512 * KIB, 512 * KIB, 3],
  );
  t.ok(Buffer.concat(drained).equals(Buffer.concat(pieces)));
});

t.test("a failure reaches the call that drains the buffer", async (t) => {
  const buffer = new WriteBuffer(() => Promise.reject(new Error("disk full")));
  await buffer.write(Uint8Array.of(1));
  await t.rejects(buffer.flush(), /disk full/);
  await t.rejects(buffer.write(new Uint8Array(512 * KIB)), /disk full/);
});
