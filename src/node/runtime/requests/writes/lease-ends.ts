// The state machine ends all leases that are due in one revision. etcd gives each lease a revision of its own, and its
// clients depend on that: `etcdctl make-mirror` copies a revision as one transaction, which may have 128 operations.
//
// So when several leases are due together, the leader of a cluster with doors revokes them first, with one command each.
// That batch is stamped just before the first of them ends, because the machine would otherwise be faster. It is proposed
// only while no other batch is in flight. So no renewal can come between the state that the leader sees and the revocations,
// whichever leader finally has the batch chosen.

import { BATCH_COMMANDS_MAX, SLOT_KEYS_MAX } from "../../../../core/base/limits.ts";
import type { GroupContext } from "../../group-context.ts";
import { hasDoors } from "./retention.ts";

/** Other writes wait this long at most, since renewals are among them. The remaining leases then share revisions. */
const WAIT_MS_MAX = 1000;

/** Leases to revoke, and the stamp that their batch must have. */
interface Revocations {
  readonly leaseIds: readonly number[];
  readonly stampMs: number;
}

/** Decides which leases a leader revokes before it lets cluster time pass their end. */
export class LeaseEnds {
  readonly #context: GroupContext;
  /** The proposed batches deal with all leases that end by this cluster time. */
  #coveredMs = 0;
  #waitingSinceMs: number | undefined;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** What has to happen before a batch may get this stamp. Undefined means that the caller proposes that batch now. */
  before(stampMs: number): Revocations | "wait" | undefined {
    const { proposals, state } = this.#context;
    const { expiries, timeMs } = state.machine;
    // In a state from etcd, the ends of leases count from the first batch. Until that is applied, none of them is due.
    if (timeMs === 0) return undefined;
    if (!proposals.isInFlight) this.#coveredMs = timeMs;
    const firstMs = expiries.first?.atMs ?? Number.POSITIVE_INFINITY;
    const hasTime = stampMs - (this.#waitingSinceMs ?? stampMs) < WAIT_MS_MAX;
    // While the machine works off a backlog, a walk through that would slow every batch down.
    const isWorthLooking = timeMs < firstMs && firstMs <= stampMs && hasTime && hasDoors(this.#context);
    const { leaseIds, isAll } = isWorthLooking ? this.#due(stampMs) : { leaseIds: [], isAll: true };
    if (isAll && leaseIds.length < 2) {
      this.#coveredMs = stampMs;
      this.#waitingSinceMs = undefined;
      return undefined;
    }
    this.#waitingSinceMs = proposals.queued > 0 ? (this.#waitingSinceMs ?? stampMs) : undefined;
    if (proposals.isInFlight) return "wait";
    if (isAll) this.#coveredMs = stampMs;
    return { leaseIds, stampMs: Math.ceil(firstMs) - 1 };
  }

  /** The due leases with keys, as many as fit into one batch. */
  #due(stampMs: number): { leaseIds: readonly number[]; isAll: boolean } {
    const { expiries } = this.#context.state.machine;
    const ids = new Set<number>();
    let keys = 0;
    for (const id of expiries.leasesDue(this.#coveredMs, stampMs)) {
      const held = expiries.keysHeld(id);
      if (held === 0 || ids.has(id)) continue;
      keys += held;
      const isFull = ids.size === BATCH_COMMANDS_MAX || (ids.size > 0 && keys > SLOT_KEYS_MAX);
      if (isFull) return { leaseIds: [...ids], isAll: false };
      ids.add(id);
    }
    return { leaseIds: [...ids], isAll: true };
  }
}
