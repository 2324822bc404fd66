import type { WatchPosition } from "../../../client/watches/watch-position.ts";
import { decodeShape } from "../../../core/base/shape.ts";
import type { TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import { AUDIT_ENTRY } from "../../../core/kv/audit/entry.ts";
import type { SideEntry } from "../../../core/kv/side-log.ts";
import type { BackupRecord, Position } from "../format/backup-record.ts";
import { CLOCK_ERROR_MS, isMistimed, skipsTime, uncertaintyFields } from "../format/cycle-times.ts";
import { isBefore, marksOf, type Place } from "../format/positions.ts";

/** Maximum tolerated skew of the leader's clock. Unsynchronized clocks drift, but a steady offset is harmless. */
const DRIFT_MS_MAX = 60_000;

/** The leader's time, since it timestamps the changes, or the members' median if that shows the leader to be wrong. */
export function believedMs(leaderMs: number, membersMs: readonly number[]): number {
  const medianMs = membersMs.toSorted((left, right) => left - right)[(membersMs.length - 1) >> 1] ?? leaderMs;
  return Math.floor(Math.abs(leaderMs - medianMs) > DRIFT_MS_MAX ? medianMs : leaderMs);
}

type Clocks = Pick<BackupRecord, "until_ms" | "cluster_time_ms">;

/** Whether the clock jumped forward between two readings, which were at most `elapsedMs` apart by the monotonic clock. */
export function hasJumped(before: Clocks, after: Clocks, elapsedMs: number): boolean {
  // The monotonic clock stops while this machine is suspended, so cluster time must agree.
  return after.until_ms - before.until_ms > elapsedMs + CLOCK_ERROR_MS && skipsTime(before, after);
}

/** Tracks the timestamps of copied changes, corrects those in the future, and finds intervals of clock uncertainty. */
export class CycleTimes {
  readonly #last: BackupRecord;
  readonly #cycle: Clocks;
  readonly #cut: WatchPosition;
  readonly #changesMs: number;
  readonly #elapsedMs: () => number;
  /** How far past the backup cycle a valid timestamp may be. */
  readonly #marginMs: number;
  /** Clock information recorded by the leaders. */
  readonly #noted: TimeSpan[] = [];
  #count = 0;
  /** Whether a timestamp was far ahead of the backup cycle, or far behind the last one. */
  #hasFuture = false;
  #hasPast = false;
  /** The latest time in the backup cycle, and the one before it, which all changes get while a clock is behind. */
  #latestMs: readonly [number, number];
  #hasLaterChanges = false;

  /** `changesMs` is the cluster's change timestamp when the backup cycle read the clocks, and `elapsedMs` counts from then. */
  constructor(
    last: BackupRecord,
    cycle: Clocks & { readonly cut: Position },
    changesMs: number,
    elapsedMs: () => number,
  ) {
    this.#last = last;
    this.#cycle = cycle;
    this.#cut = marksOf(cycle.cut);
    this.#changesMs = changesMs;
    this.#elapsedMs = elapsedMs;
    this.#marginMs = changesMs > cycle.until_ms + CLOCK_ERROR_MS ? 0 : CLOCK_ERROR_MS;
    this.#latestMs = [last.until_ms, last.until_ms];
  }

  /** Whether a change was made during the cycle. Only the next record makes it restorable. */
  get hasLaterChanges(): boolean {
    return this.#hasLaterChanges;
  }

  /**
   * The timestamp to store. A change that is dated in the future gets the cycle's time, at which it becomes restorable.
   * One beyond the cut keeps its timestamp, and with it its order among the changes of the next cycle.
   */
  readonly corrected = (timeMs: number, place: Place): number => {
    const { until_ms: untilMs } = this.#cycle;
    const isBeyond = !isBefore(place, this.#cut);
    this.#count++;
    this.#hasLaterChanges ||= isBeyond;
    if (this.#isFuture(timeMs)) {
      this.#hasFuture = true;
      return isBeyond ? timeMs : untilMs;
    }
    // The first changes after a full backup begin before it.
    this.#hasPast ||= this.#last.index > 0 && timeMs < this.#last.until_ms - CLOCK_ERROR_MS;
    if (timeMs > this.#latestMs[0] && timeMs <= untilMs) this.#latestMs = [timeMs, this.#latestMs[0]];
    this.#hasLaterChanges ||= timeMs > untilMs;
    return timeMs;
  };

  readonly onSideEntry = ({ change }: SideEntry): void => {
    const entry = change.kind === "audit" && change.body ? decodeShape(AUDIT_ENTRY, change.body) : undefined;
    const fact = typeof entry === "object" ? entry.fact : undefined;
    if (fact?.kind === "clock" && fact.event.kind !== "stands") this.#noted.push(fact.event);
  };

  /** The record's fields about clock errors. Call after the last change, with the timestamp of the cycle's mark. */
  errors(markMs: number): Pick<BackupRecord, "mistimed" | "clock_ahead" | "uncertain" | "reason"> {
    const [fromMs, untilMs] = [this.#last.until_ms, this.#cycle.until_ms];
    const mistimed = markMs < untilMs || this.#isFuture(markMs);
    const spans = [...this.#noted];
    const isChanged = this.#count > 0;
    const resumedMs = spans.length === 0 ? untilMs : Math.max(...spans.map((span) => span.untilMs));
    if (this.#hasFuture || (isChanged && mistimed)) {
      const [latestMs, earlierMs] = this.#latestMs;
      spans.push({ fromMs: latestMs === markMs ? earlierMs : latestMs, untilMs });
    }
    if (this.#hasPast || (isChanged && isMistimed(this.#last))) spans.push({ fromMs, untilMs: resumedMs });
    const span = {
      fromMs: Math.max(fromMs, Math.min(...spans.map((one) => one.fromMs))),
      untilMs: Math.min(untilMs, Math.max(...spans.map((one) => one.untilMs))),
    };
    return {
      ...(mistimed && { mistimed }),
      clock_ahead: this.#hasFuture || this.#changesMs > untilMs,
      ...(span.fromMs + 1 < span.untilMs && uncertaintyFields(span)),
    };
  }

  #isFuture(timeMs: number): boolean {
    const limitMs = this.#cycle.until_ms + this.#marginMs;
    return timeMs > limitMs && timeMs > limitMs + this.#elapsedMs();
  }
}
