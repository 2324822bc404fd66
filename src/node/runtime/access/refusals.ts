import type { Clock } from "../../../core/base/seams.ts";
import type { Counters } from "../health/counters.ts";
import type { Log } from "../log.ts";

/** A refusal that is repeated gets a line in the log no more often than this. */
const LINE_MS = 10_000;
/** Lines that are remembered; beyond it all are forgotten. */
const LINES_MAX = 1_024;

interface Line {
  readonly loggedMs: number;
  /** Refusals since then that got no line. */
  unlogged: number;
}

/** Logs requests that were refused for want of rights: each is counted, and a flood of them gets few lines. */
export class Refusals {
  readonly #clock: Clock;
  readonly #counters: Counters;
  readonly #log: Log;
  /** By the reason, which names the principal and the right that it lacks. */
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
