import { decodeShape } from "../../../core/base/shape.ts";
import { clockEventIn, type TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import { AUDIT_ENTRY } from "../../../core/kv/audit/entry.ts";
import type { SideEntry } from "../../../core/kv/side-log.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import {
  type BackupClockUncertainty,
  CLOCK_ERROR_MS,
  isMistimed,
  leapMs,
  markOf,
} from "../format/round-times.ts";

/** Maximum tolerated skew of the leader's clock. Unsynchronized clocks drift, but a steady offset is harmless. */
const DRIFT_MS_MAX = 60_000;

/** The leader's time, since it timestamps the changes, or the members' median if that shows the leader to be wrong. */
export function believedMs(leaderMs: number, membersMs: readonly number[]): number {
  const medianMs = membersMs.toSorted((left, right) => left - right)[(membersMs.length - 1) >> 1] ?? leaderMs;
  return Math.floor(Math.abs(leaderMs - medianMs) > DRIFT_MS_MAX ? medianMs : leaderMs);
}

type Clocks = Pick<BackupRecord, "until_ms" | "cluster_time_ms">;

/** In a record, an outage during the cycle would look like a wrong clock, and prevent restores to the time around it. */
export class OutageInCycle extends Error {
  override readonly name = "OutageInCycle";
}

/** Tracks the timestamps of copied changes, corrects those in the future, and finds intervals of clock uncertainty. */
export class RoundTimes {
  readonly #last: Clocks & Pick<BackupRecord, "side" | "index">;
  readonly #round: Clocks;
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
  /** The latest time before the gap left by a clock jump. */
  #beforeLeapMs: number;

  /** `changesMs` is the cluster's change timestamp when the backup cycle read the clocks, and `elapsedMs` counts from then. */
  constructor(
    last: Clocks & Pick<BackupRecord, "side" | "index">,
    round: Clocks,
    changesMs: number,
    elapsedMs: () => number,
  ) {
    this.#last = last;
    this.#round = round;
    this.#elapsedMs = elapsedMs;
    this.#marginMs = changesMs > round.until_ms + CLOCK_ERROR_MS ? 0 : CLOCK_ERROR_MS;
    this.#latestMs = [last.until_ms, last.until_ms];
    this.#beforeLeapMs = last.until_ms;
  }

  /** The timestamp to store. A restore would skip a change dated in the future, so such a change gets the cycle's time. */
  readonly corrected = (timeMs: number): number => {
    const { until_ms: untilMs } = this.#round;
    const limitMs = untilMs + this.#marginMs;
    this.#count++;
    if (timeMs > limitMs && timeMs > limitMs + this.#elapsedMs()) {
      this.#hasFuture = true;
      return untilMs;
    }
    // The first changes after a full backup begin before it.
    this.#hasPast ||= this.#last.index > 0 && timeMs < this.#last.until_ms - CLOCK_ERROR_MS;
    if (timeMs > this.#latestMs[0] && timeMs <= untilMs) this.#latestMs = [timeMs, this.#latestMs[0]];
    if (timeMs - this.#beforeLeapMs < leapMs(this.#last, this.#round) / 2)
      this.#beforeLeapMs = Math.max(this.#beforeLeapMs, timeMs);
    return timeMs;
  };

  readonly onSideEntry = ({ change }: SideEntry): void => {
    const entry = change.kind === "audit" && change.body ? decodeShape(AUDIT_ENTRY, change.body) : undefined;
    const event = typeof entry === "object" ? clockEventIn(entry) : undefined;
    if (event !== undefined && event.kind !== "stands") this.#noted.push(event);
  };

  /** Whether cluster time stood still between the cycle's poll and its mark, while the wall clock kept pace with ours. */
  spansOutage(side: BackupRecord["side"]): boolean {
    const mark = markOf({ side }) ?? this.#round;
    const aheadMs = mark.until_ms - this.#round.until_ms - this.#elapsedMs();
    return leapMs(this.#round, mark) > CLOCK_ERROR_MS && aheadMs <= CLOCK_ERROR_MS;
  }

  /** Call after the last change, with the backup cycle's position in the side log. */
  uncertainty(side: BackupRecord["side"]): BackupClockUncertainty | undefined {
    const [fromMs, untilMs] = [this.#last.until_ms, this.#round.until_ms];
    const hasLeapt = leapMs(this.#last, this.#round) > CLOCK_ERROR_MS;
    const spans = [...this.#noted];
    const isChanged = this.#count > 0;
    const resumedMs = spans.length === 0 ? untilMs : Math.max(...spans.map((span) => span.untilMs));
    if (this.#hasFuture || (isChanged && isMistimed({ ...this.#round, side, index: this.#last.index + 1 }))) {
      const [latestMs, earlierMs] = this.#latestMs;
      spans.push({ fromMs: latestMs === markOf({ side })?.until_ms ? earlierMs : latestMs, untilMs });
    }
    if ((isMistimed(this.#last) && (isChanged || hasLeapt)) || this.#hasPast)
      spans.push({ fromMs, untilMs: resumedMs });
    const uncertainty = {
      fromMs: Math.max(fromMs, Math.min(...spans.map((span) => span.fromMs))),
      untilMs: Math.min(untilMs, Math.max(...spans.map((span) => span.untilMs))),
    };
    if (uncertainty.fromMs + 1 < uncertainty.untilMs) return { ...uncertainty, isSure: true };
    return hasLeapt ? { fromMs: Math.min(this.#beforeLeapMs, untilMs), untilMs, isSure: false } : undefined;
  }
}
