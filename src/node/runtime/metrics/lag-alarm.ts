import type { AlarmScope } from "./alarms.ts";

/** The apply lag above which a member raises the alarm. Its reads time out well before that. */
export const LAG_MS_MAX = 10_000;

/** Raises an alarm when this member lags. Lag is measured in time, because slots range from bytes to megabytes. */
export class LagAlarm {
  readonly #alarms: AlarmScope;
  /** The highest watermark reported by a leader. */
  #told = 0;
  /** An earlier watermark that is not applied yet, and when this member started catching up to it. */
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
          `behind: this node lags by more than ${LAG_MS_MAX / 1000} s, so its reads fail or are stale`,
        );
      return;
    }
    const isLevel = applied >= this.#told;
    if (isLevel || !isLate) this.#alarms.clear("behind");
    this.#goal = isLevel ? undefined : { chosen: this.#told, sinceMs: nowMs };
  }
}
