import type { Client } from "../../../client/client.ts";
import { compareBytes, equalBytes } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError, reasonOf } from "../../../core/base/program-error.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { Census } from "../census.ts";
import type { EtcdSource } from "./source.ts";
import { ImportTarget, MARKER } from "./target.ts";

export interface Importing {
  readonly source: EtcdSource;
  readonly client: Client;
  readonly job: Job;
}

/** The contents of etcd at one revision. */
interface Content {
  readonly etcdRevision: number;
  readonly keys: number;
  readonly leasedKeys: number;
  /** The total size of keys and values. */
  readonly bytes: number;
  /** Only leases with attached keys. */
  readonly leases: number;
  /** Describes what is not copied. */
  readonly leftBehind: readonly string[];
}

/** The key count per lease. Lease 0 counts keys without a lease. */
type KeysOfLease = ReadonlyMap<bigint, number>;

export interface Imported extends Content {
  /** Absent after a dry run. */
  readonly copy?: {
    /** kvd's revision. */
    readonly revision: number;
    /** Keys whose lease expired before verification. */
    readonly expired: number;
    /** If set, the marker is kept so that the import can be rerun. */
    readonly hasEtcdChanged: boolean;
  };
}

/** Copies etcd's keys as of its current revision. Writes nothing unless all are within kvd's limits. */
export async function importAll(importing: Importing, isDryRun: boolean): Promise<Imported> {
  const { source, client } = importing;
  const target = await ImportTarget.open(client, (lease) => source.timeLeftMs(lease));
  const { content, keysOfLease } = await poll(importing);
  if (isDryRun) return content;
  try {
    await target.begin(content.etcdRevision);
    for await (const item of read(importing, content, "copied")) await target.add(item);
    await target.flush();
    const expired = await verify(importing, content, target);
    const latest = (await source.state()).revision;
    const ended = await endedLeases(source, { ...content, keysOfLease }, latest);
    const hasEtcdChanged = ended === "changed";
    if (!hasEtcdChanged) for (const lease of ended) await target.revoke(lease);
    const floor = await target.hideEarlierRevisions(latest);
    const revision = hasEtcdChanged ? floor : await target.finish();
    return { ...content, copy: { revision, expired, hasEtcdChanged } };
  } catch (error) {
    throw error instanceof KvdError ? incomplete(error) : error;
  }
}

/** Yields all keys, and shows the progress of one stage. */
async function* read(
  { source, job }: Importing,
  { etcdRevision, keys }: Pick<Content, "etcdRevision" | "keys">,
  stage: string,
): AsyncGenerator<KeyValue> {
  let done = 0;
  for await (const item of source.keys({ revision: etcdRevision })) {
    job.signal.throwIfAborted();
    yield item;
    job.onProgress(++done / keys, `${done} of ${keys} keys ${stage}`);
  }
}

/** Counts etcd's content, and throws if any of it is beyond kvd's limits. */
async function poll(importing: Importing): Promise<{ content: Content; keysOfLease: KeysOfLease }> {
  const { revision: etcdRevision, count: keys } = await importing.source.state();
  const census = new Census();
  for await (const item of read(importing, { etcdRevision, keys }, "checked")) {
    census.addKey(item);
    if (equalBytes(item.key, MARKER)) census.addMisfit(item.key, "this key marks an incomplete import");
  }
  census.demandFit();
  const { leasedKeys, bytes, keysOfLease } = census;
  const leases = keysOfLease.size;
  const content = {
    etcdRevision,
    keys,
    leasedKeys,
    bytes,
    leases,
    leftBehind: await leftBehind(importing.source, leases),
  };
  return { content, keysOfLease: keysOfLease.set(0n, keys - leasedKeys) };
}

async function leftBehind(source: EtcdSource, copiedLeases: number): Promise<readonly string[]> {
  const { leases, users, roles } = await source.inventory();
  const named = (kind: string, names: readonly string[] | undefined) =>
    names === undefined
      ? `any ${kind}`
      : names.length > 0 && `the ${kind} ${names.map((name) => JSON.stringify(name)).join(", ")}`;
  return [
    "the keys' revisions, versions and history",
    copiedLeases > 0 && `the ids of ${copiedLeases} leases`,
    leases === undefined
      ? "any leases without keys"
      : leases.length > copiedLeases && `${leases.length - copiedLeases} leases without keys`,
    named("users", users),
    named("roles", roles),
  ].filter((part) => part !== false);
}

/** Reads both stores again, and compares every key, value and lease. Returns how many keys have expired. */
async function verify(importing: Importing, content: Content, target: ImportTarget): Promise<number> {
  const copies = importing.client.scan();
  const nextCopy = async (): Promise<RangeItem | undefined> => {
    const { done, value } = await copies.next();
    if (done) return undefined;
    return equalBytes(value.key, MARKER) ? nextCopy() : value;
  };
  let expired = 0;
  let copy: RangeItem | undefined;
  for await (const { key, value, lease } of read(importing, content, "verified")) {
    copy ??= await nextCopy();
    if (copy === undefined || compareBytes(copy.key, key) > 0) {
      if (!(await target.hasEnded(lease))) throw differs(key);
      expired++;
      continue;
    }
    // The lease may have expired since its key was read.
    const leaseId = target.leaseOf(lease) ?? copy.record.leaseId;
    if (
      !equalBytes(copy.key, key) ||
      !equalBytes(copy.record.value, value) ||
      copy.record.leaseId !== leaseId
    )
      throw differs(copy.key);
    copy = undefined;
  }
  copy ??= await nextCopy();
  if (copy !== undefined) throw differs(copy.key);
  return expired;
}

function differs(key: Uint8Array): ProgramError {
  const message = `the copy differs from etcd at the key '${showKey(key)}'; stop all other writers to kvd, and repeat the command, which deletes kvd's keys and copies again`;
  return new ProgramError(message, { reason: "negative", code: "differs" });
}

/**
 * The leases that have ended in etcd since the copied revision, or "changed" if anything else has happened to a key.
 * An expired lease does not count as a change, because leases expire without any client.
 */
async function endedLeases(
  source: EtcdSource,
  { etcdRevision, keysOfLease }: { readonly etcdRevision: number; readonly keysOfLease: KeysOfLease },
  latest: number,
): Promise<readonly bigint[] | "changed"> {
  if (latest === etcdRevision) return [];
  const missing = new Map(keysOfLease);
  for await (const { modRevision, lease } of source.keys({ revision: latest, keysOnly: true })) {
    if (modRevision > etcdRevision) return "changed";
    missing.set(lease, (missing.get(lease) ?? 0) - 1);
  }
  const leases = [...missing.keys()].filter((lease) => missing.get(lease) !== 0);
  for (const lease of leases)
    if (lease === 0n || (await source.timeLeftMs(lease)) !== undefined) return "changed";
  return leases;
}

/** The usual advice after an unknown outcome, to retry with the same request id, does not apply here. */
function incomplete(error: KvdError): ProgramError {
  const { code, message } = error.failure;
  return new ProgramError(`the copy is incomplete: ${message}; fix the problem and run the command again`, {
    reason: reasonOf(error.failure),
    code,
    cause: error,
  });
}
