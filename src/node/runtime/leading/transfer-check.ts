// The survey's probes are small, so they cannot tell whether a member can carry the real load. After an automatic transfer, the
// new leader therefore compares the latency of client requests with the baseline that its predecessor has announced.

import { isMuchMore } from "../../../core/paxos/leader/best-leader.ts";
import type { Traffic } from "../../../core/wire/members/leading-codec.ts";

/** A slow window ends after the shorter time, and any other after the longer one. */
const WINDOW_MS = { slow: 1_500, other: 5_000 };
/** A single stall, such as the transfer itself, can spoil two windows. */
const SLOW_WINDOWS = 3;
/** Requests are measured when they end, so a latency this high has already lasted as long as several windows. */
const OUTAGE_MS = 5_000;
/** A slowdown that begins later than this is not blamed on the transfer. */
const CHECK_MS = 30_000;
const BASELINE_REQUESTS_MIN = 3;
/** Mean latency varies by this much on a busy machine. */
const HARM_MS_MIN = 20;
/** Throughput has risen if it exceeds the baseline by this factor, plus a few small requests per second. */
const RISE = { factor: 1.5, bytes: 2_000 };

/** Mean request latency before and after a transfer. */
export type Harm = Readonly<Record<"beforeMs" | "afterMs", number>>;

/** Decides whether one transfer has done harm. */
export class TransferCheck {
  readonly #baseline: readonly Traffic[];
  readonly #trafficSince: (sinceMs: number) => readonly Traffic[];
  readonly #startMs: number;
  #untilMs: number;
  #sinceMs: number;
  #slowWindows = 0;
  #harm: Harm | undefined;

  constructor(
    baseline: readonly Traffic[],
    trafficSince: (sinceMs: number) => readonly Traffic[],
    nowMs: number,
  ) {
    this.#baseline = baseline;
    this.#trafficSince = trafficSince;
    this.#startMs = nowMs;
    this.#sinceMs = nowMs;
    this.#untilMs = nowMs + CHECK_MS;
  }

  /** Call in each survey round. `excusedMs` is added latency that does not count against this leader. */
  judge(nowMs: number, excusedMs: number): Harm | "suspect" | undefined {
    if (nowMs >= this.#untilMs && !this.#harm) return undefined;
    const lengthMs = nowMs - this.#sinceMs;
    const result = compare(this.#baseline, this.#trafficSince(this.#sinceMs), excusedMs);
    const harm = typeof result === "object" ? result : undefined;
    if (lengthMs >= (harm ? WINDOW_MS.slow : WINDOW_MS.other)) {
      // In an earlier window, such requests would predate the transfer.
      const isOutage = harm && Math.min(harm.afterMs, this.#sinceMs - this.#startMs) >= OUTAGE_MS;
      this.#sinceMs = nowMs;
      this.#harm = harm;
      this.#slowWindows = harm ? this.#slowWindows + (isOutage ? SLOW_WINDOWS : 1) : 0;
      if (result === "better") this.#untilMs = nowMs;
    }
    return this.#harm && (this.#slowWindows >= SLOW_WINDOWS ? this.#harm : "suspect");
  }
}

/** Compares each kind of request with itself, so that a different mix does not look like a different latency. */
function compare(
  baseline: readonly Traffic[],
  traffic: readonly Traffic[],
  excusedMs: number,
): Harm | "better" | undefined {
  const kinds: Harm[] = [];
  for (const [kind, before] of baseline.entries()) {
    const after = traffic[kind];
    if (!after?.ms) continue;
    const [beforeMs, afterMs] = [before.ms / (before.count || 1), after.ms / (after.count || 1)];
    // More throughput without lower latency means that clients have added load.
    if (after.bytes > RISE.factor * before.bytes + RISE.bytes && afterMs >= beforeMs) return undefined;
    if (before.count < BASELINE_REQUESTS_MIN) continue;
    kinds.push({ beforeMs, afterMs });
  }
  // One kind may lose what another gains. They count equally, so that many quick reads cannot hide stalled writes.
  const sum = (when: keyof Harm): number => kinds.reduce((ms, kind) => ms + kind[when], 0);
  if (isMuchMore(sum("beforeMs"), sum("afterMs"))) return "better";
  if (sum("afterMs") < sum("beforeMs")) return undefined;
  return kinds.find(
    ({ beforeMs, afterMs }) => isMuchMore(afterMs, beforeMs + excusedMs) && afterMs - beforeMs >= HARM_MS_MIN,
  );
}
