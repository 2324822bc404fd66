import type { Operation } from "../../../core/kv/command.ts";
import type { Compaction } from "../history/compaction.ts";
import { hasEtcdApi } from "../history/retention.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Proposals } from "./proposals.ts";

/** Clients find a new leader within this time, so leases with a longer remaining TTL need no extension. */
const ENDANGERED_MS = 60_000;
/** The queue limit for internal renewals, which leaves capacity for client writes. */
const QUEUED_MAX = 256;

interface Context
  extends Pick<GroupBase, "group" | "homeState" | "log" | "options" | "roster" | "state" | "time"> {
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "etcdUrlOf">;
  readonly proposals: Proposals;
}

/** Leader maintenance for etcd clients. Runs only if a member has an etcd listener. */
export class EtcdUpkeep {
  readonly #context: Context;
  /** The leases awaiting renewal, with the earliest expiry last. */
  #endangered: number[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** As in etcd, a new leader restarts the TTL of leases, because their holders could not renew them without a leader. */
  onLeading(): void {
    if (!hasEtcdApi(this.#context)) return;
    const { timeMs } = this.#context.time;
    this.#endangered = this.#context.state.machine.expiries
      .dueBy(timeMs + ENDANGERED_MS)
      .flatMap((due) => (due.kind === "lease" && due.atMs > timeMs ? [due.id] : []))
      .toArray()
      .reverse();
  }

  /** The next operation that the leader should queue now, if any. */
  next(): Operation | undefined {
    const { proposals, state } = this.#context;
    if (proposals.isFull || proposals.queued >= QUEUED_MAX) return undefined;
    const leaseId = this.#endangered.pop();
    if (leaseId !== undefined) return { kind: "lease-keep-alive", leaseId };
    // etcd clients watch from a response's revision, so add an empty revision if all history is compacted.
    const { revision, compacted } = state.machine;
    const isDue = compacted > 0 && compacted === revision && proposals.isEmpty;
    return isDue && hasEtcdApi(this.#context)
      ? { kind: "advance-revision", to: 0, pastCompacted: true }
      : undefined;
  }
}
