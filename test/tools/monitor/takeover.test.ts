import t from "tap";
import { slot } from "../../../src/core/base/ids.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import { takeoverObstacle } from "../../../src/tools/monitor/takeover.ts";
import { polled, withAlarm } from "../../framework/fixtures/polled.ts";

function obstacle(target: Partial<NodeStatus>, leader: Partial<NodeStatus> = {}): string | undefined {
  const common = { chosen: slot(9000), voters: ["n1", "n2"], alarms: [], ballot: "1.1" };
  return takeoverObstacle(polled([leader, target].map((own) => ({ status: { ...common, ...own } }))), "n2");
}

t.test("a member that lacks only the entries in flight can take over", async (t) => {
  t.equal(obstacle({}), undefined);
  t.equal(obstacle({ chosen: slot(8998) }), undefined);
});

t.test("each obstacle is named", async (t) => {
  t.equal(obstacle({ chosen: slot(1000) }), "n2 is still catching up, 8000 log entries behind");
  t.equal(obstacle({ chosen: slot(8999) }, { firstKept: slot(9000) }), "n2 is still catching up");
  t.equal(obstacle({}, { voters: ["n1"] }), "n2 is not a voter");
  t.equal(obstacle({ damaged: 1 }), "n2 has damaged log entries");
  t.equal(
    obstacle(withAlarm("n2", "quota_full", "the quota of 32 MiB is exhausted")),
    "n2 has used up its quota",
  );
});
