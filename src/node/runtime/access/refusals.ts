import type { Clock } from "../../../core/base/seams.ts";
import type { Log } from "../base/log.ts";
import type { Counters } from "../metrics/counters.ts";

/** The minimum interval between log lines for a repeated refusal. */
const LINE_MS = 10_000;
/** The maximum number of lines tracked. Exceeding it clears them all. */
const LINES_MAX = 1_024;

interface Line {
  readonly loggedMs: number;
  /** Refusals suppressed since the last log line. */
  unlogged: number;
}

/** Counts permission denials, and logs them with rate limiting. */
export class Refusals {
  readonly #clock: Clock;
  readonly #counters: Counters;
  readonly #log: Log;
  /** Keyed by reason, which names the principal and the missing permission. */
  readonly #lines = new Map<string, Line>();

  constructor(clock: Clock, counters: Counters, log: Log) {
    this.#clock = clock;
    this.#counters = counters;
    this.#log = log;
  }

  add(reason: string): void {
    this.#counters.add("requests_forbidden");
    const nowMs = this.#clock.nowMs();
    const last = this.#lines.get(reason);
    if (last !== undefined && nowMs - last.loggedMs < LINE_MS) {
      last.unlogged++;
      return;
    }
    if (this.#lines.size >= LINES_MAX) this.#lines.clear();
    this.#lines.set(reason, { loggedMs: nowMs, unlogged: 0 });
    const others = last === undefined || last.unlogged === 0 ? {} : { unlogged: last.unlogged };
    this.#log("warning", "request_forbidden", { reason, ...others });
  }
}
