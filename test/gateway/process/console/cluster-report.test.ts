import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { VERSION } from "../../../../src/core/base/version.ts";
import { clusterReport, loneReport } from "../../../../src/gateway/process/console/cluster-report.ts";
import { polled, withAlarm } from "../../../framework/fixtures/polled.ts";

const FOLLOWER = {
  role: "follower",
  leader: { name: "n1", host: "127.0.0.1", port: 7400 },
  voters: ["n1", "n2", "n3"],
  clusterId: Uint8Array.of(1),
  chosen: slot(20_000),
  applied: slot(20_000),
  alarms: [],
  damaged: 0,
  version: VERSION,
  clusterVersion: CLUSTER_LATEST,
} as const;
const MEMBERS = polled([
  { status: { ...FOLLOWER, role: "leader", serving: true } },
  { status: { ...FOLLOWER, ...withAlarm("n2", "quarantined", "fenced: its state differs") } },
  { status: { ...FOLLOWER, applied: slot(5) } },
  { status: FOLLOWER },
]);

t.test("the report says who is behind and what helps, and counts no learner as a spare voter", async (t) => {
  const intact = MEMBERS.map((member) => ({
    ...member,
    status: { ...member.status, alarms: [], clusterAlarms: [] },
  }));
  const later = intact.map((member) => (member.name === "n3" ? { ...member, status: undefined } : member));
  t.equal(clusterReport({ earlier: intact, later: intact }).spareVoters, 1);
  t.equal(clusterReport({ earlier: later, later }).spareVoters, 0);
  t.match(clusterReport({ earlier: MEMBERS, later: MEMBERS }), {
    leader: "n1",
    spareVoters: 0,
    members: [{ role: "leader" }, {}, { figures: { lagSlots: 19_995 } }, { role: "learner" }],
    findings: [
      { remedy: /kvadm refetch n2/ },
      { subject: "n3", evidence: /behind/ },
      { evidence: /never backed up/ },
    ],
  });
});

t.test("a dead node makes the verdict degraded, and has one warning", async (t) => {
  const alarm = {
    kind: "unresponsive",
    member: "n3",
    group: ROOT_GROUP,
    severity: "warning",
    text: "silent",
  } as const;
  const intact = MEMBERS.map((member) => ({
    ...member,
    status: { ...member.status, alarms: [], clusterAlarms: [], applied: slot(20_000) },
  }));
  const later = intact.map((member) => ({
    ...member,
    status: member.name === "n3" ? undefined : { ...member.status, clusterAlarms: [alarm] },
  }));
  t.equal(clusterReport({ earlier: intact, later: intact }).verdict, "healthy");
  const { verdict, findings } = clusterReport({ earlier: later, later });
  t.equal(verdict, "degraded");
  t.match(
    findings.filter(({ subject }) => subject === "n3"),
    [{ evidence: /^no answer/ }],
  );
});

t.test("a follower that cannot ask the others reports its own alarms and no outage", async (t) => {
  const { leader, outage, findings } = loneReport(MEMBERS[1]!.status, MEMBERS[1]!.address);
  t.strictSame([leader, outage], ["n1", undefined]);
  t.strictSame(
    findings.map(({ subject }) => subject),
    ["n2", "console"],
  );
});
