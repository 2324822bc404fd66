import { ALARM_KINDS, ALARMS_MAX, type Alarm, type AlarmKind } from "../alarm.ts";
import { count, declaredMessage, declaredPayload, text } from "../declared-message.ts";
import { groupField, malformed } from "../fields.ts";
import { decodeBytes, MESSAGE_TYPE, type PayloadCodec } from "../payload.ts";
import { kvd } from "../schema.generated.js";

const TEXT_CHARACTERS_MAX = 4096;

/** All active alarms of the sender. */
export interface AlarmsMessage {
  /** Incremented on each change, because messages may be reordered. */
  readonly sequence: number;
  readonly alarms: readonly Alarm[];
}

/** Later releases may add kinds and severities. Their alarms are still shown. */
const ALARM = declaredMessage<kvd.Alarm.$Properties, Alarm>({
  kind: (kind) => (Object.hasOwn(ALARM_KINDS, kind) ? (kind as AlarmKind) : "other"),
  member: text("name"),
  group: groupField,
  severity: (severity) => (severity === "critical" ? severity : "warning"),
  text: text("alarm", TEXT_CHARACTERS_MAX),
});

export function alarmsField(alarms: readonly kvd.Alarm.$Properties[]): readonly Alarm[] {
  return alarms.length <= ALARMS_MAX ? alarms.map(ALARM.read) : malformed(`${alarms.length} alarms`);
}

const ALARMS: PayloadCodec<AlarmsMessage> = declaredPayload(MESSAGE_TYPE.alarms, kvd.Alarms, {
  sequence: count("sequence"),
  alarms: alarmsField,
});

export const encodeAlarms = ALARMS.encode;

/** Returns the decoded message, or the reason it is malformed. Never throws. */
export function decodeAlarms(payload: Uint8Array): AlarmsMessage | string {
  return decodeBytes(payload, (reader) => ALARMS.read(reader.skip(1)));
}
