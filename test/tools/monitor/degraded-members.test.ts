import t from "tap";
import { nodeId, slot } from "../../../src/core/base/ids.ts";
import { DEFAULT_LEADER_POLICY } from "../../../src/core/base/leader-policy.ts";
import type { CostReport, PathCost } from "../../../src/core/paxos/leader/write-cost.ts";
import type { PathStatus } from "../../../src/core/wire/status-messages.ts";
import { findingsOf } from "../../../src/tools/monitor/cluster-probe.ts";
import { degradedMembers } from "../../../src/tools/monitor/degraded-members.ts";
import { verdictOf } from "../../../src/tools/monitor/health-poll.ts";
import { pathTo, polled } from "../../framework/fixtures/polled.ts";

const IDS = [1, 2, 3].map(nodeId);

interface Fault {
  readonly own?: Partial<CostReport>;
  readonly cost?: Partial<PathCost>;
  readonly packets?: Partial<PathStatus>;
  readonly rttMs?: number;
}

/** n1 leads, and the members `at` have the fault. */
function cluster(fault: Fault, at = [3]) {
  const faultOf = (...ids: number[]): Fault => (ids.some((id) => at.includes(id)) ? fault : {});
  return polled(
    IDS.map((id) => {
      const others = IDS.filter((to) => to !== id);
      const paths = others.map((to) => ({
        to,
        exchangeMs: 1,
        distanceMs: 0.2,
        loss: 0,
        ...faultOf(id, to).cost,
      }));
      const costs = { diskMs: 2, lateMs: 1, isBusy: false, paths, ...faultOf(id).own };
      return {
        status: {
          id,
          role: id === 1 ? "leader" : "follower",
          serving: id === 1,
          ballot: "1.1",
          clusterId: new Uint8Array(32),
          voters: ["n1", "n2", "n3"],
          alarms: [],
          counters: new Map(),
          applied: slot(0),
          damaged: 0,
          peers: others.map((to) =>
            pathTo(`n${to}`, { acked: 70, ...faultOf(id, to).packets }, faultOf(id, to).rttMs),
          ),
          leading: { policy: DEFAULT_LEADER_POLICY, costs },
        },
      };
    }),
  );
}

const FAULTS = {
  "slow disk": { own: { diskMs: 200 } },
  "short of CPU": { own: { lateMs: 200, diskMs: 200 }, rttMs: 150 },
  "lossy link": { cost: { exchangeMs: 6, loss: 0.3 }, packets: { lost: 30 } },
  "low-bandwidth or overloaded link": {
    cost: { exchangeMs: 300, loss: 0.3 },
    packets: { lost: 30, largeLost: 12 },
    rttMs: 200,
  },
};

const warnings = (fault: Fault) =>
  findingsOf([], cluster(fault)).filter(({ severity }) => severity === "warning");

t.test("one sick machine is one finding with its cause, and a shared fault names nobody", async (t) => {
  for (const [text, fault] of Object.entries(FAULTS)) {
    t.match(degradedMembers(cluster(fault)), [{ name: "n3", text }]);
    t.match(warnings(fault), [{ subject: "n3", evidence: text }]);
    t.match(verdictOf(cluster(fault)), { state: "degraded", problems: [{ member: "n3", text }] });
    t.same(degradedMembers(cluster(fault, IDS)), [], text);
  }
  t.match(warnings({ packets: { lost: 40, largeLost: 40 } }), [{ subject: "n3", remedy: /ping -M do/ }]);
});

t.test("distance, a member's own work and past loss are no sickness", async (t) => {
  t.same(degradedMembers(cluster({ cost: { exchangeMs: 170, distanceMs: 160 }, rttMs: 165 })), []);
  t.same(
    degradedMembers(
      cluster({ own: { lateMs: 200, diskMs: 200, isBusy: true }, cost: { exchangeMs: 200 }, rttMs: 90 }),
    ),
    [],
  );
  t.same(degradedMembers(cluster({ cost: { loss: 0.3 } })), []);
  t.same(warnings({ cost: { exchangeMs: 80, loss: 0.3 } }), [], "the test packets arrive");
});
