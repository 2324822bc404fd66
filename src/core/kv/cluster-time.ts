import { assert } from "../base/assert.ts";
import { BALLOT_ZERO, type Ballot } from "../base/ids.ts";

const SLEW_RATE_MAX = 0.01;
/** An idle leader reports its time once a second. A longer gap is an outage, when leases could not be renewed. */
const SILENCE_MS_MAX = 1_000;

/**
 * The leader's clock for batch timestamps: cluster time at its first applied entry plus elapsed monotonic time. While it is
 * ahead of the wall clock it runs 1% slow, because backups take that lead for a wrong clock. It never runs fast to catch
 * up, which would shorten every TTL.
 */
export class LeaderClock {
  #timeMs: number;
  #nowMs: number;

  /** If `timeMs` is 0, no timestamps or deadlines exist yet, so the clock starts at wall time. */
  constructor(timeMs: number, nowMs: number, wallMs: number) {
    this.#timeMs = timeMs === 0 ? wallMs : timeMs;
    this.#nowMs = nowMs;
  }

  /** The timestamp for a batch proposed now, in integer milliseconds. Never decreases. */
  stamp(nowMs: number, wallMs: number): number {
    const elapsedMs = nowMs - this.#nowMs;
    assert(elapsedMs >= 0, "the monotonic clock ran backwards");
    const straightMs = this.#timeMs + elapsedMs;
    this.#timeMs = straightMs - Math.min(elapsedMs * SLEW_RATE_MAX, Math.max(0, straightMs - wallMs));
    this.#nowMs = nowMs;
    return Math.floor(this.#timeMs);
  }
}

/**
 * A follower's estimate of cluster time: the last reported time plus elapsed monotonic time. Used to suggest and
 * validate deadlines, and to seed a new leader's clock. The state machine uses only stamps.
 */
export class ClusterTimeEstimate {
  #heardMs: number;
  #atMs: number;
  /** The ballot of the leader that reported the time. */
  #ballot: Ballot = BALLOT_ZERO;
  /** Cluster time after another node's batch, if one was applied since a leader last reported the time. */
  #stamped: { readonly timeMs: number; readonly atMs: number } | undefined;

  constructor(timeMs: number, nowMs: number) {
    this.#heardMs = timeMs;
    this.#atMs = nowMs;
  }

  /** The ballot of the leader whose clock this estimate follows. */
  get ballot(): Ballot {
    return this.#ballot;
  }

  /**
   * Records the time reported by a leader; 0 is ignored. A lower time from the same leader is a delayed message. A
   * previous leader may be ahead of its successor, which started from the last time it received.
   */
  hear(timeMs: number, ballot: Ballot, nowMs: number): void {
    if (timeMs === 0) return;
    if (ballot < this.#ballot || (ballot === this.#ballot && timeMs < this.#heardMs)) return;
    this.#heardMs = timeMs;
    this.#atMs = nowMs;
    this.#ballot = ballot;
    this.#stamped = undefined;
  }

  /** Call after applying a batch that another node proposed. `timeMs` is the cluster time after it. */
  onApplied(timeMs: number, nowMs: number): void {
    this.#stamped = { timeMs, atMs: nowMs };
    if (timeMs < this.#heardMs + (nowMs - this.#atMs)) return;
    this.#heardMs = timeMs;
    this.#atMs = nowMs;
  }

  /** Cluster time in integer milliseconds. Until cluster time has started, returns `wallMs`, its starting point. */
  at(nowMs: number, wallMs: number): number {
    if (this.#heardMs === 0) return Math.floor(wallMs);
    return Math.floor(this.#heardMs + Math.max(0, nowMs - this.#atMs));
  }

  /**
   * The time at which a new leader's clock starts. It must not be ahead of the clock that issued the last timestamp, or
   * leases would expire early. If no leader has reported its time since the last batch, that batch may come from a
   * clock that this node never heard, so only its stamp is trusted.
   */
  successionMs(nowMs: number): number {
    const { timeMs, atMs } = this.#stamped ?? { timeMs: this.#heardMs, atMs: this.#atMs };
    return timeMs === 0 ? 0 : timeMs + Math.min(Math.max(0, nowMs - atMs), SILENCE_MS_MAX);
  }
}
