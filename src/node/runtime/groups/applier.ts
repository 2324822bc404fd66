import { assert } from "../../../core/base/assert.ts";
import { failure } from "../../../core/base/errors.ts";
import { ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import type { ChosenEntry } from "../../../core/paxos/effects.ts";
import type { Compaction } from "../history/compaction.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Replies } from "../replies/replies.ts";
import type { Snapshots } from "../snapshots/snapshots.ts";
import { AwaitedSlots } from "../writes/awaited-slots.ts";
import type { Proposals, SettledBatch } from "../writes/proposals.ts";
import type { Writes } from "../writes/writes.ts";
import type { Queries } from "./queries.ts";

/**
 * The time budget for one `run` call; a single slot that exceeds it is paused. A node cannot send or answer heartbeats while
 * applying, so a longer run could trigger an election.
 */
const RUN_MS = 20;

const LOST_SLOT: CommandOutcome = {
  kind: "failure",
  failure: failure("lost_leadership", "not_applied", "another leader's value was chosen for this slot"),
};

interface Context extends Pick<GroupBase, "bounds" | "clock" | "consensus" | "onNews" | "state" | "time"> {
  readonly auditNotes: AuditNotes;
  readonly compaction: Compaction;
  readonly proposals: Proposals;
  readonly replies: Replies;
}

/** The last stage of a write: applies the chosen slots of one group, and answers the clients that wait for them. */
export class Applier {
  readonly awaited = new AwaitedSlots();
  readonly #context: Context;
  readonly #queries: Queries;
  readonly #snapshots: Snapshots;
  readonly #writes: Pick<Writes, "wake">;
  /** Set by a long run and cleared by the next tick. Otherwise several datagrams could each start a run before the next heartbeat. */
  isPaused = false;
  #pauseAtMs = 0;
  #principalChanges = 0;
  readonly #mustPause = (): boolean => this.#context.clock.nowMs() >= this.#pauseAtMs;

  constructor(context: Context, queries: Queries, snapshots: Snapshots, writes: Pick<Writes, "wake">) {
    this.#writes = writes;
    this.#context = context;
    this.#queries = queries;
    this.#snapshots = snapshots;
  }

  /** Queues newly chosen slots. Unless a client is waiting, they are applied at the end of the iteration. */
  add(chosen: readonly ChosenEntry[]): void {
    const { state, proposals } = this.#context;
    state.add(chosen);
    if (!proposals.isEmpty) this.run();
  }

  /** Applies chosen slots in order. `groups` share the iteration. Returns true if more work is ready. */
  run(groups = 1): boolean {
    const { state, time, proposals, compaction, consensus, clock, bounds } = this.#context;
    if (this.isPaused) return false;
    const startMs = clock.nowMs();
    let nowMs = startMs;
    const isResuming = state.isMidSlot;
    for (let count = 0; !bounds.slotsPerIteration.isReachedBy(count * groups); count++) {
      const value = state.next();
      if (value === undefined) return false;
      const slot = state.applied;
      assert(slot < consensus.view.chosen, "I14: only a chosen slot is applied");
      this.#pauseAtMs = nowMs + RUN_MS;
      const outcomes = state.apply(value, proposals.find(slot, value)?.batch, this.#mustPause);
      if (outcomes === undefined) {
        this.isPaused = true;
        break;
      }
      const settled = proposals.settle(slot, value);
      this.#noteState();
      this.#queries.onApplied();
      this.#writes.wake();
      if (state.machine.notes.length > 0) this.#context.auditNotes.addApplied(state.machine, state.applied);
      this.#snapshots.onApplied(value.bytes.length);
      compaction.note(state.machine);
      if (value.kind === "batch" && settled?.kind !== "mine") time.onApplied();
      if (settled !== undefined) this.#answer(settled, outcomes);
      this.awaited.onApplied(slot, value, outcomes);
      nowMs = clock.nowMs();
      const tookMs = nowMs - startMs;
      // Reads that waited for a paused slot run before the next slot.
      this.isPaused = tookMs >= RUN_MS || isResuming;
      if (this.isPaused || tookMs >= RUN_MS / groups) break;
    }
    return !this.isPaused && state.isBehind;
  }

  /** Call when a state from a snapshot is in place. The log holds the slots from its watermark to `chosen`. */
  onInstalled(chosen: Slot): void {
    const { state, time } = this.#context;
    state.endReplacement(chosen);
    this.awaited.clear();
    this.#noteState();
    this.#snapshots.installed();
    time.onApplied();
    this.#queries.onInstalled();
  }

  #answer({ kind, proposed: { origins } }: SettledBatch, outcomes: readonly CommandOutcome[]): void {
    assert(kind === "lost" || origins.length === outcomes.length, "one outcome per command of the slot");
    for (let index = 0; index < origins.length; index++) {
      const origin = origins[index];
      const outcome = kind === "lost" ? LOST_SLOT : outcomes[index];
      if (origin === undefined || outcome === undefined) continue;
      origin.onApplied?.(outcome);
      this.#context.replies.answer(origin, outcome);
    }
  }

  /** Updates the slot and the revision that replies carry, and reports a change of the principals. */
  #noteState(): void {
    const { replies, state } = this.#context;
    const { ownedShards, revision, principals } = state.machine;
    if (principals.changes !== this.#principalChanges) this.#context.onNews?.();
    this.#principalChanges = principals.changes;
    if (ownedShards.group === ROOT_GROUP) replies.head.applied = state.applied;
    replies.head.revision = revision;
  }
}
