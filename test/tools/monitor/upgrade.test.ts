import t from "tap";
import {
  CLUSTER_0_5,
  CLUSTER_0_6,
  CLUSTER_0_9,
  CLUSTER_0_12,
  type ClusterVersion,
} from "../../../src/core/base/cluster-version.ts";
import type { PolledMember } from "../../../src/tools/monitor/poll.ts";
import {
  downgradeText,
  isUnderway,
  jsonUpgrade,
  refusedMembers,
  releasesText,
  upgradeOf,
} from "../../../src/tools/monitor/upgrade.ts";

/** A member without a release does not answer. */
function upgrade(clusterVersion: ClusterVersion, ...releases: (string | undefined)[]) {
  const members = releases.map((version, at) => ({
    name: `n${at + 1}`,
    status: version && { version, clusterVersion },
  }));
  return upgradeOf(members as PolledMember[]);
}

t.test("a downgrade is possible while a member runs a release newer than the cluster version", async (t) => {
  t.strictSame(upgrade(CLUSTER_0_5, "0.5.0", "0.5.0").downgrade, { kind: "none" });
  t.strictSame(upgrade(CLUSTER_0_5, "0.5.0", "0.6.0").downgrade, { kind: "open", release: "0.5.0" });
  t.strictSame(upgrade(CLUSTER_0_5, "0.6.0", "0.6.0").downgrade, { kind: "open", release: "0.5.0" });
  t.strictSame(upgrade(CLUSTER_0_6, "0.6.0", "0.6.12").downgrade, { kind: "none" });
});

t.test("a node of this release raises an older cluster to 0.13.0, and refuses earlier members", async (t) => {
  const mixed = upgrade(CLUSTER_0_12, "0.12.0", "0.13.0", "0.14.0");
  t.strictSame(mixed.downgrade, { kind: "open", release: "0.13.0" });
  t.strictSame(refusedMembers(mixed), ["n1"]);
  t.strictSame(refusedMembers(upgrade(CLUSTER_0_12, "0.12.0", "0.13.0")), []);
});

t.test("a downgrade can reach the oldest release that supports the cluster version", async (t) => {
  t.strictSame(upgrade(CLUSTER_0_6, "0.7.0", "0.8.0").downgrade, { kind: "open", release: "0.6.0" });
  t.strictSame(upgrade(CLUSTER_0_5, "0.7.0", "0.7.0").downgrade, { kind: "open", release: "0.5.0" });
});

t.test("an upgrade that keeps the cluster version is complete once every member runs it", async (t) => {
  const complete = upgrade(CLUSTER_0_9, "0.10.0", "0.10.0");
  t.strictSame(complete.downgrade, { kind: "compatible", release: "0.9.0" });
  t.notOk(isUnderway(complete));
  t.ok(isUnderway(upgrade(CLUSTER_0_9, "0.9.0", "0.10.0")));
  t.ok(isUnderway(upgrade(CLUSTER_0_6, "0.10.0", "0.10.0")));
  t.ok(isUnderway(upgrade(CLUSTER_0_9, "0.12.0", "0.12.0")));
});

t.test("no downgrade is promised for an unknown release", async (t) => {
  const seen = upgrade(CLUSTER_0_6, "0.100.0", undefined, "0.6.0", "0.100.0");
  t.strictSame(seen.downgrade, { kind: "unknown" });
  t.equal(downgradeText(seen), "only the kvadm of 0.100.0 can determine whether a node can be downgraded");
  t.equal(releasesText(seen), "0.6.0 runs on n3; 0.100.0 runs on n1, n4");
  t.strictSame(seen.silent, ["n2"]);
});

t.test("a member that was downgraded after the upgrade was finished is reported", async (t) => {
  t.strictSame(refusedMembers(upgrade(CLUSTER_0_6, "0.6.0", "0.5.0", "0.6.1")), ["n2"]);
  t.strictSame(refusedMembers(upgrade(CLUSTER_0_5, "0.6.0", "0.5.0")), []);
});

t.test("only a downgrade by one release is offered", async (t) => {
  t.match(downgradeText(upgrade(CLUSTER_0_9, "0.11.0", "0.12.1")), "downgraded to 0.11.0 until");
  t.match(downgradeText(upgrade(CLUSTER_0_9, "0.11.0")), "downgraded to 0.10.0, which");
  t.match(jsonUpgrade(upgrade(CLUSTER_0_9, "0.12.0")), { can_go_back_to: "0.9.0" });
});

t.test("a pre-release is older than its release", async (t) => {
  const { releases } = upgrade(CLUSTER_0_9, "1.0.0", "1.0.0-rc.10", "1.0.0-rc.2", "0.12.0");
  t.strictSame([...releases.keys()], ["0.12.0", "1.0.0-rc.2", "1.0.0-rc.10", "1.0.0"]);
});
