import { once } from "node:events";
import { Worker } from "node:worker_threads";
import t from "tap";
import type { Timers } from "../../../../src/core/base/seams.ts";
import { HangGuard } from "../../../../src/node/storage/lmdb/hang-guard.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";
import { fatal } from "../../../framework/storage/storage-fixture.ts";

t.test("a pending commit is a stall after seconds, and ends the process after five minutes", async (t) => {
  let tick = (): void => undefined;
  let cancelled = false;
  const timers: Timers = {
    after: () => ({ cancel: () => undefined }),
    every: (_periodMs, action) => {
      cancelled = false;
      tick = () => (cancelled ? undefined : action());
      return { cancel: () => (cancelled = true) };
    },
    soon: () => undefined,
  };
  const guard = new HangGuard({ timers, fatal }, "log");
  const seconds = (count: number): void => {
    for (let second = 0; second < count; second++) tick();
  };
  seconds(60);
  for (let commit = 0; commit < 5; commit++) {
    guard.begin();
    seconds(2);
    t.notOk(guard.isStalled);
    seconds(297);
    t.ok(guard.isStalled);
    guard.end();
    t.notOk(guard.isStalled);
    seconds(9);
    t.ok(cancelled, "no timer runs without a commit");
  }
  guard.begin();
  seconds(299);
  t.throws(() => tick(), { message: /the disk hangs/ });
  guard.stop();
  t.ok(cancelled);
});

t.test(
  "a thread that lacks processor time is not taken for a disk that hangs, but not for ever",
  async (t) => {
    const worker = new Worker("require('node:worker_threads').parentPort.postMessage(0); for (;;);", {
      eval: true,
    });
    t.teardown(() => worker.terminate());
    await once(worker, "message");
    let tick = (): void => undefined;
    const timers = new SystemTimers();
    timers.every = (_periodMs, action) => {
      tick = action;
      return { cancel() {}, [Symbol.dispose]() {} };
    };
    new HangGuard({ timers, fatal, diskTimeoutMs: 10_000 }, "state").begin();
    const seconds = (count: number): void => {
      for (let second = 0; second < count; second++) tick();
    };
    t.doesNotThrow(() => seconds(30));
    t.throws(() => seconds(200), { message: /the disk hangs/ });
  },
);
