import type { AlarmKind } from "../../core/wire/alarm.ts";
import type { Member } from "../world/member.ts";
import { demand } from "./violation.ts";

/** Expected alarm: a hello still in flight when its sender restarts appears to come from a copied disk. */
const STALE_HELLO =
  /^refused: \S+ has started \d+ times before, so this is an old copy of its disk: use kvadm /;

/** Call after the recovery. Checks that the members have raised no alarm without a cause. */
export function checkAlarms(members: readonly Member[]): void {
  for (const member of members) {
    const [alarm] =
      [...member.alarms].find(
        ([text, kind]) => !isExpected(members, member, kind, text) && !isAboutReplaced(members, text),
      ) ?? [];
    demand(alarm === undefined, "no alarm", () => `${member.name}: ${alarm}`);
  }
}

/** Whether the faults explain this alarm. */
function isExpected(members: readonly Member[], member: Member, kind: AlarmKind, text: string): boolean {
  const { wasFilled, wasSlowed, isStateDamaged } = member.storage;
  const hasEnded = !member.status()?.alarms.includes(text);
  const silent = member.status()?.clusterAlarms?.find((alarm) => alarm.text === text)?.member;
  const expected: Partial<Record<AlarmKind, boolean>> = {
    // Crashes and partitions raise it. After healing, it may remain only for a member that is still down.
    unresponsive: !members.some(({ name, isUp }) => name === silent && isUp),
    overloaded: true,
    behind: hasEnded,
    move_stuck: hasEnded,
    unknown_peer: hasEnded || member.isDismissed,
    disk_full: wasFilled,
    // A leader postpones deletes for which its followers have no room.
    no_room: wasFilled || (hasEnded && members.some(({ storage }) => storage.wasFilled)),
    disk_stalled: wasSlowed && hasEnded,
    state_lost: isStateDamaged,
  };
  return expected[kind] ?? STALE_HELLO.test(text);
}

/** Members raise an alarm when they reject a replaced disk. */
function isAboutReplaced(members: readonly Member[], alarm: string): boolean {
  return members.some(({ name, storage }) => storage.isReplaced && alarm.includes(name));
}
