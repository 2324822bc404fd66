import t from "tap";
import { DISK_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import { commitOrFail } from "../../../../src/node/storage/lmdb/hang-guard.ts";
import { createEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { TableEnd } from "../../../../src/node/storage/lmdb/table-end.ts";
import { scratch } from "../../../framework/storage/scratch.ts";
import { fatal, stillTimers } from "../../../framework/storage/storage-fixture.ts";

const ROW = new Uint8Array(2000);

t.test("rows are appended only above all keys, including those of an earlier start", async (t) => {
  const environment = await createEnvironment(scratch(t), ["a"]);
  const write = async (...keys: number[]) => {
    const end = new TableEnd(environment, "a");
    const operations = keys.map((key) => end.put(Uint8Array.of(0, key), ROW));
    await environment.commit(operations);
    return operations.map(({ isLast }) => isLast);
  };
  t.same(await write(2, 5, 5, 3), [true, true, false, false]);
  t.same(await write(4, 5, 6), [false, false, true]);
  t.equal(environment.rows("a"), 5);
  await environment.close();
});

t.test("a commit fails when LMDB drops an appended row", async (t) => {
  const environment = await createEnvironment(scratch(t), ["a"]);
  const append = (key: number) =>
    environment.commit([{ table: "a", key: Uint8Array.of(key), value: ROW, isLast: true }]);
  await append(2);
  await t.rejects(append(1), { message: /could not be appended/ });
  const appendNow = (key: number) =>
    environment.commitNow([{ table: "a", key: Uint8Array.of(key), value: ROW, isLast: true }]);
  appendNow(4);
  t.throws(() => appendNow(3), { message: /could not be appended/ });
  t.equal(environment.rows("a"), 2);
  await environment.close();
});

t.test("a commit reaches the disk while the thread that began it is still busy", async (t) => {
  const environment = await createEnvironment(scratch(t), ["a"]);
  const key = Uint8Array.of(1);
  const durable = environment.commit([{ table: "a", key, value: ROW }]);
  let isThere = false;
  for (let tries = 0; tries < 3000 && !isThere; tries++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    const pinned = environment.pin("a", key);
    isThere = environment.get("a", key, pinned) !== undefined;
    environment.unpin(pinned);
  }
  t.ok(isThere);
  await durable;
  await environment.close();
});

t.test("a commit of a start that hangs ends the process", async (t) => {
  let tick = (): void => undefined;
  const every = (_periodMs: number, action: () => void) => {
    tick = action;
    return { cancel: () => undefined };
  };
  const environment = { commit: () => new Promise(() => undefined) };
  void commitOrFail({ environment }, { fatal, timers: { ...stillTimers, every } }, []);
  t.throws(() => {
    for (let ms = 0; ms < DISK_TIMEOUT_MS; ms += 1000) tick();
  }, /log: .* the disk hangs/);
});
