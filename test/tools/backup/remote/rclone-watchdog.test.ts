import { mock } from "node:test";
import t from "tap";
import { Watchdog } from "../../../../src/tools/backup/remote/rclone-watchdog.ts";

t.test("a slow transfer goes on, and one that only logs is stalled", async (t) => {
  mock.timers.enable({ apis: ["setInterval"] });
  const stalls = [1, 0].map((bytesPerStep) => {
    let isStalled = false;
    const watchdog = new Watchdog(undefined, 1_000, () => {
      isStalled = true;
    });
    for (let step = 0; step < 100; step++) {
      watchdog.onLog(JSON.stringify({ stats: { bytes: (step >> 3) * bytesPerStep, elapsedTime: step } }));
      mock.timers.tick(100);
    }
    watchdog.stop();
    return isStalled;
  });
  mock.timers.reset();
  t.same(stalls, [false, true]);
});
