import t from "tap";
import {
  ACK_DELAY_MS_MAX,
  PROBE_MS_MAX,
  PROBE_MS_MIN,
  RttEstimator,
} from "../../../../src/core/transport/delivery/rtt.ts";

t.test("the first sample sets the estimate, and later ones have a weight of 1/8", async (t) => {
  const rtt = new RttEstimator();
  t.equal(rtt.measuredMs, 0, "the first guess is not reported");
  rtt.sample(8, 0, 0);
  t.equal(rtt.measuredMs, 8);
  t.equal(rtt.smoothedMs, 8);
  rtt.sample(16, 0, 0);
  t.equal(rtt.smoothedMs, 9);
  t.equal(rtt.lossDelayMs, 18, "the latest counts when it is larger");
});

t.test("the peer's ack delay is subtracted, up to a limit", async (t) => {
  const rtt = new RttEstimator();
  rtt.sample(10, 0, 0);
  rtt.sample(20, 10, 0);
  t.equal(rtt.smoothedMs, 10);
  rtt.sample(10 + ACK_DELAY_MS_MAX, 1000, 0);
  t.equal(rtt.smoothedMs, 10);
  rtt.sample(12, 10, 0);
  t.ok(rtt.smoothedMs > 10, "never below the smallest seen");
});

t.test("congestion is persistent after three timeouts, and never without a sample", async (t) => {
  const rtt = new RttEstimator();
  t.equal(rtt.persistentMs, Number.POSITIVE_INFINITY);
  rtt.sample(40, 0, 0);
  t.equal(rtt.persistentMs, 3 * (40 + 4 * 20 + ACK_DELAY_MS_MAX));
});

t.test("a peer's announced delay applies to packets sent before it expires", async (t) => {
  const rtt = new RttEstimator();
  rtt.sample(1, 0, 0);
  rtt.expectDelay(800, 3000);
  t.same([rtt.probeMs(0, undefined, 2999), rtt.probeMs(0, undefined, 3000)], [800, PROBE_MS_MIN]);
});

t.test("probes back off up to a cap, and wait at least the round trip", async (t) => {
  const fast = new RttEstimator();
  for (let count = 0; count < 20; count++) fast.sample(0.2, 0, 0);
  t.equal(fast.probeMs(0), PROBE_MS_MIN);
  t.equal(fast.probeMs(1), 2 * PROBE_MS_MIN);
  t.equal(fast.probeMs(100), PROBE_MS_MAX);
  const slow = new RttEstimator();
  slow.sample(500, 0, 0);
  t.ok(slow.probeMs(0) > 500);
  t.ok(slow.probeMs(9) > 500);
});

t.test(
  "round trips above the recent minimum indicate queuing, and a longer route does so only briefly",
  async (t) => {
    const rtt = new RttEstimator();
    for (let nowMs = 0; nowMs < 1000; nowMs += 10) rtt.sample(20, 0, nowMs);
    t.notOk(rtt.isQueueing);
    for (let nowMs = 1000; nowMs < 2000; nowMs += 10) rtt.sample(60, 0, nowMs);
    t.ok(rtt.isQueueing);
    for (let nowMs = 2000; nowMs < 7000; nowMs += 10) rtt.sample(60, 0, nowMs);
    t.notOk(rtt.isQueueing);
  },
);
