import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { type Alarm, type AlarmKind, ownAlarmsOf } from "../../../src/core/wire/alarm.ts";
import { decodeAlarms, encodeAlarms } from "../../../src/core/wire/members/alarm-codec.ts";

const ALARM: Alarm = { kind: "behind", member: "a", group: ROOT_GROUP, severity: "warning", text: "fenced" };

t.test("a node's own alarms are those of the cluster that name it", async (t) => {
  t.strictSame(ownAlarmsOf({ name: "a", clusterAlarms: [ALARM, { ...ALARM, member: "b" }] }), [ALARM]);
});

t.test("an alarm of a later release keeps its severity and its text", async (t) => {
  const later = { ...ALARM, kind: "on_fire" as AlarmKind, severity: "critical" } as const;
  t.strictSame(decodeAlarms(encodeAlarms({ sequence: 2, alarms: [ALARM, later] })), {
    sequence: 2,
    alarms: [ALARM, { ...later, kind: "other" }],
  });
});
