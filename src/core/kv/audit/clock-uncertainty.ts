// Changes are timestamped with the leader's wall clock, but timestamps never decrease. After a clock jump, the store's
// state is therefore unknown for some periods. The leader records these periods in the audit trail, which is visible to
// operators and replicated to every node and backup.
import { type GroupId, ROOT_GROUP } from "../../base/ids.ts";

/** An open wall-clock interval, in Unix milliseconds. */
export interface TimeSpan {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A clock anomaly observed by a group's leader. */
export type ClockEvent =
  /** The clock is behind the latest change timestamp. Either this clock or the previous one is wrong. */
  | { readonly kind: "stands"; readonly standsMs: number; readonly clockMs: number }
  | ({ readonly kind: "resumes" | "leaps" } & TimeSpan);

/** A clock event and the IDs of the entries recorded during it. */
export type ClockUncertainty = ClockEvent & {
  readonly group: GroupId;
  readonly firstId: number;
  readonly lastId: number;
};

export function clockText(group: GroupId, event: ClockEvent): string {
  const shown = (ms: number): string => new Date(ms).toISOString();
  const what =
    event.kind === "stands"
      ? `stands still at ${shown(event.standsMs)} while the leader's clock says ${shown(event.clockMs)}`
      : `${event.kind}, and is uncertain from ${shown(event.fromMs)} to ${shown(event.untilMs)}`;
  return `${group === ROOT_GROUP ? "" : `group ${group}: `}the time of changes ${what}`;
}

/** Updates the clock uncertainty periods with the event of a new entry. A stall is included only while it lasts. */
export function withEvent(
  uncertainties: readonly ClockUncertainty[],
  event: ClockEvent & { readonly group: GroupId },
  id: number,
): readonly ClockUncertainty[] {
  const standing = standstillOf(uncertainties, event.group);
  if (event.kind === "stands")
    return standing
      ? uncertainties
      : [...uncertainties, { ...event, firstId: id, lastId: Number.POSITIVE_INFINITY }];
  if (event.kind === "leaps") return [...uncertainties, { ...event, firstId: id, lastId: id }];
  const earlier = uncertainties
    .filter((uncertainty) => uncertainty !== standing)
    // After a reset, timestamps skipped by an earlier forward jump come into use again.
    .map((uncertainty) =>
      uncertainty.kind !== "stands" &&
      uncertainty.group === event.group &&
      uncertainty.untilMs > event.untilMs
        ? { ...uncertainty, untilMs: event.untilMs }
        : uncertainty,
    );
  return [...earlier, { ...event, firstId: standing?.firstId ?? id, lastId: id }];
}

export function standstillOf(
  uncertainties: readonly ClockUncertainty[],
  group: GroupId,
): Extract<ClockUncertainty, { kind: "stands" }> | undefined {
  for (const uncertainty of uncertainties)
    if (uncertainty.kind === "stands" && uncertainty.group === group) return uncertainty;
  return undefined;
}
