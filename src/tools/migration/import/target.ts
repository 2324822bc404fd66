import type { TxnDo } from "../../../client/arguments/txn.ts";
import type { Client } from "../../../client/client.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { TTL_MS_MAX, TXN_BYTES_MAX, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { randomLeaseId } from "../../../system/etcd-protocol/random-lease-id.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { IMPORT_MARKER } from "../../monitor/cluster-probe.ts";

export const MARKER = Buffer.from(IMPORT_MARKER);
const MARKER_VALUE = "This copy of etcd is not complete. Repeat kvadm import-etcd.";
const BATCH_KEYS = 500;
/** A batch is written once it has this many bytes, so one more value always fits its transaction. */
const BATCH_BYTES = (TXN_BYTES_MAX - VALUE_BYTES_MAX) / 2;

type TimeLeft = (etcdLease: bigint) => Promise<number | undefined>;

/** The destination cluster. */
export class ImportTarget {
  readonly #client: Client;
  readonly #timeLeftMs: TimeLeft;
  /** Maps etcd lease IDs to kvd lease IDs, or to undefined if expired. */
  readonly #leases = new Map<bigint, number | undefined>();
  /** The revision of the marker; 0 without one. */
  #marked: number;
  #batch: KeyValue[] = [];
  #batchBytes = 0;

  private constructor(client: Client, timeLeftMs: TimeLeft, marked: number) {
    this.#client = client;
    this.#timeLeftMs = timeLeftMs;
    this.#marked = marked;
  }

  /** Read-only. Rejects a cluster that has any keys other than those of an incomplete import. */
  static async open(client: Client, timeLeftMs: TimeLeft): Promise<ImportTarget> {
    if ((await client.shards.view()).map.prefixes.length > 0)
      throw refusal("sharded", "this cluster has sharded prefixes, which etcd clients cannot use");
    const target = new ImportTarget(client, timeLeftMs, (await client.get(MARKER)).record?.modRevision ?? 0);
    for await (const { key, record } of client.scan({ keysOnly: true })) target.#demandOwn(key, record);
    return target;
  }

  /** Deletes an earlier copy, and raises the revision above etcd's. */
  async begin(etcdRevision: number): Promise<void> {
    // Only an admin may do this, so others are refused before they change anything.
    await this.#client.advanceRevision(etcdRevision + 1);
    const marked = this.#marked;
    await this.#write([]);
    // Each page is read anew, because these deletes can push the first page's revision out of the history.
    for (let more = true; more;) {
      const { items, ...page } = await this.#client.range({ keysOnly: true, limit: BATCH_KEYS });
      more = page.more;
      const earlier = items.filter(({ key }) => !equalBytes(key, MARKER));
      for (const { key, record } of earlier) this.#demandOwn(key, record, marked);
      await this.#write(earlier.map(({ key }) => ({ delete: key })));
      const leases = new Set(earlier.map(({ record }) => record.leaseId).filter((id) => id !== 0));
      await Promise.all([...leases].map((id) => this.#client.revokeLease(id).catch(unlessExpired)));
    }
  }

  async add(item: KeyValue): Promise<void> {
    this.#batch.push(item);
    this.#batchBytes += item.key.length + item.value.length;
    if (this.#batch.length === BATCH_KEYS || this.#batchBytes >= BATCH_BYTES) await this.flush();
  }

  /** Writes the added keys, except those whose lease has ended. */
  async flush(): Promise<void> {
    const batch = this.#batch;
    [this.#batch, this.#batchBytes] = [[], 0];
    const leases = [...new Set(batch.map(({ lease }) => lease))].filter((lease) => lease !== 0n);
    await Promise.all(leases.filter((lease) => !this.#leases.has(lease)).map((lease) => this.#grant(lease)));
    for (;;) {
      try {
        return await this.#write(batch.flatMap((item) => this.#stepsOf(item)));
      } catch (error) {
        unlessExpired(error);
        await Promise.all(leases.map((lease) => this.hasEnded(lease)));
      }
    }
  }

  /** Maps an etcd lease ID to a kvd lease ID. 0 maps to 0. */
  leaseOf(etcdLease: bigint): number | undefined {
    return etcdLease === 0n ? 0 : this.#leases.get(etcdLease);
  }

  async hasEnded(etcdLease: bigint): Promise<boolean> {
    const id = this.leaseOf(etcdLease);
    if (id === undefined) return true;
    if (id === 0 || (await this.#client.lease(id)).lease !== undefined) return false;
    this.#leases.set(etcdLease, undefined);
    return true;
  }

  /** Revokes the copy of an etcd lease, deleting its keys. */
  async revoke(etcdLease: bigint): Promise<void> {
    const id = this.#leases.get(etcdLease);
    if (id !== undefined) await this.#client.revokeLease(id).catch(unlessExpired);
  }

  /** Marks all revisions up to etcd's revision plus one as compacted. Returns the store's revision. */
  async hideEarlierRevisions(etcdRevision: number): Promise<number> {
    const { revision } = await this.#client.advanceRevision(etcdRevision + 2);
    // After another import has finished, this revision would include the writes of clients.
    await this.#commit([]);
    await this.#client.raiseFloor(revision);
    return revision;
  }

  /** Removes the marker, so that no later import touches these keys. Returns the store's revision. */
  finish(): Promise<number> {
    return this.#commit([{ delete: MARKER }]);
  }

  #demandOwn(
    key: Uint8Array,
    { modRevision }: { readonly modRevision: number },
    marked = this.#marked,
  ): void {
    if (modRevision <= marked) return;
    const reason = marked === 0 ? "already has keys" : "has changed since the last import";
    throw refusal("not_empty", `this cluster ${reason}, such as '${showKey(key)}'`);
  }

  async #grant(etcdLease: bigint): Promise<void> {
    const timeLeftMs = await this.#timeLeftMs(etcdLease);
    const leaseId = randomLeaseId();
    if (timeLeftMs !== undefined)
      await this.#client.grantLease({ leaseId, ttlMs: Math.min(timeLeftMs, TTL_MS_MAX) });
    this.#leases.set(etcdLease, timeLeftMs === undefined ? undefined : leaseId);
  }

  #stepsOf({ key, value, lease }: KeyValue): TxnDo[] {
    const leaseId = this.leaseOf(lease);
    if (leaseId === undefined) return [];
    return [{ put: key, value, ...(leaseId !== 0 && { leaseId }) }];
  }

  async #write(steps: readonly TxnDo[]): Promise<void> {
    this.#marked = await this.#commit([...steps, { put: MARKER, value: MARKER_VALUE }]);
  }

  async #commit(steps: readonly TxnDo[]): Promise<number> {
    // A finished import removes the marker too, so its absence does not show that the cluster is still empty.
    const guard =
      this.#marked === 0 ? { range: { prefix: "" }, exists: false } : { key: MARKER, revision: this.#marked };
    const { succeeded, revision } = await this.#client.txn({ if: [guard], do: steps });
    if (succeeded) return revision;
    const message =
      "another kvadm import-etcd has taken over this cluster, or a client has written to it; wait for that import, or stop the client";
    throw new ProgramError(message, { reason: "negative", code: "conflict" });
  }
}

function refusal(code: string, reason: string): ProgramError {
  return new ProgramError(`${reason}; import into a new cluster`, { reason: "refused", code });
}

function unlessExpired(error: unknown): void {
  if (!hasCode(error, "lease_not_found")) throw error;
}
