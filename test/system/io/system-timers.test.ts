import { execFileSync } from "node:child_process";
import t from "tap";
import { SystemClock } from "../../../src/system/io/system-clock.ts";
import { SystemRandom } from "../../../src/system/io/system-random.ts";
import { pause, SystemTimers } from "../../../src/system/io/system-timers.ts";
import { moduleAt } from "../../framework/repository.ts";

t.test("a cancelled timer does not run, however often it is cancelled", async (t) => {
  const timers = new SystemTimers();
  const cancelled = timers.after(1, () => t.fail("cancelled"));
  cancelled.cancel();
  cancelled.cancel();
  let count = 0;
  await new Promise<void>((resolve) => {
    const repeated = timers.every(1, () => {
      count++;
      if (count < 3) return;
      repeated.cancel();
      timers.after(5, resolve);
    });
  });
  t.equal(count, 3);
});

t.test("soon runs after this iteration", async (t) => {
  const order: string[] = [];
  const done = new Promise<void>((resolve) => {
    new SystemTimers().soon(() => {
      order.push("soon");
      resolve();
    });
  });
  order.push("caller");
  await done;
  t.same(order, ["caller", "soon"]);
});

t.test("the monotonic clock does not run back, and randomness stays in its range", async (t) => {
  const clock = new SystemClock();
  let last = clock.nowMs();
  for (let count = 0; count < 1000; count++) {
    const nowMs = clock.nowMs();
    if (nowMs < last) t.fail("back");
    last = nowMs;
  }
  t.ok(clock.wallMs() > 1_700_000_000_000);
  const random = new SystemRandom();
  for (let count = 0; count < 1000; count++) if (![0, 1, 2].includes(random.below(3))) t.fail("range");
  t.equal(random.bytes(16).length, 16);
});

t.test("a timer that is further away than Node's limit does not run at once", async (t) => {
  const warnings: string[] = [];
  const onWarning = (warning: Error) => void warnings.push(warning.name);
  process.on("warning", onWarning);
  const timers = new SystemTimers();
  const early = () => t.fail("early");
  const far = [2 ** 31, 90 * 24 * 3_600_000, Number.POSITIVE_INFINITY].map((ms) => timers.after(ms, early));
  far.push(timers.every(2 ** 31, early));
  const over = new AbortController();
  const waiting = pause(2 ** 40, over.signal);
  await pause(20);
  for (const timer of far) timer.cancel();
  over.abort(new Error("given up"));
  await t.rejects(waiting, { message: "given up" });
  process.off("warning", onWarning);
  t.strictSame(warnings, []);
});

t.test("the wall clock ignores a faked Date", async (t) => {
  const faked = t.capture(Date, "now", () => 0);
  const wallMs = new SystemClock().wallMs();
  faked.restore();
  t.not(wallMs, 0);
});

t.test("under Bun, the wall clock comes from a context that the test runner does not fake", async (t) => {
  const module = moduleAt(import.meta, "../../../src/system/io/system-clock.ts");
  const script = `process.versions.bun = "1"; Date.now = () => 0;
    import("${module}").then(({ SystemClock }) => process.stdout.write(String(new SystemClock().wallMs())));`;
  t.ok(Number(execFileSync(process.execPath, ["-e", script], { encoding: "utf8" })) > 0);
});
