import type { AlarmScope } from "./alarms.ts";

/** A member that needs longer to apply what its leader has chosen raises the alarm. Its reads have long timed out by then. */
export const LAG_MS_MAX = 10_000;

/** Tells operators that this member is far behind. It measures time, because a slot may hold a few bytes or megabytes. */
export class LagAlarm {
  readonly #alarms: AlarmScope;
  /** The highest watermark reported by a leader. */
  #told = 0;
  /** An earlier one that is not applied yet, and since when this member has been working towards it. */
  #goal: { readonly chosen: number; readonly sinceMs: number } | undefined;

  constructor(alarms: AlarmScope) {
    this.#alarms = alarms;
  }

  onHeartbeat(chosen: number): void {
    this.#told = Math.max(this.#told, chosen);
  }

  tick(applied: number, nowMs: number): void {
    const goal = this.#goal;
    const isLate = goal !== undefined && nowMs - goal.sinceMs >= LAG_MS_MAX;
    if (goal !== undefined && applied < goal.chosen) {
      if (isLate)
        this.#alarms.raise(
          "behind",
          `behind: this node lags by more than ${LAG_MS_MAX / 1000} s, so its reads fail or are old`,
        );
      return;
    }
    const isLevel = applied >= this.#told;
    if (isLevel || !isLate) this.#alarms.clear("behind");
    this.#goal = isLevel ? undefined : { chosen: this.#told, sinceMs: nowMs };
  }
}
