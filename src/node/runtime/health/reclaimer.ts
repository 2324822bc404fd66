import type { GroupContext } from "../group-context.ts";
import { FREED_BYTES_MIN } from "./space.ts";

/** Lets the node measure what one compaction has freed before it proposes the next. */
const PAUSE_MS = 1_000;
const PAUSE_AT_LIMIT_MS = 100;

/**
 * Gives up a group's expendable history when space is short. History is expendable if a client of etcd has compacted it,
 * or if it is older than `history.age`. With enough space it stays, because undo and watches can use it.
 */
export class Reclaimer {
  readonly #context: GroupContext;
  /** The changes up to this revision are known to have left the disk. */
  #trimmed = 0;
  #busyMs = Number.NEGATIVE_INFINITY;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Whether expendable or compacted history still takes space. */
  get canFree(): boolean {
    return this.#lastExpendable() > this.#context.state.machine.compacted || this.isTrimming;
  }

  /** Whether compacted history still takes space. */
  get isTrimming(): boolean {
    return !this.isTrimmedTo(this.#context.state.machine.compacted);
  }

  /** The revision up to which the leader should compact now. It takes the older half first, unless writes are waiting. */
  compactionDue(): number | undefined {
    const { space, state, time, clock } = this.#context;
    if (!space.isShort || !time.isLeading) return undefined;
    const { compacted } = state.machine;
    const last = this.#lastExpendable();
    const pauseMs = space.isAtLimit ? PAUSE_AT_LIMIT_MS : PAUSE_MS;
    if (last <= compacted || clock.nowMs() - this.#busyMs < pauseMs) return undefined;
    this.#busyMs = clock.nowMs();
    return space.isAtLimit ? last : Math.ceil((compacted + last) / 2);
  }

  /** Hurries the next flush, since neither the history nor the log shrinks before it. */
  tick(): void {
    const { space, state, clock, alarms } = this.#context;
    if (space.isShort && state.space.isTrimWaiting)
      alarms.raise(
        "no_room",
        "the disk has no room for discarding the compacted history: make room on it",
        "trim",
      );
    else alarms.clear("no_room", "trim");
    if (!space.isShort) return;
    const { isTrimming } = this;
    if (isTrimming && !space.isAtLimit) this.#busyMs = clock.nowMs();
    const isAwaited = space.isFreeing && state.space.unflushedBytes > FREED_BYTES_MIN;
    if (isTrimming || isAwaited || space.isLogLarge) state.hurryTo(state.applied);
  }

  /** Whether the changes up to this compacted revision have left the disk, but for those that share a row with later ones. */
  isTrimmedTo(compacted: number): boolean {
    if (this.#trimmed >= compacted) return true;
    const [oldest] = this.#context.state.reader.eventRows(0);
    if (oldest !== undefined && oldest.revision <= compacted) return false;
    this.#trimmed = compacted;
    return true;
  }

  #lastExpendable(): number {
    const { space, state, compaction, time, options } = this.#context;
    const { floor, ownedShards } = state.machine;
    // Clients may still watch from the floor, so its changes go last. But they must go: a delete keeps all that it deleted.
    const hidden = space.isAtLimit ? floor : floor - 1;
    const aged = compaction.lastBefore(time.timeMs - options.history.ageMs);
    return Math.min(Math.max(hidden, aged), ownedShards.pinned);
  }
}
