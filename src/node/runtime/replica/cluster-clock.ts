import type { Ballot } from "../../../core/base/ids.ts";
import { ROOT_AGE_MS_MAX } from "../../../core/base/limits.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { ClusterTimeEstimate, LeaderClock } from "../../../core/kv/cluster-time.ts";
import type { Batch } from "../../../core/kv/command.ts";
import type { State } from "../state/state.ts";

/** The timestamps and ballot that a leader attaches to a batch. */
export type Stamp = Pick<Batch, "stampMs" | "wallMs" | "stampBallot" | "lagMs">;

/** A group's cluster time, as seen by this node. */
export type GroupClock = Pick<
  ClusterClock,
  | "timeMs"
  | "offeredMs"
  | "toldMs"
  | "isLeading"
  | "hear"
  | "onApplied"
  | "lead"
  | "stopLeading"
  | "stamp"
  | "canStamp"
>;

/** This node's view of cluster time: from its own clock while it is the leader, otherwise from the last time received or applied. */
export class ClusterClock {
  readonly #clock: Clock;
  readonly #state: Pick<State, "machine">;
  readonly #heard: ClusterTimeEstimate;
  /** The clock and ballot used to timestamp batches. Set once this node is allowed to do so. */
  #leading: { readonly clock: LeaderClock; readonly ballot: Ballot } | undefined;

  /** Whether this process has received the time from a leader, or has been the leader. */
  #isInformed = false;

  constructor(clock: Clock, state: Pick<State, "machine">) {
    this.#clock = clock;
    this.#state = state;
    this.#heard = new ClusterTimeEstimate(state.machine.timeMs, clock.nowMs());
  }

  /** This node's best estimate of the current cluster time, in ms. */
  get timeMs(): number {
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    if (this.#leading !== undefined) return this.#leading.clock.stamp(nowMs, wallMs);
    // A delayed heartbeat can report a time before that of an applied batch.
    return Math.max(this.#heard.at(nowMs, wallMs), this.#state.machine.timeMs);
  }

  /**
   * The time from which clients compute deadlines. Until a leader has reported the time, this node knows only that of its last run,
   * and such deadlines would have passed. The wall clock may be too far ahead instead, but a client recovers from that.
   */
  get offeredMs(): number {
    return this.#isInformed ? this.timeMs : Math.max(this.timeMs, Math.floor(this.#clock.wallMs()));
  }

  /**
   * The time in a leader's heartbeats, from which a successor continues. It is 0 until the leader's clock has started and a
   * batch was stamped, because a wall clock must enter cluster time only through the log. After a change of ballot it is 0
   * until the log is applied, which may set the clock back.
   */
  toldMs(ballot: Ballot): number {
    return this.#leading?.ballot !== ballot || this.#state.machine.timeMs === 0 ? 0 : this.timeMs;
  }

  /** Whether this node has applied a recent batch of the root group. Meaningful only while there are other groups. */
  get isCurrent(): boolean {
    return this.#isInformed && this.timeMs - this.#state.machine.timeMs < ROOT_AGE_MS_MAX;
  }

  /**
   * Whether the clock that this node follows stamped the last batch that it has applied. A later leader continues from the log,
   * so it may be far ahead of a clock that left no trace there.
   */
  get isLogged(): boolean {
    return this.ballot === this.#state.machine.stampBallot;
  }

  /** The ballot of the clock that this node follows. */
  get ballot(): Ballot {
    return (this.#leading ?? this.#heard).ballot;
  }

  get canStamp(): boolean {
    return this.isLeading;
  }

  /** Whether this node is the leader and has applied all previously chosen slots. */
  get isLeading(): boolean {
    return this.#leading !== undefined;
  }

  /** Records the time reported by the leader of `ballot`. */
  hear(timeMs: number, ballot: Ballot): void {
    this.#isInformed ||= timeMs > 0;
    this.#heard.hear(timeMs, ballot, this.#clock.nowMs());
  }

  /** Call after applying another leader's batch, which may have advanced cluster time. */
  onApplied(): void {
    this.#heard.onApplied(this.#state.machine.timeMs, this.#clock.nowMs());
    // This node has moved to a higher ballot, and recovered that batch. Its leases count from the time in the log, which may be
    // behind this clock: another node has led in between, or the batch is a deposed leader's, whose stamp is ignored.
    if (this.#leading !== undefined) this.#leading = { ...this.#leading, clock: this.#begin() };
  }

  /** Call once this node is the leader under `ballot` and has applied all previously chosen slots. */
  lead(ballot: Ballot): void {
    const clock = this.#leading?.clock ?? this.#begin();
    this.#leading = { clock, ballot };
    this.#isInformed = true;
  }

  /** Call when this node loses leadership. Its estimate of cluster time continues from its own leader clock. */
  stopLeading(): void {
    if (this.#leading === undefined) return;
    this.hear(this.toldMs(this.#leading.ballot), this.#leading.ballot);
    this.#leading = undefined;
  }

  /** The stamp for a batch proposed now, or undefined if this node may not propose. */
  stamp(): Stamp | undefined {
    if (this.#leading === undefined) return undefined;
    const wallMs = this.#clock.wallMs();
    const stampMs = this.#leading.clock.stamp(this.#clock.nowMs(), wallMs);
    return { stampMs, wallMs, stampBallot: this.#leading.ballot };
  }

  /**
   * Starts from the last received time. In an idle cluster the last timestamp may be old, and starting there would
   * delay lease expiry. A time received from the leader that issued the timestamp is never ahead of its clock.
   */
  #begin(): LeaderClock {
    const nowMs = this.#clock.nowMs();
    const timeMs = this.#state.machine.timeMs === 0 ? 0 : this.#heard.successionMs(nowMs);
    return new LeaderClock(timeMs, nowMs, this.#clock.wallMs());
  }
}
