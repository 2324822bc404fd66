import t from "tap";
import { CLUSTER_FLOOR } from "../../../src/core/base/cluster-version.ts";
import { slot } from "../../../src/core/base/ids.ts";
import { clusterFindings } from "../../../src/tools/monitor/cluster-findings.ts";
import { polled } from "../../framework/fixtures/polled.ts";

/** These members have no backup, which the test of backups covers. */
const findingsOf = (members: Parameters<typeof clusterFindings>[0]) =>
  clusterFindings(members).filter(({ evidence }) => !evidence.includes("never backed up"));
const clock = (offsetMs: number, boundMs = 2) => ({ clock: { offsetMs, boundMs } });
const setting = (name: string, value: string) => ({ measures: { settings: new Map([[name, value]]) } });
const leaders = (count: number) => ({ measures: { figures: new Map([["leaders_lately", count]]) } });

t.test("clocks are apart only when they surely are", async (t) => {
  t.same(findingsOf(polled([clock(0), clock(300), clock(-200)])), []);
  t.same(findingsOf(polled([clock(0), clock(700, 300), clock(0)])), [], "it may be 400 ms");
  t.same(
    findingsOf(polled([clock(90_000), clock(90_001), clock(90_002)])),
    [],
    "it is who asks that is wrong",
  );
  t.match(findingsOf(polled([clock(0), clock(2_300), clock(1)])), [
    {
      severity: "warning",
      subject: "n2",
      evidence: /^its wall clock is 2.3 s \(within 4 ms\) ahead of that of n3$/,
    },
  ]);
  t.match(findingsOf(polled([clock(0), clock(-800), clock(1)])), [
    { subject: "n2", evidence: /is 800 ms .* behind that of n1$/ },
  ]);
});

t.test("a new member without data is no sign of an unfinished upgrade", async (t) => {
  const at = (applied: number) =>
    polled([{ status: { clusterVersion: CLUSTER_FLOOR, applied: slot(applied) } }]);
  t.same(findingsOf(at(0)), []);
  t.match(findingsOf(at(9)), [{ evidence: /^the upgrade is not finished/ }]);
});

t.test("the last backup that any member knows of may be half an hour old", async (t) => {
  const backup = (minutes: number) => ({
    measures: { wallMs: 1e12, figures: new Map([["backup_until_ms", 1e12 - minutes * 60_000]]) },
  });
  t.match(clusterFindings(polled([{}])), [{ severity: "advice", evidence: /never backed up/ }]);
  t.same(clusterFindings(polled([backup(90), backup(30), {}])), []);
  t.match(findingsOf(polled([backup(90), backup(31), {}])), [{ evidence: "backup is 31m old" }]);
});

t.test("the time of changes may be a minute ahead of most clocks", async (t) => {
  const ahead = (seconds: number) => ({
    measures: { wallMs: 1e12, figures: new Map([["change_time_ms", 1e12 + seconds * 1000]]) },
  });
  t.same(findingsOf(polled([ahead(900), ahead(60), ahead(0)])), []);
  t.match(findingsOf(polled([ahead(900), ahead(120), ahead(0)])), [{ evidence: "are 2m ahead" }]);
});

t.test("a setting that differs is reported with each node's value", async (t) => {
  t.same(findingsOf(polled([setting("tail.slots", "1"), setting("tail.slots", "1"), {}])), []);
  const members = polled([
    setting("history.age", "1h"),
    setting("history.age", "2h"),
    setting("history.age", "1h"),
  ]);
  t.match(findingsOf(members), [
    {
      severity: "warning",
      subject: "cluster",
      evidence: "the setting history.age is 1h at n1, n3; 2h at n2",
    },
  ]);
});

t.test("members that serve clients differently are named", async (t) => {
  t.match(findingsOf(polled([setting("etcd.listen", "on for loopback"), setting("etcd.listen", "off")])), [
    { evidence: "etcd.listen is on for loopback at n1; off at n2", consequence: "etcd API disabled" },
  ]);
  const revoking = (checksum: number, etcdUrl?: string) => ({
    status: etcdUrl === undefined ? {} : { doorUrl: etcdUrl },
    measures: { figures: new Map([["revocations_checksum", checksum]]) },
  });
  t.same(findingsOf(polled([revoking(0xab, "a"), revoking(0xab, "b"), revoking(0)])), []);
  t.match(findingsOf(polled([revoking(0xab, "a"), revoking(0, "b")])), [
    { evidence: "the file tls.crl differs between the members; its checksum is ab at n1; none at n2" },
  ]);
});

t.test("a leader that changes again and again is a finding", async (t) => {
  t.same(findingsOf(polled([leaders(4), leaders(2)])), []);
  t.match(findingsOf(polled([leaders(2), leaders(9)])), [
    { severity: "warning", subject: "cluster", evidence: "the leader changed 9 times within ten minutes" },
  ]);
});

t.test("changes of the leader that the operator has asked for are no unrest", async (t) => {
  const found = (wanted: number) =>
    findingsOf(
      polled([
        {
          measures: {
            figures: new Map([
              ["leaders_lately", 9],
              ["leaders_wanted", wanted],
            ]),
          },
        },
      ]),
    );
  t.same(found(5), []);
  t.match(found(4), [{ evidence: "the leader changed 5 times" }]);
});
