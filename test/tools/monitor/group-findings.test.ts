import t from "tap";
import { groupFindings } from "../../../src/tools/monitor/group-findings.ts";
import { groupPoll } from "../../../src/tools/monitor/group-poll.ts";
import { groupRates } from "../../../src/tools/monitor/group-table.ts";
import { reporting, VIEW } from "./polled-groups.ts";

const pollOf = (reports: Parameters<typeof reporting>[0]) => groupPoll(VIEW, reporting(reports));
const found = (reports: Parameters<typeof reporting>[0]) =>
  groupFindings(pollOf(reports)).map(({ subject, evidence }) => `${subject}: ${evidence}`);

t.test("a group is well while a majority follows a leader that answers", async (t) => {
  t.same(found({ n3: "silent", n4: "silent" }), []);
  t.same(found({ n1: "silent" }), ["group 1: no leader"]);
  t.same(
    found({ n1: "silent", n2: { resting: true }, n3: { resting: true } }),
    [],
    "it elects one on demand",
  );
  t.same(found({ n2: "silent", n3: "silent" }), ["group 1: no majority: no answer from n2, n3"]);
  t.same(found({ n2: { applied: 5 } }), ["n2: it is 19995 slots behind in group 1"]);
  t.match(found({ n2: { chosen: 5 } }), [
    /n2: it lacks 19995 slots in group 1, so old data has fewer copies/,
  ]);
});

t.test("a group's rate leaves out members that were silent or restarted", async (t) => {
  const before = pollOf({ n1: { requests: 10 }, n2: "silent", n3: { requests: 900 } });
  const after = pollOf({ n1: { requests: 60 }, n2: { requests: 700 } });
  t.same([...groupRates(before, after, 500).values()], [0, 100]);
});

t.test("a group whose member has left the cluster gets a warning", async (t) => {
  const poll = groupPoll(
    VIEW,
    reporting({}).filter(({ name }) => name !== "n3"),
  );
  t.match(groupFindings(poll), [{ severity: "warning", subject: "group 1", evidence: /has left/ }]);
});
