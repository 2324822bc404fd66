import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { TrafficMeter } from "../../../../src/node/runtime/leading/traffic-meter.ts";
import { TransferCheck } from "../../../../src/node/runtime/leading/transfer-check.ts";

type Load = { ms: number; kind?: string; perSecond?: number; bytes?: number; fails?: boolean }[];

/** The seconds from a transfer to its revert, if there is one. */
function revert(before: Load, after: Load | ((second: number) => Load), excusedMs = 0): number | undefined {
  const meter = new TrafficMeter();
  let check: TransferCheck | undefined;
  for (let second = -3; second < 60; second += 0.25) {
    const load = second <= 0 ? before : Array.isArray(after) ? after : after(second);
    for (const { ms, kind = "mutate", perSecond = 20, bytes = 100, fails = false } of load)
      for (let sent = Math.floor(perSecond * (second - 0.25)); sent < Math.floor(perSecond * second); sent++)
        meter.add(kind, ms, bytes, fails);
    // The second member runs 0.8.0, and reports no traffic.
    meter.onRound(
      1_000 * second,
      new Map([
        [nodeId(1), structuredClone(meter.own)],
        [nodeId(2), []],
      ]),
    );
    if (second === 0) check = new TransferCheck(meter.since(-3_000), meter.since, 0);
    if (typeof check?.judge(1_000 * second, excusedMs) === "object") return second;
  }
  return undefined;
}

const [USUAL, SLOW] = [[{ ms: 60 }], [{ ms: 900 }]];
const gets = (ms: number, perSecond = 20): Load => [{ kind: "get", ms, perSecond }];

t.test("a transfer that doubles latency is reverted", async (t) => {
  t.equal(revert(USUAL, [{ ms: 125 }]), 4.5);
  t.equal(revert(gets(1), gets(60)), 4.5, "reads");
  t.equal(
    revert([...USUAL, ...gets(1, 2_000)], [{ ms: 125 }, ...gets(1, 2_000)]),
    4.5,
    "few writes among many reads",
  );
  t.equal(revert([...USUAL, ...gets(60, 2_000)], [...SLOW, ...gets(1, 2_000)]), 4.5, "although reads gain");
  t.equal(revert(USUAL, [{ ms: 5_000, fails: true }]), 4.5, "timeouts");
  t.equal(revert(USUAL, [...SLOW, { ms: 0, perSecond: 900, fails: true }]), 4.5, "quick refusals");
  t.equal(revert(USUAL, [{ ms: 4_000, perSecond: 0.25 }]), 12, "one sequential client");
  const late = (ms: number) => (second: number) => (second <= 10 ? USUAL : [{ ms }]);
  t.equal(revert(USUAL, late(900)), 14.5, "a slowdown needs three windows");
  t.equal(revert(USUAL, late(5_000)), 11.5, "an outage needs one");
  t.ok(
    revert(USUAL, (second) => [{ ms: 40 + 5 * second }]),
    "a backlog that grows slowly",
  );
});

t.test("any other transfer stays", async (t) => {
  const cases = {
    "slightly slower": revert(USUAL, [{ ms: 115 }]),
    noise: revert([{ ms: 2 }], [{ ms: 12 }]),
    "more requests": revert(USUAL, [{ ms: 900, perSecond: 40 }]),
    "larger values": revert(USUAL, [{ ms: 900, bytes: 50_000 }]),
    "a new read load": revert(USUAL, [...SLOW, ...gets(50, 2_000)]),
    "fewer quick reads in the mix": revert([...USUAL, ...gets(1, 2_000)], USUAL),
    "writes gain more than reads lose": revert([...SLOW, ...gets(1)], [...USUAL, ...gets(30)]),
    "few samples before": revert([{ ms: 60, perSecond: 0.5 }], [{ ms: 900, perSecond: 0.5 }]),
    "few samples after": revert(USUAL, [{ ms: 900, perSecond: 0.08 }]),
    "one stall": revert(USUAL, (second) => (second > 2 && second < 3.5 ? SLOW : USUAL)),
    "a fault after an improvement": revert(USUAL, (second) => (second < 8 ? [{ ms: 3 }] : SLOW)),
    "a much later fault": revert(USUAL, (second) => (second < 31 ? USUAL : SLOW)),
    "excused latency": revert(USUAL, SLOW, 500),
  };
  for (const [name, second] of Object.entries(cases)) t.equal(second, undefined, name);
});
