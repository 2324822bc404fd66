import { spawnSync } from "node:child_process";
import t from "tap";
import { longestCollectionMs, TRACE_COLLECTIONS } from "../../bench/growth/collections.ts";

t.test("the pauses of this Node's trace are found", async (t) => {
  const { stdout, pid } = spawnSync(process.execPath, [TRACE_COLLECTIONS, "--expose-gc", "-e", "gc()"]);
  t.ok(longestCollectionMs(String(stdout), pid) > 0);
});

t.test("other threads and earlier processes do not count", async (t) => {
  const line = (origin: string, pauseMs: number): string =>
    `[${origin}]  70 ms: Scavenge 5.4 (6.3) -> 4.9 (7.3) MB, ${pauseMs} / 0.00 ms  (average mu = 1.000) task;\n`;
  const output =
    line("6:0xa", 90) + line("7:0xa", 1.5) + line("7:0xb", 80) + line("7:0xa", 12.25) + line("7:0xa", 3);
  t.equal(longestCollectionMs(output, 7), 12.25);
});
