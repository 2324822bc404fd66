import { execFileSync } from "node:child_process";
import t from "tap";
import { moduleAt } from "../../framework/repository.ts";

/** Runs the timers' checks by hand, in a process of its own, and prints what has happened after each. */
const SCRIPT = `
  import { setTimeout as sleep } from "node:timers/promises";
  import { paceCollections } from "${moduleAt(import.meta, "../../../src/node/daemon/memory.ts")}";
  import { libc } from "${moduleAt(import.meta, "../../../src/system/io/kernel/libc.ts")}";
  let [trims, isCollected] = [0, false];
  const timers = [];
  const check = () => timers.forEach((action) => action());
  globalThis.setInterval = (action) => ({ unref: () => timers.push(action) });
  const trim = libc().malloc_trim;
  libc().malloc_trim = (kept) => [trim?.(kept), trims++];
  const registry = new FinalizationRegistry(() => (isCollected = true));
  paceCollections();
  for (const _ of [1, 2]) check();
  console.log("idle: trims " + trims);
  let garbage = Buffer.alloc(8_000_000);
  registry.register(garbage, 0);
  for (const _ of [1, 2]) gc();
  garbage = undefined;
  check();
  for (let round = 0; round < 2000 && !isCollected; round++) await sleep(10);
  check();
  console.log("after growth: trims " + trims + ", collected " + isCollected);
  const burst = Buffer.alloc(200_000_000);
  check();
  console.log("with " + burst.length + " bytes of buffers: trims " + trims);
  registry.unregister(check);`;

t.test("old garbage far below the heap's limit is collected, and its pages are returned", async (t) => {
  const flags = ["--expose-gc", "--no-memory-reducer", "--input-type=module", "--eval", SCRIPT];
  const printed = execFileSync(process.execPath, flags, { encoding: "utf8" });
  t.equal(
    printed,
    "idle: trims 0\nafter growth: trims 1, collected true\nwith 200000000 bytes of buffers: trims 2\n",
  );
});

/**
 * Keeps objects alive for a while, as requests do, and returns the MiB to which the young generation has grown. Before
 * that comes a start of this many steps, which never returns to the loop.
 */
function youngMiB(startSteps: number): number {
  const script = `
    import { setImmediate } from "node:timers/promises";
    import { getHeapSpaceStatistics } from "node:v8";
    import * as memory from "${moduleAt(import.meta, "../../../src/node/daemon/memory.ts")}";
    const kept = [];
    const step = (at) => (kept[at % 60_000] = { at, list: [at] });
    memory.holdYoungGeneration();
    for (let at = 0; at < ${startSteps}; at++) step(at);
    memory.paceCollections();
    const sizes = [];
    for (let at = 0; at < 1_500_000; at++) {
      step(at);
      if (at % 5000 > 0) continue;
      await setImmediate();
      const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
      sizes.push(young.space_used_size + young.space_available_size);
    }
    // V8 lets the space overflow while a full collection is pending, so the peak is not its capacity.
    console.log(Math.round(sizes.sort((left, right) => left - right)[sizes.length >> 1] / 2 ** 20));`;
  return Number(execFileSync(process.execPath, ["--input-type=module", "--eval", script]));
}

t.test("under load the young generation grows to its bound and no further, without a flag", async (t) => {
  t.equal(youngMiB(0), 8);
  t.equal(youngMiB(1_500_000), 8, "also after a long start");
});
