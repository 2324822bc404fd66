import t from "tap";
import { Patience, PRESSING } from "../../../src/client/calls/patience.ts";

const WAITING = { probeMs: 500, silenceMs: 1300 };

t.test("a node gets more time while it holds requests, or owes no answer", async (t) => {
  const patience = new Patience();
  t.same([patience.limits(true, 0), patience.limits(false, 0)], [PRESSING, WAITING]);
  patience.onProbeAnswered(true, 0);
  t.same([patience.limits(true, 1999), patience.limits(true, 2000)], [WAITING, PRESSING]);
  patience.onProbeAnswered(false, 100);
  t.same(patience.limits(true, 100), PRESSING);
});

t.test("an announced wait delays probes, and only a long one delays the failover", async (t) => {
  const limitsAfter = (waitMs: number) => {
    const patience = new Patience();
    patience.onWaitNotice(waitMs, 0);
    return patience.limits(true, 0);
  };
  t.same([100, 400, 700, 60_000].map(limitsAfter), [
    WAITING,
    { probeMs: 800, silenceMs: 1300 },
    { probeMs: 1400, silenceMs: 1900 },
    { probeMs: 2000, silenceMs: 2500 },
  ]);
});

t.test("a notice also holds for the next requests, and then ends", async (t) => {
  const patience = new Patience();
  const { untilMs } = patience.onWaitNotice(400, 0);
  patience.onProbeAnswered(false, 500);
  t.ok(patience.isBusy(untilMs - 1));
  t.same([patience.isBusy(untilMs), patience.limits(true, untilMs)], [false, PRESSING]);
});
