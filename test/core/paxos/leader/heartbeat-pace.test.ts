import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { HeartbeatPace, periodMsMaxOf } from "../../../../src/core/paxos/leader/heartbeat-pace.ts";

const FOLLOWERS = [nodeId(2), nodeId(3)];

/** A leader with the default time-out, after the first followers have answered with these periods. */
function answered(periodsMs: (number | undefined)[], leaseMs = 0) {
  const pace = new HeartbeatPace(periodMsMaxOf(1000));
  for (const [index, periodMs] of periodsMs.entries()) pace.allow(nodeId(2 + index), periodMs);
  pace.slowDown(FOLLOWERS, leaseMs);
  return pace;
}

t.test("the heartbeat interval depends on the shortest election timeout and the lease", async (t) => {
  t.same([300, 1000, 5000].map(periodMsMaxOf), [60, 200, 200]);
  t.equal(answered([200, 200]).periodMs, 200);
  t.equal(answered([200, 60]).periodMs, 60);
  t.equal(answered([200, 200], 300).periodMs, 100);
  t.equal(answered([1, 200]).periodMs, 50, "no member can make the leader spin");
});

t.test("a 0.6.0 member reports no heartbeat interval, and gets the short one", async (t) => {
  t.equal(answered([200, undefined]).periodMs, 50);
});

t.test("a missing reply or new work restores the short heartbeat interval", async (t) => {
  const [unanswered, working] = [answered([200, 200]), answered([200, 200])];
  unanswered.allow(nodeId(2), 200);
  unanswered.slowDown(FOLLOWERS, 0);
  working.quicken();
  t.same([unanswered.periodMs, working.periodMs], [50, 50]);
});
