import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import { diagnose as explain } from "../../../src/tools/monitor/findings.ts";
import { verdictOf } from "../../../src/tools/monitor/health-poll.ts";
import type { PolledMember } from "../../../src/tools/monitor/poll.ts";
import { withAlarm } from "../../framework/fixtures/polled.ts";

const diagnose = (polled: readonly PolledMember[]) => explain(polled, verdictOf(polled));

const WELL: Partial<NodeStatus> = {
  clusterId: new Uint8Array(32),
  role: "follower",
  serving: false,
  ballot: "3.1",
  chosen: 50_000 as NodeStatus["chosen"],
  applied: 50_000 as NodeStatus["applied"],
  digest: 7,
  damaged: 0,
  alarms: [],
  voters: ["n1", "n2", "n3"],
  peers: [],
  version: "1.0.0",
};

/** Three members that are well, n1 leading, but for what is said of each. */
function members(...different: readonly (Partial<NodeStatus> | undefined)[]): readonly PolledMember[] {
  const leading: Partial<NodeStatus> = { role: "leader", serving: true };
  return [0, 1, 2].map((index) => {
    const own = index in different ? different[index] : {};
    const status = own && { ...WELL, name: `n${index + 1}`, ...(index === 0 ? leading : {}), ...own };
    const address = { host: "127.0.0.1", port: 7400 + index };
    return {
      name: `n${index + 1}`,
      address,
      endpoint: `127.0.0.1:${address.port}`,
      status: status as NodeStatus | undefined,
    };
  });
}

const path = (name: string, rest: object = {}) => ({ name, up: true, rttMs: 1, loss: 0, ...rest });

t.test("a healthy cluster has no problems", async (t) => {
  t.same(diagnose(members()), []);
  t.same(diagnose(members({ peers: [path("n2"), path("n3")] }, { peers: [path("n1", { rttMs: 900 })] })), []);
});

t.test("each problem is reported with its subject, the most severe first", async (t) => {
  const slot = (value: number) => value as NodeStatus["chosen"];
  const cases: readonly [string, readonly PolledMember[], object][] = [
    [
      "a silent member",
      members({}, undefined),
      { severity: "warning", subject: "n2", evidence: /no answer/, consequence: /if another member fails$/ },
    ],
    [
      "another cluster",
      members({}, {}, { clusterId: new Uint8Array(32).fill(1) }),
      { severity: "critical", subject: "n3" },
    ],
    [
      "two digests at one slot",
      members({}, { digest: 8 }),
      { severity: "critical", evidence: /50000.* 8.* 7$/ },
    ],
    [
      "a quarantined member",
      members({}, withAlarm("n2", "quarantined", "fenced: its hash is 7")),
      { severity: "critical", subject: "n2", evidence: /^fenced/, remedy: /kvadm refetch n2$/ },
    ],
    [
      "an alarm",
      members({}, withAlarm("n2", "other", "the clock jumped")),
      { subject: "n2", evidence: "the clock jumped" },
    ],
    ["damage", members({}, {}, { damaged: 2 }), { subject: "n3", evidence: /^2 log slots/ }],
    [
      "damage that no other member can mend",
      members({ damaged: 1, voters: ["n1"] }).slice(0, 1),
      { severity: "critical", subject: "n1", remedy: /kvadm snapshot restore/ },
    ],
    [
      "lag",
      members({}, { chosen: slot(9), applied: slot(9) }),
      { subject: "n2", evidence: /49991 slots behind/ },
    ],
    [
      "a member without what another has flushed",
      members(
        { stateDurable: slot(49_900), firstKept: slot(1) },
        { chosen: slot(49_800), applied: slot(49_800) },
      ),
      { severity: "warning", subject: "n2", evidence: /lacks 200 slots, so old data has fewer copies/ },
    ],
    [
      "a member without what another has truncated",
      members({ stateDurable: slot(50_000), firstKept: slot(49_999) }, { chosen: slot(49_998) }),
      { subject: "n2", evidence: /lacks 2 slots/ },
    ],
    ["two versions", members({ version: "1.1.0" }), { subject: "cluster", evidence: /1\.0\.0 and 1\.1\.0/ }],
  ];
  for (const [what, input, expected] of cases) {
    const findings = diagnose(input);
    t.equal(findings.length, 1, what);
    t.match(findings[0], expected, what);
  }
  const outage = diagnose(members(withAlarm("n1", "other", "early"), undefined, undefined));
  t.match(outage, [
    { severity: "critical", subject: "cluster", remedy: /^start the unreachable members.*kvadm recover/ },
    { subject: "n2", consequence: /^the cluster is unavailable/ },
    { subject: "n3", consequence: /^the cluster is unavailable/ },
    { evidence: "early" },
  ]);
});

t.test("different digests at different slots are not reported", async (t) => {
  t.same(diagnose(members({}, { digest: 8, chosen: 49_999 as NodeStatus["chosen"] })), []);
});

t.test("an overload is reported with its sender, and with the command that shows its requests", async (t) => {
  t.match(diagnose(members({}, withAlarm("n2", "overloaded", "overloaded by web"))), [
    { severity: "warning", evidence: "overloaded by web", remedy: /^kvadm top/ },
  ]);
});

t.test(
  "the alarm of a member that does not answer is reported once, as the others have heard it",
  async (t) => {
    const alarm = {
      kind: "disk_stalled",
      member: "n3",
      group: ROOT_GROUP,
      severity: "warning",
      text: "stalled",
    } as const;
    const found = diagnose(members({ clusterAlarms: [alarm] }, { clusterAlarms: [alarm] }, undefined));
    t.match(
      found.filter(({ evidence }) => evidence === "stalled"),
      [{ subject: "n3" }],
    );
  },
);

t.test("a member without a vote or a link may lack its newer node file", async (t) => {
  const [two, peers] = [{ voters: ["n1", "n2"] }, [path("n3", { up: false })]];
  for (const third of [two, undefined])
    t.match(diagnose(members({ ...two, peers }, two, third))[0], { remedy: /newer node file for n3/ });
  t.match(diagnose(members({ peers }))[0], { remedy: /^check the network/ });
});

t.test("a problem is critical if requests fail", async (t) => {
  const found = (...different: Partial<NodeStatus>[]) =>
    diagnose(members(...different)).map(({ severity, subject }) => `${severity} ${subject}`);
  t.same(found({}, { peers: [path("n3", { up: false })] }), ["warning n2", "warning n3"]);
  t.same(found({}, { peers: [path("n1", { up: false })] }), ["critical n2", "warning n1"]);
  const full = (name: string) => withAlarm(name, "quota_full", "the quota of 1 MiB is used up");
  t.same(found({}, full("n2")), ["warning n2"]);
  t.same(found(full("n1")), ["critical cluster", "warning n1"]);
});

t.test("without a leader, only members that are down need to be started", async (t) => {
  const follower = { role: "follower", serving: false } as const;
  t.match(diagnose(members(follower))[0], { subject: "cluster", remedy: /^check .*df -h.*MTU/ });
  t.match(diagnose(members(follower, undefined))[0], { subject: "cluster", remedy: /^start .*df -h/ });
});

t.test("a member that is down still counts when asking whether waiting can help", async (t) => {
  const verdict = verdictOf(members({}, undefined));
  t.notOk(verdict.lacksVotersWithout(["n1"]));
  t.ok(verdict.lacksVotersWithout(["n1", "n2"]));
});
