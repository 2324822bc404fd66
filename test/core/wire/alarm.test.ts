import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { type Alarm, type AlarmKind, ownAlarmsOf } from "../../../src/core/wire/alarm.ts";
import { decodeAlarms, encodeAlarms } from "../../../src/core/wire/members/alarm-codec.ts";

const ALARM: Alarm = { kind: "behind", member: "a", group: ROOT_GROUP, severity: "warning", text: "fenced" };

t.test("only the alarms of an older node are recognised by their texts", async (t) => {
  const alarms = ["group 7: fenced: its hash differs", "group 3 has to wait: no descriptors", "odd"];
  t.match(ownAlarmsOf({ name: "a", alarms }), [
    { kind: "quarantined", member: "a", group: 7, severity: "critical", text: alarms[0] },
    { kind: "at_limit", group: 0, severity: "warning" },
    { kind: "other" },
  ]);
  const clusterAlarms = [ALARM, { ...ALARM, member: "b" }];
  t.strictSame(ownAlarmsOf({ name: "a", alarms: ["fenced"], clusterAlarms }), [ALARM]);
});

t.test("an alarm of a later release keeps its severity and its text", async (t) => {
  const later = { ...ALARM, kind: "on_fire" as AlarmKind, severity: "critical" } as const;
  t.strictSame(decodeAlarms(encodeAlarms({ sequence: 2, alarms: [ALARM, later] })), {
    sequence: 2,
    alarms: [ALARM, { ...later, kind: "other" }],
  });
});
