import { execFileSync } from "node:child_process";
import t from "tap";
import { nextGrowthPercent } from "../../src/daemon/memory.ts";

/** The growth after some collections, when the heap gains one percent in `percentMs`. V8 uses each value one collection late. */
function settled(percent: number, percentMs: number, collections: number): number {
  let [inForce, next] = [percent, percent];
  for (let count = 0; count < collections; count++)
    [inForce, next] = [next, nextGrowthPercent(next, inForce * percentMs)];
  return next;
}

t.test("a heap may grow little under light load, and fourfold under heavy load", async (t) => {
  t.equal(settled(300, 600, 2), 50);
  t.equal(settled(50, 20, 2), 300);
  t.equal(nextGrowthPercent(50, 0), 300);
});

t.test("under a load in between, the growth settles", async (t) => {
  for (const collections of [12, 13, 14]) t.ok(Math.abs(settled(300, 200, collections) - 100) <= 5);
});

t.test("free pages are trimmed after a rare full collection, but not after a frequent one", async (t) => {
  const script = `
    import { setTimeout as sleep } from "node:timers/promises";
    import { paceCollections } from "${new URL("../../src/daemon/memory.js", import.meta.url)}";
    import { libc } from "${new URL("../../src/io/kernel/libc.js", import.meta.url)}";
    let nowMs = 0;
    performance.now = () => nowMs;
    globalThis.setTimeout = setImmediate;
    libc().malloc_trim?.(0);
    libc().malloc_trim = () => console.log(String(nowMs));
    paceCollections();
    for (nowMs of [1000, 60000, 61000]) {
      gc();
      for (let turn = 0; turn < 10; turn++) await sleep(1);
    }`;
  const flags = ["--expose-gc", "--input-type=module", "--eval", script];
  t.equal(execFileSync(process.execPath, flags, { encoding: "utf8" }), "60000\n");
});
