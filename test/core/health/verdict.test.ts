import t from "tap";
import { type GroupId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { judgeHealth } from "../../../src/core/health/verdict.ts";
import { alarmed, clusterFacts, listening, type World } from "../../framework/fixtures/cluster-facts.ts";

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
  const kinds = ["quarantined", "state_lost", "copied", "behind", "files_lost"] as const;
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

t.test("the leader reports the full disks of members that did not report", async (t) => {
  const mixed = (isQuorumFull: boolean) =>
    judge(3, { n1: { replica: { isQuorumFull } }, n2: "unreported", n3: "unreported" });
  t.equal(mixed(true).writeOutage?.cause, "disk_full");
  t.equal(mixed(false).writeOutage, undefined);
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

const ALL = ["n1", "n2", "n3"];
const [SERVING, DOWN, OFF] = [listening("serving"), listening("down"), listening("off")];

t.test("the last member that serves an API may not stop while others should serve it", async (t) => {
  const one = judge(3, { n1: DOWN, n2: SERVING, n3: SERVING });
  t.same([one.state, one.apiOutages, one.okToStop], ["degraded", [], ALL]);
  for (const other of [DOWN, listening("certificate"), listening("serving", "loopback")])
    t.same(
      judge(3, { n1: other, n2: other, n3: { ...SERVING, etcdMembers: ALL } }).okToStop,
      ["n1", "n2"],
      JSON.stringify(other),
    );
  t.equal(judge(3, { n1: OFF, n2: OFF, n3: SERVING }).state, "healthy");
  const five = { n1: OFF, n2: OFF, n3: OFF, n4: SERVING, n5: SERVING };
  t.match(
    judge(5, { ...five, n3: DOWN }).riskOfStopping(["n4", "n5"]),
    /no remaining member would serve the etcd API: .* of n3$/,
  );
  t.match(
    judge(5, { ...five, n5: { ...SERVING, ...alarmed("quarantined") } }).riskOfStopping(["n4"]),
    "etcd",
  );
});

t.test("the only members that are configured for an API may stop, with a warning", async (t) => {
  const https = (state: "serving" | "down") =>
    ({ listeners: [{ api: "http", state, scope: "network" }] }) as const;
  for (const [n3, api] of [
    [SERVING, "etcd"],
    [https("serving"), "HTTP"],
  ] as const) {
    const { okToStop, warningsOfStopping } = judge(3, { n1: OFF, n2: OFF, n3 });
    t.same([okToStop, warningsOfStopping(["n1"])], [ALL, []]);
    t.match(warningsOfStopping(["n3"]), [`the ${api} API will be unavailable to the clients of n3`]);
  }
  const five = { n1: OFF, n2: OFF, n3: OFF, n4: https("serving"), n5: https("serving") };
  const { riskOfStopping, warningsOfStopping } = judge(5, five);
  t.same([riskOfStopping(["n4", "n5"]), warningsOfStopping(["n4"])], [undefined, []]);
  t.match(warningsOfStopping(["n4", "n5"]), ["n4, n5"]);
  for (const n5 of [https("down"), "down", "unreported"] as const)
    t.match(judge(5, { ...five, n5 }).riskOfStopping(["n4"]), "would serve the HTTP API");
});

t.test("members that were always on loopback cause only a warning", async (t) => {
  const local = { ...listening("serving", "loopback"), etcdMembers: ALL };
  const verdict = judge(3, { n1: { ...SERVING, etcdMembers: ["n1"] }, n2: local, n3: local });
  t.same(verdict.okToStop, ALL);
  t.match(verdict.warningsOfStopping(["n1"]), ["the etcd API will be unavailable"]);
});

t.test("an API that no member serves is an outage, and blocks no restart", async (t) => {
  const outagesIn = (world: World) => judge(3, world).apiOutages.map(({ api }) => api);
  const closed = { n1: DOWN, n2: listening("certificate"), n3: OFF };
  t.same([outagesIn(closed), judge(3, closed).okToStop], [["etcd"], ALL]);
  t.same(outagesIn({ n1: OFF, n2: OFF, n3: "down" }), []);
  t.same(outagesIn({ n1: { ...OFF, etcdMembers: ["n3"] }, n2: OFF, n3: "down" }), ["etcd"]);
  t.same(outagesIn({ n1: { ...DOWN, etcdMembers: ALL }, n2: DOWN, n3: "unreported" }), []);
});

t.test("while writes are refused, a stop has to preserve only what still works", async (t) => {
  const quota = { disk: "full", ...alarmed("quota_full") } as const;
  const exhausted = { ...FULL, disk: "exhausted" } as const;
  for (const full of [quota, exhausted]) {
    t.same(judge(3, { n1: full, n2: full, n3: full }).okToStop, ALL);
    t.same(judge(3, { n1: full, n2: full, n3: "down" }).okToStop, ["n3"]);
    t.same(judge(1, { n1: full }).okToStop, []);
  }
  t.same(judge(3, { n1: FULL, n2: FULL, n3: exhausted }).okToStop, ["n3"], "deletes need the other two");
  t.ok(judge(3, { n1: quota, n2: quota }).riskOfStopping(["n3"]), "n3 is about to take over");
});

t.test("a member that has lost its files serves, but its copy of the data does not count", async (t) => {
  const lost = alarmed("files_lost");
  const { okToStop, readFailures, writeOutage } = judge(3, { n1: lost, n2: lost });
  t.same([okToStop, readFailures, writeOutage], [[], [], undefined]);
  t.equal(judge(5, { n1: lost }).toleratedFailures, 1);
});

t.test("divergence and a shard group without a leader are part of the verdict", async (t) => {
  t.match(judge(3, { n3: alarmed("disagreement") }), { state: "diverged", okToStop: ["n3"] });
  const facts = clusterFacts(3, { n3: "down" }, [{ id: 1 as GroupId, voters: ALL }]);
  const following = (leader: string) =>
    judgeHealth({
      ...facts,
      reports: facts.reports.map((report) => ({
        ...report,
        replicas: report.replicas.map((one) => (one.group === ROOT_GROUP ? one : { ...one, leader })),
      })),
    });
  t.match(following(""), { state: "unavailable", readOutage: { cause: "no_leader", group: 1 } });
  t.equal(following("n3").state, "degraded", "a quiescent group has not missed its leader yet");
});

t.test("a removal is a risk only if it would stop writes that are served now", async (t) => {
  const removable = (size: number, world: World) =>
    clusterFacts(size).members.filter((name) => judge(size, world).riskOfRemoving(name) === undefined);
  const all = ["n1", "n2", "n3"];
  t.same(removable(3, {}), all);
  t.same(removable(2, {}), ["n1", "n2"], "the quorum of the root group shrinks");
  for (const n3 of ["down", { disk: "critical" }, { disk: "stalled" }] as const)
    t.same(removable(3, { n3 }), ["n3"], JSON.stringify(n3));
  t.same(removable(3, { n2: { reaches: ["n1"] } }), ["n2", "n3"]);
  for (const n3 of [FULL, alarmed("behind"), "unreported"] as const)
    t.same(removable(3, { n3 }), all, `it still votes: ${JSON.stringify(n3)}`);
  t.same(removable(3, { n2: { disk: "critical" }, n3: { disk: "critical" } }), all, "writes already fail");
  t.same(removable(3, { n1: { replica: { isChangingMembers: true } } }), all);
  t.match(judge(3).riskOfRemoving("n3", ["n2"]), "1 of 2 voters would remain");
  t.equal(judge(5).riskOfRemoving("n3", ["n2"]), undefined);
});
