import t from "tap";
import {
  hasSuspectPath,
  leaderPathFindings,
  pathFindings,
} from "../../../src/tools/monitor/path-findings.ts";
import { pathTo, polled } from "../../framework/fixtures/polled.ts";

const from = (...peers: ReturnType<typeof pathTo>[]) =>
  polled([{ status: { role: "leader", serving: true, peers } }, {}]);
const slow = (acked: number, rttMs: number) => from(pathTo("n2", { acked }, rttMs));
const lossy = (lost: number) => from({ ...pathTo("n2", { lost }), loss: 0.05 });

t.test("a path that carries what it was given has no finding", async (t) => {
  const before = from(pathTo("n2", { acked: 100, lost: 90 }));
  t.same(pathFindings(before, from(pathTo("n2", { acked: 132, lost: 92 }))), [], "2 of 34");
  t.same(pathFindings(before, from(pathTo("n2", { acked: 102, lost: 99 }))), [], "too few to tell");
  t.same(pathFindings(before, from({ ...pathTo("n2", { largeLost: 99 }), up: false })), []);
});

t.test("loss is counted since the last sample, or since a new link came up", async (t) => {
  const after = from(pathTo("n2", { acked: 125, lost: 8 }));
  const finding = {
    severity: "warning",
    subject: "n1",
    evidence: "to n2: 8 of 33 packets were lost just now",
  };
  t.match(pathFindings(from(pathTo("n2", { acked: 100 })), after), [finding]);
  t.match(pathFindings(from(pathTo("n2", { acked: 100_000 })), from(pathTo("n2", { acked: 25, lost: 8 }))), [
    finding,
  ]);
  t.match(pathFindings([], from(pathTo("n2", { acked: 25, lost: 8 }))), [finding]);
});

t.test("large packets that all vanish while small ones pass are an MTU", async (t) => {
  const after = from(pathTo("n2", { acked: 20, lost: 40, largeLost: 40 }));
  t.match(pathFindings([], after), [
    {
      severity: "warning",
      evidence: /the last 40 packets of 900 to 1200 bytes were lost/,
      remedy: /ping -M do -s 1172/,
    },
  ]);
});

t.test("a long round trip is a finding between any two", async (t) => {
  t.match(pathFindings(slow(10, 145), slow(42, 140)), [{ evidence: "to n2: a round trip takes 140 ms" }]);
});

t.test("the leader's slow or lossy path is a finding while it is in use", async (t) => {
  t.notOk(hasSuspectPath(slow(10, 100)));
  t.ok(hasSuspectPath(slow(10, 140)));
  t.match(leaderPathFindings(slow(10, 145), slow(12, 140)), [
    { subject: "n1", evidence: /n2: round trip 140.0 ms/ },
  ]);
  t.ok(hasSuspectPath(lossy(3)));
  t.match(leaderPathFindings(lossy(3), lossy(4)), [{ subject: "n1", evidence: /n2.* loss 5.0 %/ }]);
});

t.test("the metrics that a past stall has left on a link are no finding", async (t) => {
  for (const find of [pathFindings, leaderPathFindings]) {
    t.same(find(slow(10, 140), slow(11, 140)), [], "only a keep-alive has passed");
    t.same(find(slow(10, 140), slow(42, 123)), [], "test packets came back at once");
    t.same(find(lossy(3), lossy(3)), [], "nothing more was lost");
  }
});

t.test("distance is not a fault, but queueing on a long path is", async (t) => {
  const far = (acked: number, rttMs: number) => from(pathTo("n2", { acked, smallestRttMs: 280 }, rttMs));
  for (const find of [pathFindings, leaderPathFindings]) {
    t.same(find(far(10, 300), far(42, 300)), []);
    t.equal(find(far(10, 450), far(42, 450)).length, 1);
  }
});
