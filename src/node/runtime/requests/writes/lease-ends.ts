// This file serves only until `kvadm upgrade finish`. From then on the state machine gives each expired lease a revision of
// its own, as etcd clients expect (the rule `revision-per-lease`). Without that rule, it ends all due leases in one revision.
//
// So when several leases are due together, the leader of a cluster with etcd listeners revokes them first, with one command
// each. That batch is stamped just before the first of them ends, because the machine would otherwise be faster.
//
// A revocation is unconditional, so the leader proposes it only when it has applied every earlier slot. No renewal can then
// come between the state that it sees and the revocations, whichever leader finally has the batch chosen. Counting only its
// own batches would not do: a leader that prepares again may find renewals that another leader has proposed meanwhile.

import { hasRule } from "../../../../core/base/cluster-version.ts";
import { BATCH_COMMANDS_MAX, SLOT_KEYS_MAX } from "../../../../core/base/limits.ts";
import { type DueLeases, isDue } from "../../../../core/kv/expiries.ts";
import type { GroupContext } from "../../group-context.ts";
import { hasEtcdApi } from "./retention.ts";

/** Other writes wait this long at most. The remaining leases then share revisions. */
const WAIT_MS_MAX = 1000;

/** Leases to revoke, and the stamp that their batch must have. */
export interface Revocations {
  readonly leaseIds: readonly number[];
  readonly stampMs: number;
}

/** Selects the leases that a leader revokes before advancing cluster time past their expiry. */
export class LeaseEnds {
  readonly #context: GroupContext;
  /** The proposed batches cover all leases that expire by this cluster time. */
  #coveredMs = 0;
  #waitingSinceMs: number | undefined;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** The action required before a batch may use this stamp. If undefined, the caller proposes the batch now. */
  before(stampMs: number): Revocations | "wait" | undefined {
    const { proposals, state, consensus } = this.#context;
    if (hasRule(state.machine.clusterVersion, "revision-per-lease")) return undefined;
    const { chosen, inFlight } = consensus.view;
    const isAllApplied = inFlight === 0 && state.applied === chosen;
    if (isAllApplied) this.#coveredMs = state.machine.timeMs;
    const due = state.machine.leasesEndedBy(stampMs);
    if (due === undefined || !hasEtcdApi(this.#context)) return this.#leaveToMachine(stampMs);
    const { leaseIds, isAll } = this.#firstBatchOf(due);
    if ((isAll && leaseIds.length < 2) || !this.#canWritesWait(stampMs)) return this.#leaveToMachine(stampMs);
    this.#waitingSinceMs = proposals.queued > 0 ? (this.#waitingSinceMs ?? stampMs) : undefined;
    if (!isAllApplied) return "wait";
    if (isAll) this.#coveredMs = stampMs;
    return { leaseIds, stampMs: due.aliveAtMs };
  }

  #leaveToMachine(stampMs: number): undefined {
    this.#coveredMs = stampMs;
    this.#waitingSinceMs = undefined;
  }

  /** A renewal that arrived in time must not be delayed until its lease or key has expired. */
  #canWritesWait(stampMs: number): boolean {
    const { proposals, state } = this.#context;
    const { expiries } = state.machine;
    const untilMs = (this.#waitingSinceMs ?? stampMs) + WAIT_MS_MAX;
    const endsMeanwhile = (id: number): boolean =>
      expiries.aliveLease(id, stampMs) !== undefined && expiries.aliveLease(id, untilMs) === undefined;
    return (
      stampMs < untilMs &&
      !proposals.hasQueued(
        (queued) =>
          queued.kind === "touch" || (queued.kind === "lease-keep-alive" && endsMeanwhile(queued.leaseId)),
      )
    );
  }

  /** The leases that have keys and that no proposed batch ends, as many as fit into one batch. */
  #firstBatchOf({ leases }: DueLeases): { leaseIds: readonly number[]; isAll: boolean } {
    const { expiries } = this.#context.state.machine;
    const ids = new Set<number>();
    let keys = 0;
    for (const lease of leases) {
      const { id } = lease;
      const held = expiries.keysHeld(id);
      if (held === 0 || ids.has(id) || isDue(lease, this.#coveredMs)) continue;
      keys += held;
      const isFull = ids.size === BATCH_COMMANDS_MAX || (ids.size > 0 && keys > SLOT_KEYS_MAX);
      if (isFull) return { leaseIds: [...ids], isAll: false };
      ids.add(id);
    }
    return { leaseIds: [...ids], isAll: true };
  }
}
