import t from "tap";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { Alarms } from "../../../../src/node/runtime/metrics/alarms.ts";

function harness() {
  const logged: unknown[] = [];
  return { alarms: new Alarms("n1", (_level, _event, fields) => logged.push(fields["text"])), logged };
}

t.test("an alarm is logged once, and shown until what it is about is over", async (t) => {
  const { alarms, logged } = harness();
  alarms.raise("link_failed", "refused", "n2");
  alarms.raise("link_failed", "refused", "n2");
  t.strictSame([alarms.texts, logged], [["refused"], ["refused"]]);
  alarms.raise("link_failed", "refused again", "n2");
  t.strictSame(alarms.texts, ["refused again"], "one a subject");
  alarms.clear("link_failed", "n3");
  t.equal(alarms.texts.length, 1);
  alarms.clear("link_failed", "n2");
  t.strictSame(alarms.texts, []);
});

t.test("the alarms of many groups hide no other kind, and each is logged once", async (t) => {
  const { alarms, logged } = harness();
  for (let round = 0; round < 2; round++)
    for (let group = 39; group >= 0; group--) alarms.of(group as GroupId).raise("state_lost", "lost");
  alarms.of(50 as GroupId).raise("disagreement", "logs differ");
  t.equal(logged.length, 41);
  t.strictSame(alarms.shown.slice(0, 2), [
    { kind: "disagreement", member: "n1", group: 50, severity: "critical", text: "group 50: logs differ" },
    { kind: "state_lost", member: "n1", group: 0, severity: "warning", text: "lost" },
  ]);
  t.equal(alarms.texts.at(-1), "group 31: lost (the log has 8 more of this kind)");
  for (let group = 0; group < 39; group++) alarms.clearGroup(group as GroupId);
  t.strictSame(alarms.texts, ["group 50: logs differ", "group 39: lost"]);
});

t.test("a flood of subjects pushes out only older alarms of its own kind", async (t) => {
  const { alarms } = harness();
  alarms.raise("disk_full", "full");
  for (let node = 0; node < 100; node++) alarms.raise("link_failed", `refused ${node}`, `${node}`);
  t.strictSame([alarms.texts.length, ...alarms.texts.slice(0, 2)], [31, "full", "refused 70"]);
});
