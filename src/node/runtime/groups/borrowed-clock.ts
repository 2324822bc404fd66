import type { Ballot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { ClusterClock, GroupClock, Stamp } from "../cluster-clock.ts";

/**
 * The clock of a non-root group, which follows the root group's time. Sharing one time keeps request deadlines and key expiry
 * consistent when a shard moves.
 */
export class BorrowedClock implements GroupClock {
  /** Root group heartbeats already carry the time, so this group's omit it. */
  readonly toldMs = (): number => 0;
  readonly #home: ClusterClock;
  readonly #clock: Clock;
  #ballot: Ballot | undefined;

  constructor(home: ClusterClock, clock: Clock) {
    this.#home = home;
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

  get canStamp(): boolean {
    return this.isLeading && this.#home.isCurrent;
  }

  hear(): void {}

  onApplied(): void {}

  lead(ballot: Ballot): void {
    this.#ballot = ballot;
  }

  stopLeading(): void {
    this.#ballot = undefined;
  }

  stamp(): Stamp | undefined {
    if (this.#ballot === undefined) return undefined;
    return { stampMs: this.timeMs, wallMs: this.#clock.wallMs(), stampBallot: this.#ballot };
  }
}
