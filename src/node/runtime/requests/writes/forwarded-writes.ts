// A follower answers the writes that it has forwarded from its own results, which saves them a round trip. The leader lists
// those writes in the Accept, and shares its vote for the slot. See PROTOCOL.md, "Learning at a follower".
//
// Request identities would not do instead of that list. A slot may hold an earlier attempt of the same write, or another
// principal's write with the same identity, and their results are not this request's.

import { equalBytes } from "../../../../core/base/bytes.ts";
import type { Slot } from "../../../../core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../../core/base/limits.ts";
import { admissionOf, type Command } from "../../../../core/kv/command.ts";
import type { CommandOutcome } from "../../../../core/kv/outcome.ts";
import type { ChosenEntry } from "../../../../core/paxos/effects.ts";
import type { Value } from "../../../../core/paxos/value.ts";
import type { ForwardedWrite } from "../../../../core/wire/members/received.ts";
import type { GroupContext } from "../../group-context.ts";
import { grantsIsolatedLease } from "./own-leases.ts";
import type { ProposedBatch } from "./proposals.ts";

type Batched = Pick<ProposedBatch, "batch" | "origins">;
type Report = (outcomes: readonly CommandOutcome[]) => void;

/** Decides at the leader which writes of a batch their followers may answer. */
export class ForwardedWrites {
  readonly #context: GroupContext;
  /** The last slot that this leader must apply before a follower may see it. */
  #barrier = 0;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Undefined if there are none, or if this node must not share its vote for the batch. */
  in(proposed: Batched): readonly ForwardedWrite[] | undefined {
    const { consensus, state, groupRoster, peers } = this.#context;
    if (!consensus.mayShareVotes || state.applied <= this.#barrier) return undefined;
    const forwarded: ForwardedWrite[] = [];
    for (const { id: member, role } of groupRoster.members) {
      // Request ids start over with each process, so only a request from the current link can be matched.
      const link = role === "voter" ? peers.linkTo(member) : undefined;
      if (link === undefined) continue;
      proposed.origins.forEach((origin, index) => {
        if (origin?.link === link) forwarded.push({ member, id: origin.id, index });
      });
    }
    return forwarded.length > 0 && !this.#isBarrier(proposed) ? forwarded : undefined;
  }

  onProposed(slot: Slot, proposed: ProposedBatch): void {
    if (proposed.forwarded === undefined && this.#isBarrier(proposed)) this.#barrier = slot;
  }

  /** The leader checks requests against its own state: permissions, settings, backups' holds and the owners of some leases. */
  #isBarrier({ batch }: Batched): boolean {
    const { machine } = this.#context.state;
    const changesChecks = ({ operation }: Command): boolean =>
      admissionOf(operation) === "exempt" || grantsIsolatedLease(operation, machine);
    return batch.commands.some(changesChecks);
  }
}

/** The slots whose results a follower needs for its own clients. */
export class AwaitedSlots {
  readonly #bySlot = new Map<Slot, { readonly value: Value; readonly report: Report }>();

  /** Reports the slot's results if it is applied with this value. A lagging follower leaves the answers to the leader. */
  add({ slot, value }: ChosenEntry, applied: Slot, report: Report): void {
    if (slot >= applied && slot < applied + IN_FLIGHT_SLOTS_MAX) this.#bySlot.set(slot, { value, report });
  }

  onApplied(slot: Slot, { bytes }: Value, outcomes: readonly CommandOutcome[]): void {
    const awaited = this.#bySlot.get(slot);
    if (awaited === undefined) return;
    this.#bySlot.delete(slot);
    if (awaited.value.bytes === bytes || equalBytes(awaited.value.bytes, bytes)) awaited.report(outcomes);
  }

  /** Call when a snapshot has replaced the state, which skips slots. */
  clear(): void {
    this.#bySlot.clear();
  }
}
