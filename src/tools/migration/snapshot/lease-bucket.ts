import { present } from "../../../core/base/assert.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { etcdLeaseId, leaseIdsOf } from "../../../core/kv/lease-id.ts";
import type { ExpiryRow, Lease, LeaseRow } from "../../../core/kv/state.ts";
import { encode } from "../../../system/etcd-protocol/codec.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/random-lease-id.ts";
import { type NewRow, newRow } from "../bolt/bolt-writer.ts";
import { bigEndian } from "./buckets.ts";

/** Builds etcd's `lease` bucket from the leases and TTLs in a kvd snapshot. */
export class LeaseBucket {
  readonly #timeMs: number;
  /** Live leases only. */
  readonly #leases = new Map<number, Omit<Lease, "expiresMs">>();
  /** Expiry times of keys that have their own TTL. */
  readonly #expiries = new Map<string, number>();
  readonly #newLeasesBySeconds = new Map<number, number>();

  /** `timeMs` is the cluster time of the snapshot. */
  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  add(row: LeaseRow | ExpiryRow): void {
    if (row.table === "leases") {
      if (row.lease !== undefined && row.lease.expiresMs > this.#timeMs) this.#leases.set(row.id, row.lease);
      else this.#leases.delete(row.id);
    } else if (row.expiry?.kind === "ttl") this.#expiries.set(keyText(row.key), row.expiry.expiresMs);
    else this.#expiries.delete(keyText(row.key));
  }

  /**
   * etcd has no per-key TTLs, so such a key gets a lease for its remaining time. So does a key awaiting deletion after
   * its lease expired, since that lease cannot be renewed. Undefined for all other keys.
   */
  newLeaseOf(key: string, leaseId: number): number | undefined {
    const expiresMs = leaseId === 0 ? this.#expiries.get(key) : this.#timeMs;
    if (expiresMs === undefined || this.#leases.has(leaseId)) return undefined;
    const seconds = Math.max(1, Math.ceil((expiresMs - this.#timeMs) / 1000));
    return this.#newLeasesBySeconds.get(seconds) ?? this.#grant(seconds);
  }

  /** The rows omit the remaining TTL, because by default etcd would use it as the TTL of every renewal. */
  *[Symbol.iterator](): Generator<NewRow> {
    const ids = BigUint64Array.from(this.#leases, ([leaseId, lease]) =>
      etcdLeaseId({ ...lease, leaseId }),
    ).sort();
    for (const ID of new BigInt64Array(ids.buffer)) {
      const { ttlMs } = present(
        this.#leases.get(leaseIdsOf(ID).leaseId),
        "a lease's number follows from its id",
      );
      yield newRow(bigEndian(ID), encode("StoredLease", { ID, TTL: Math.ceil(ttlMs / 1000) }));
    }
  }

  #grant(seconds: number): number {
    const id = randomLeaseId();
    if (this.#leases.has(id)) return this.#grant(seconds);
    this.#leases.set(id, { ttlMs: seconds * 1000 });
    this.#newLeasesBySeconds.set(seconds, id);
    return id;
  }
}
