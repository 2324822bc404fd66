import type { Ballot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { ClusterClock, GroupClock, Stamp } from "../replica/cluster-clock.ts";
import type { Queries } from "./queries.ts";
import type { RootTimeBound } from "./root-time-bound.ts";

/** The root group's clock at this node, and its reads. */
export interface RootTime {
  readonly time: ClusterClock;
  readonly reads: Pick<Queries, "ageMs">;
  readonly bound: Pick<RootTimeBound, "lagMs">;
  /** When this node last followed that clock as well as any node could. Kept for all groups, because quiescent ones have no ticks. */
  readonly followed: { readonly atMs: number };
}

/**
 * The clock of a non-root group, which follows the root group's time. Sharing one time keeps request deadlines and key expiry
 * consistent when a shard moves.
 *
 * The root group's time is set back when its leader changes, and a node that has missed the change is ahead. If it stamped a batch,
 * the keys that its predecessor wrote would expire early. So a new leader first confirms its copy of the root group with a read,
 * and stamps only with the clock of the root group's last batch.
 */
export class BorrowedClock implements GroupClock {
  /** Root group heartbeats already carry the time, so this group's omit it. */
  readonly toldMs = (): number => 0;
  readonly #home: ClusterClock;
  readonly #clock: Clock;
  readonly #rootReads: Pick<Queries, "ageMs">;
  readonly #bound: RootTime["bound"];
  readonly #followed: RootTime["followed"];
  #ballot: Ballot | undefined;
  #unconfirmedSinceMs: number | undefined;

  constructor({ time, reads, bound, followed }: RootTime, clock: Clock) {
    this.#bound = bound;
    this.#followed = followed;
    this.#home = time;
    this.#rootReads = reads;
    this.#clock = clock;
  }

  get timeMs(): number {
    return this.#home.timeMs;
  }

  get offeredMs(): number {
    return this.#home.offeredMs;
  }

  get isLeading(): boolean {
    return this.#ballot !== undefined;
  }

  /** Whether this node can serve as the leader. One that cannot gives way after a while. */
  get canStamp(): boolean {
    return (
      this.isLeading &&
      this.#home.isCurrent &&
      this.#home.isLogged &&
      this.#bound.lagMs !== undefined &&
      this.unconfirmedSinceMs === undefined
    );
  }

  /** For how long `canStamp` has been false for a reason that another member may not have. */
  get unableMs(): number {
    if (!this.isLeading || this.canStamp) return 0;
    return (
      this.#clock.nowMs() - Math.min(this.#followed.atMs, this.unconfirmedSinceMs ?? Number.POSITIVE_INFINITY)
    );
  }

  /** When this node became the leader, until a read of the root group that began later has succeeded. */
  get unconfirmedSinceMs(): number | undefined {
    const sinceMs = this.#unconfirmedSinceMs;
    if (
      sinceMs !== undefined &&
      (this.#rootReads.ageMs ?? Number.POSITIVE_INFINITY) <= this.#clock.nowMs() - sinceMs
    )
      this.#unconfirmedSinceMs = undefined;
    return this.#unconfirmedSinceMs;
  }

  hear(): void {}

  onApplied(): void {}

  lead(ballot: Ballot): void {
    this.#ballot = ballot;
    this.#unconfirmedSinceMs = this.#clock.nowMs();
  }

  stopLeading(): void {
    this.#ballot = undefined;
    this.#unconfirmedSinceMs = undefined;
  }

  stamp(): Stamp | undefined {
    if (this.#ballot === undefined) return undefined;
    const stamp = { stampMs: this.timeMs, wallMs: this.#clock.wallMs(), stampBallot: this.#ballot };
    const { lagMs } = this.#bound;
    return lagMs ? { ...stamp, lagMs } : stamp;
  }
}
