import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { CLUSTER_0_4 } from "../../../core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { KEYLESS_VERIFIER } from "../../../core/base/verifier.ts";
import { KEY_ONLY_SERIAL } from "../../../core/kv/access/principal.ts";
import type { ChangeRecord } from "../../../core/kv/history/change-record.ts";
import { cutEvents } from "../../../core/kv/history/event-rows.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import {
  FRESH_META,
  type MachineMeta,
  type PrincipalRow,
  type ReplacedRow,
  type StateRow,
} from "../../../core/kv/state.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../../node/storage/format/state-operation.ts";
import { CHUNK_BYTES } from "../../../node/storage/snapshot.ts";
import type { InitialState } from "../../../node/storage/state/initial-state.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { sizeProblem } from "../census.ts";
import type { EtcdChange, EtcdKeys } from "./etcd-keys.ts";
import { type EtcdStore, firstAdminConflict } from "./etcd-store.ts";

/**
 * The initial state of a cluster migrated from etcd. It is deterministic, so all members agree. Throws a ProgramError
 * if anything is beyond kvd's limits. `firstAdminId` names the first admin of an encrypted cluster.
 */
export function stateFromEtcd(
  read: EtcdStore,
  membership: Membership,
  crypto: Crypto,
  firstAdminId?: string,
): InitialState {
  read.census.demandFit();
  const store =
    firstAdminId === undefined ? read : { ...read, principals: withFirstAdmin(read, firstAdminId) };
  const counts = { eventRows: 0, tombstones: 0 };
  for (const { table } of historyRows(store.keys)) {
    if (table === "events") counts.eventRows++;
    if (table === "tombstones") counts.tombstones++;
  }
  // As in `restoredState`, the state represents slot 1. Its digest distinguishes members with different files.
  const start = { watermark: slot(2), digest: store.hash.readUInt32BE(), stateHash: 0 };
  return {
    mark: { ...start, membership, machine: metaOf(store), counts },
    rows: () => batches(stateRows(store), crypto),
  };
}

/** The first batch gives the initial admin its key. If etcd has no such user, no certificate issued for etcd may authenticate as it. */
function withFirstAdmin({ auth, principals }: EtcdStore, id: string): readonly PrincipalRow[] {
  const conflict = firstAdminConflict(auth, id);
  if (conflict !== undefined)
    throw new ProgramError(`nothing was copied: ${conflict}`, {
      reason: "refused",
      code: "conflict",
    });
  if (principals.some((row) => row.id === id)) return principals;
  const principal = {
    role: "admin",
    prefix: EMPTY_BYTES,
    verifier: KEYLESS_VERIFIER,
    former: undefined,
    serial: KEY_ONLY_SERIAL,
  } as const;
  return [...principals, { table: "principals", id, principal } as const].sort((one, other) =>
    Buffer.compare(Buffer.from(one.id), Buffer.from(other.id)),
  );
}

function metaOf({ keys, leases, principals, census, floor }: EtcdStore): MachineMeta {
  return {
    ...FRESH_META,
    clusterVersion: CLUSTER_0_4,
    revision: keys.revision,
    compacted: keys.compacted,
    keyCount: census.keys,
    expiryCount: census.leasedKeys,
    leaseCount: leases.size,
    principalCount: principals.length,
    ...(floor > 0 && { floor }),
  };
}

async function* stateRows({
  file,
  keys,
  leases,
  principals,
  census,
}: EtcdStore): AsyncGenerator<StateRow | ReplacedRow> {
  yield* principals;
  for (const [id, lease] of leases) yield { table: "leases", id, lease };
  for await (const item of keys.current("restored")) {
    const { key } = item;
    const hasLease = census.keysOfLease.has(item.lease);
    const record = recordOf(hasLease ? item : { ...item, lease: 0n });
    yield { table: "keys", key, record };
    if (hasLease) yield { table: "expiries", key, expiry: { kind: "lease", leaseId: record.leaseId } };
  }
  yield* historyRows(keys);
  await file.demandUnchanged?.();
}

function* historyRows(keys: EtcdKeys): Generator<StateRow | ReplacedRow> {
  const latest = new Map<string, Pick<EtcdChange, "revision" | "isDelete">>();
  for (const [key, span] of keys.replaced) {
    const item = keys.at(span);
    latest.set(key, { revision: item.modRevision, isDelete: false });
    if (sizeProblem(item) === undefined) yield { table: "replaced", key: item.key, record: recordOf(item) };
  }
  const events: ChangeRecord[] = [];
  for (const [index, change] of keys.history.entries()) {
    const { revision, isDelete, span } = change;
    const item = keys.at(span);
    const previousRevision = latest.get(change.key)?.revision ?? 0;
    events.push({ key: item.key, revision, previousRevision, record: isDelete ? undefined : recordOf(item) });
    latest.set(change.key, change);
    if (keys.history[index + 1]?.revision !== revision) yield* cutEvents(events.splice(0));
  }
  for (const [key, { revision, isDelete }] of latest)
    if (isDelete) yield { table: "tombstones", key: textBytes(key), revision };
}

function recordOf({ value, createRevision, modRevision, version, lease }: KeyValue): KeyRecord {
  return { value, createRevision, modRevision, version, ...leaseIdsOf(lease) };
}

async function* batches(
  rows: AsyncIterable<StateRow | ReplacedRow>,
  crypto: Crypto,
): AsyncGenerator<StoredRow[]> {
  const batch: StoredRow[] = [];
  let bytes = 0;
  for await (const row of rows) {
    const { key, value } = stateOperation(crypto, ROOT_GROUP, row);
    batch.push({ table: row.table, key, value });
    bytes += key.length + (value?.length ?? 0);
    if (bytes < CHUNK_BYTES) continue;
    yield batch.splice(0);
    bytes = 0;
  }
  yield batch;
}
