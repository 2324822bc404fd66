import t from "tap";
import { type GroupId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { judgeHealth } from "../../../src/core/health/verdict.ts";
import { alarmed, clusterFacts, type World } from "../../framework/fixtures/cluster-facts.ts";

const judge = (size: number, world: World = {}) => judgeHealth(clusterFacts(size, world));
const FULL = { disk: "full", ...alarmed("disk_full") } as const;

t.test("a healthy cluster tolerates the failure of any minority", async (t) => {
  for (const size of [1, 2, 3, 4, 5, 7, 11]) {
    const { state, toleratedFailures, okToStop } = judge(size);
    t.same([state, toleratedFailures, okToStop.length], ["healthy", (size - 1) >> 1, size > 2 ? size : 0]);
  }
  t.equal(judge(30).state, "healthy");
  t.equal(judge(5).riskOfStopping(["n1", "n2"]), undefined);
  t.match(judge(5).riskOfStopping(["n1", "n2", "n3"]), "2 of 5 voters would remain available");
});

t.test("a link that either end reports as broken makes the third member indispensable", async (t) => {
  const cutOff = judge(3, { n2: { reaches: ["n3"] } });
  t.match(cutOff, {
    state: "degraded",
    toleratedFailures: 0,
    readFailures: [{ member: "n2", cause: "cut_off" }],
  });
  t.same(cutOff.okToStop, ["n1", "n2"]);
  t.match(cutOff.riskOfStopping(["n3"]), "the link between n1 and n2 is down");
  const followers = judge(3, { n2: { reaches: ["n1"] } });
  t.same([followers.state, followers.okToStop, followers.readFailures], ["degraded", ["n2", "n3"], []]);
  t.equal(judge(5, { n2: { reaches: ["n1", "n4", "n5"] } }).toleratedFailures, 2);
  t.equal(judge(3, { n1: { reaches: [] }, n2: { reaches: [] } }).readOutage?.cause, "no_quorum");
});

t.test("while one of three members is unreliable, only that one may stop", async (t) => {
  const kinds = ["quarantined", "state_lost", "copied", "behind", "disagreement"] as const;
  const others = [
    { disk: "critical" },
    { disk: "stalled" },
    { replica: { chosen: 5 } },
    { replica: { isDamaged: true } },
  ] as const;
  for (const n3 of [...kinds.map(alarmed), ...others, "down", "unreported"] as const) {
    const { state, okToStop, writeOutage } = judge(3, { n3 });
    t.same([state, okToStop, writeOutage], ["degraded", ["n3"], undefined], JSON.stringify(n3));
  }
  t.equal(judge(3, { n3: alarmed("backup_paused") }).toleratedFailures, 1);
});

t.test("missing reports are neither an outage nor safe", async (t) => {
  const { leader, writeOutage, okToStop } = judge(3, { n1: "unreported", n2: "unreported" });
  t.same([leader, writeOutage, okToStop], ["n1", undefined, []]);
});

t.test("writes need space at the leader and at a quorum", async (t) => {
  const causeIn = (world: World) => judge(3, world).writeOutage?.cause;
  t.equal(causeIn({ n1: FULL }), "disk_full");
  t.equal(causeIn({ n1: { disk: "full", ...alarmed("quota_full") } }), "quota_full");
  t.equal(causeIn({ n2: { disk: "critical" }, n3: "down" }), "disk_full");
  t.equal(causeIn({ n2: { disk: "stalled" }, n3: { disk: "stalled" } }), "disk_stalled");
  t.equal(causeIn({ n2: FULL, n3: FULL }), undefined);
  t.same(judge(3, { n2: FULL, n3: FULL }).okToStop, ["n2", "n3"]);
  t.equal(judge(3, { n1: FULL }).state, "degraded");
});

t.test("the leader reports the full disks of members that run an earlier release", async (t) => {
  const mixed = (isQuorumFull: boolean) =>
    judgeHealth({
      ...clusterFacts(3, { n1: { replica: { isQuorumFull } }, n2: "unreported", n3: "unreported" }),
      older: ["n2", "n3"],
    });
  t.equal(mixed(true).writeOutage?.cause, "disk_full");
  t.equal(mixed(false).writeOutage, undefined);
  t.match(mixed(false).riskOfStopping(["n1"]), "n2 runs an earlier release");
});

t.test("a read failure names the disk if that keeps the member behind", async (t) => {
  const causes = (["fit", "exhausted", "stalled"] as const).map(
    (disk) => judge(3, { n3: { disk, replica: { isBehind: true } } }).readFailures[0]?.cause,
  );
  t.same(causes, ["behind", "disk_full", "disk_stalled"]);
});

t.test("learners, shard groups and membership changes", async (t) => {
  const facts = clusterFacts(3);
  t.same(judgeHealth({ ...facts, groups: [{ id: ROOT_GROUP, voters: ["n1", "n2"] }] }).okToStop, ["n3"]);
  t.same(judge(3, { n1: { replica: { isChangingMembers: true } } }).okToStop, []);
  const sharded = (world: World) =>
    judgeHealth(clusterFacts(5, world, [{ id: 1 as GroupId, voters: ["n1", "n2", "n3"] }]));
  t.equal(sharded({}).toleratedFailures, 1);
  t.same(sharded({ n3: "down" }).okToStop, ["n3", "n4", "n5"]);
  t.match(sharded({ n2: "down", n3: "down" }).readOutage, { cause: "no_quorum", group: 1 });
});

t.test("slowness is a member's problem only if it has no other", async (t) => {
  const slow = [{ member: "n2", text: "n2 is slow", isAdvisory: true }];
  t.same(judgeHealth(clusterFacts(3, {}), { slow }).problems, slow);
  t.same(judgeHealth(clusterFacts(3, { n2: FULL }), { slow }).problems, judge(3, { n2: FULL }).problems);
});
