import { Readable } from "node:stream";
import type { Client } from "../../../src/client/client.ts";
import { AuditTrail } from "../../../src/core/kv/audit/trail.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { etcdLeaseId, leaseIdsOf } from "../../../src/core/kv/lease-id.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { decodeStoredRow } from "../../../src/node/storage/format/stored-row.ts";
import {
  openSnapshotSource,
  type SnapshotSource,
} from "../../../src/node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../../src/system/files/scratch.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import type { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import type { Selection } from "../../../src/tools/backup/restore/history-choice.ts";
import { ReplayedState } from "../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore, restorePointMsOf } from "../../../src/tools/backup/restore/restore-plan.ts";
import { memorySink, QUIET_JOB } from "../../framework/storage/trial-disk.ts";

const HOUR_MS = 3_600_000;

/** What a cluster holds besides its audit trail. TTLs are whole hours, so nothing expires during a trial. */
export interface Model {
  readonly keys: Record<
    string,
    { readonly value: string; readonly revision: number; readonly lease: bigint }
  >;
  readonly keyHours: Record<string, number>;
  /** By etcd's id of the lease. */
  readonly leaseHours: Record<string, number>;
  /** The verifier of each principal. */
  readonly principals: Record<string, string>;
}

export function emptyModel(): Model {
  return { keys: {}, keyHours: {}, leaseHours: {}, principals: {} };
}

/** Makes one random change in the cluster, and the same in the model. */
export function changeBoth(client: Client, model: Model, random: SeededRandom): Promise<void> {
  return random.pick([changeKey, changeKey, changeKey, changeLease, changePrincipal])(client, model, random);
}

export async function changeKey(client: Client, model: Model, random: SeededRandom): Promise<void> {
  const [key, hours, value] = [`k${random.below(4)}`, random.between(1, 9), random.bytes(4).toHex()];
  const kind = random.pick(["delete", "touch", "touch", "permanent", "expiring", "leased"]);
  if (kind === "touch" && model.keys[key]?.lease === 0n) {
    await client.touch(key, hours * HOUR_MS);
    model.keyHours[key] = hours;
    return;
  }
  delete model.keys[key];
  delete model.keyHours[key];
  if (kind === "delete") return void (await client.delete(key));
  const lease = kind === "leased" ? BigInt(random.pick(Object.keys(model.leaseHours)) ?? 0) : 0n;
  const { revision } = await client.put(key, value, {
    ...(kind === "expiring" && { ttlMs: hours * HOUR_MS }),
    ...(lease !== 0n && { leaseId: leaseIdsOf(lease).leaseId }),
  });
  model.keys[key] = { value, revision, lease };
  if (kind === "expiring") model.keyHours[key] = hours;
}

async function changeLease(client: Client, model: Model, random: SeededRandom): Promise<void> {
  const [id, hours] = [random.pick([1n, 2n, 2n ** 62n + 7n]), random.between(1, 9)];
  if (model.leaseHours[`${id}`] === undefined) {
    await client.grantLease({ ...leaseIdsOf(id), ttlMs: hours * HOUR_MS });
    model.leaseHours[`${id}`] = hours;
    return;
  }
  await client.revokeLease(leaseIdsOf(id).leaseId);
  delete model.leaseHours[`${id}`];
  for (const [key, { lease }] of Object.entries(model.keys)) if (lease === id) delete model.keys[key];
}

export async function changePrincipal(
  client: Client,
  { principals }: Model,
  random: SeededRandom,
): Promise<void> {
  const [id, verifier] = [`p${random.below(3)}`, random.bytes(32)];
  const isNew = principals[id] === undefined;
  principals[id] = verifier.toHex();
  if (isNew) await client.createPrincipal(id, { role: "read-only", verifier });
  else if (random.isLucky(0.5)) await client.rotatePrincipal(id, { verifier });
  else await client.revokePrincipal(id).then(() => delete principals[id]);
}

export type Restored = Awaited<ReturnType<typeof restoredFrom>>;

/** Does what `kvadm backup restore` does, and returns the snapshot with its content. */
export async function restoredFrom(directory: BackupDirectory, wanted: Selection, job = QUIET_JOB) {
  const plan = await planRestore(directory, wanted, job);
  const sink = memorySink();
  await withScratch(undefined, async (scratch) => {
    const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });
    await (await state.snapshot(plan)).writeTo(sink).finally(() => state.close());
  });
  const open = () => openSnapshotSource(new SystemCrypto(), Readable.from(sink.pieces));
  return { atMs: restorePointMsOf(plan), open, ...(await contentOf(await open())) };
}

/** What a restored snapshot holds. */
export async function contentOf(source: SnapshotSource) {
  const model = emptyModel();
  const audit: { id: number; body: Uint8Array }[] = [];
  const hours = (expiresMs: number): number =>
    Math.round((expiresMs - source.manifest.machine.timeMs) / HOUR_MS);
  for await (const page of source.rows()) {
    for (const row of page.map((stored) => decodeStoredRow(new SystemCrypto(), stored))) {
      if (row.table === "keys" && row.record) {
        const { value, modRevision: revision } = row.record;
        model.keys[keyText(row.key)] = { value: keyText(value), revision, lease: etcdLeaseId(row.record) };
      }
      if (row.table === "expiries" && row.expiry?.kind === "ttl")
        model.keyHours[keyText(row.key)] = hours(row.expiry.expiresMs);
      if (row.table === "leases" && row.lease)
        model.leaseHours[row.lease.wideLeaseId ?? row.id] = hours(row.lease.expiresMs);
      if (row.table === "principals" && row.principal && row.id !== "#revision")
        model.principals[row.id] = row.principal.verifier.toHex();
      if (row.table === "audit" && row.body) audit.push({ id: row.id, body: row.body });
    }
  }
  return { model, audit: new AuditTrail(audit).newestFirst() };
}
