import type { PeerDisks } from "../members/peer-disks.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";
import type { Compaction } from "./compaction.ts";
import { discardable, needsOf, warnOfOverride } from "./retention.ts";

/** Lets the node measure what one compaction has freed before it proposes the next. */
const PAUSE_MS = 1_000;
const PAUSE_AT_LIMIT_MS = 100;

interface Context
  extends Pick<
    GroupBase,
    "alarms" | "clock" | "group" | "homeState" | "log" | "options" | "roster" | "state" | "time"
  > {
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf">;
  readonly space: Space;
}

/**
 * Discards a group's expendable history when disk space is low. History is expendable if an etcd client has compacted
 * it, or if it is older than `history.age`. It is retained while space allows, for undo and watches.
 */
export class Reclaimer {
  readonly #context: Context;
  /** Changes up to this revision are known to be deleted from disk. */
  #trimmed = 0;
  #busyMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Whether expendable or compacted history still occupies disk space. */
  get canFree(): boolean {
    return (
      discardable({ kind: "last-resort" }, needsOf(this.#context)) > this.#context.state.machine.compacted ||
      this.isTrimming
    );
  }

  /** Whether compacted history still occupies disk space. */
  get isTrimming(): boolean {
    return !this.isTrimmedTo(this.#context.state.machine.compacted);
  }

  /** The revision up to which the leader should compact now. The older half goes first, unless writes are blocked. */
  compactionDue(): number | undefined {
    const { space, group, state, time, clock } = this.#context;
    if (!space.callsFor("compact", group) || !time.isLeading) return undefined;
    const { compacted } = state.machine;
    const pauseMs = space.callsFor("compact-all", group) ? PAUSE_AT_LIMIT_MS : PAUSE_MS;
    if (clock.nowMs() - this.#busyMs < pauseMs) return undefined;
    this.#busyMs = clock.nowMs();
    const last = this.#lastExpendable();
    if (last <= compacted) return undefined;
    warnOfOverride(this.#context, last, "the disk or its quota is full");
    return space.callsFor("compact-all", group) ? last : Math.ceil((compacted + last) / 2);
  }

  /** Triggers an early flush, since neither the history nor the log shrinks until then. */
  tick(): void {
    const { space, group, state, clock, alarms } = this.#context;
    if (space.callsFor("compact", group) && state.space.isTrimWaiting)
      alarms.raise(
        "no_room",
        "the disk has no room to discard the compacted history: free some space",
        "trim",
      );
    else alarms.clear("no_room", "trim");
    if (!space.callsFor("compact", group)) return;
    const { isTrimming } = this;
    if (isTrimming && !space.callsFor("compact-all", group)) this.#busyMs = clock.nowMs();
    if (isTrimming) state.hurryTo(state.applied);
  }

  /** Whether changes up to this compacted revision are deleted from disk, except those that share a row with later ones. */
  isTrimmedTo(compacted: number): boolean {
    if (this.#context.state.space.isDroppingReplaced) return false;
    if (this.#trimmed >= compacted) return true;
    const [oldest] = this.#context.state.reader.eventRows(0);
    if (oldest !== undefined && oldest.revision <= compacted) return false;
    this.#trimmed = compacted;
    return true;
  }

  /** Changes that a backup needs are discarded only if deleting all other expendable history was not enough. */
  #lastExpendable(): number {
    const { space, group, state } = this.#context;
    const needs = needsOf(this.#context);
    if (!space.callsFor("compact-all", group)) return discardable({ kind: "short-space" }, needs);
    const harmless = discardable({ kind: "no-space" }, needs);
    const isFreeing = harmless > state.machine.compacted || (this.isTrimming && !state.space.isTrimWaiting);
    return isFreeing ? harmless : discardable({ kind: "last-resort" }, needs);
  }
}
