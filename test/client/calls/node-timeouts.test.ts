import t from "tap";
import { NodeTimeouts, PRESSING } from "../../../src/client/calls/node-timeouts.ts";

const WAITING = { probeMs: 500, silenceMs: 1300, repeatMs: 0 };

function told(waitMs: number) {
  const timeouts = new NodeTimeouts();
  timeouts.onWaitNotice(waitMs, 0);
  return timeouts;
}

t.test("a node gets more time while it holds requests, or owes no answer", async (t) => {
  const timeouts = new NodeTimeouts();
  t.same([timeouts.limits(true, 0), timeouts.limits(false, 0)], [PRESSING, WAITING]);
  timeouts.onProbeAnswered(true, 0);
  t.same([timeouts.limits(true, 1999), timeouts.limits(true, 2000)], [WAITING, PRESSING]);
});

t.test("an announced wait delays probes and repeats, and leaves time to repeat a probe", async (t) => {
  t.same(
    [100, 400, 60_000].map((waitMs) => told(waitMs).limits(true, 0)),
    [
      { probeMs: 500, repeatMs: 400, silenceMs: 1300 },
      { probeMs: 800, repeatMs: 400, silenceMs: 1600 },
      { probeMs: 2000, repeatMs: 1000, silenceMs: 3400 },
    ],
  );
});

t.test("a node that holds no requests any more has to answer promptly again", async (t) => {
  const timeouts = new NodeTimeouts();
  timeouts.onProbeAnswered(true, 0);
  timeouts.onProbeAnswered(false, 500);
  t.same(timeouts.limits(true, 500), PRESSING);
});

t.test("a notice lasts longer while the node holds requests, and no answer cuts it short", async (t) => {
  const timeouts = told(400);
  timeouts.onProbeAnswered(true, 2000);
  t.match(timeouts.busy, { repeatMs: 400, untilMs: 4000 });
  timeouts.onProbeAnswered(false, 3000);
  t.same([timeouts.limits(true, 3999).probeMs, timeouts.limits(true, 4000)], [800, PRESSING]);
});

t.test("a notice that has ended does not return with a later probe", async (t) => {
  const timeouts = told(400);
  timeouts.onProbeAnswered(true, 2400);
  t.same(timeouts.limits(true, 2400), WAITING);
});
