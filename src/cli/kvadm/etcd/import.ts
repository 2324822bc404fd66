import { compareBytes, equalBytes } from "../../../base/bytes.ts";
import { KvdError } from "../../../base/errors.ts";
import { EXPIRIES_MAX, LEASE_KEYS_MAX } from "../../../base/limits.ts";
import type { Client } from "../../../client/client.ts";
import type { KeyValue } from "../../../etcd/protocol/messages.generated.ts";
import { invalidKeyReason, invalidValueReason } from "../../../kv/arguments/invalid-reasons.ts";
import type { RangeItem } from "../../../wire/reply-messages.ts";
import { EXIT_CODES, exitCodeOf } from "../../shared/program/exit-codes.ts";
import { ProgramError } from "../../shared/program/program-error.ts";
import { showKey } from "../../shared/syntax/key-text.ts";
import { shortened } from "../../shared/terminal/shortened.ts";
import type { Job } from "../recovery/snapshot-job.ts";
import type { EtcdSource } from "./source.ts";
import { ImportTarget, MARKER } from "./target.ts";

const SHOWN_MISFITS = 20;
const SHOWN_KEY_CHARACTERS = 200;

export interface Importing {
  readonly source: EtcdSource;
  readonly client: Client;
  readonly job: Job;
}

/** What etcd holds at one revision. */
interface Content {
  readonly etcdRevision: number;
  readonly keys: number;
  readonly leasedKeys: number;
  /** Of keys and values. */
  readonly bytes: number;
  /** Only those that have keys. */
  readonly leases: number;
}

export interface Imported extends Content {
  /** Absent after a dry run. */
  readonly copy?: {
    /** kvd's revision. */
    readonly revision: number;
    /** Keys whose lease ended before they were verified. */
    readonly expired: number;
    /** If so, the marker stays, and the import can be repeated. */
    readonly hasEtcdChanged: boolean;
  };
}

/** Copies etcd's keys as of its current revision. Changes nothing unless they all fit. */
export async function importAll(importing: Importing, isDryRun: boolean): Promise<Imported> {
  const { source, client } = importing;
  const target = await ImportTarget.open(client, (lease) => source.timeLeftMs(lease));
  const content = await survey(importing);
  if (isDryRun) return content;
  try {
    await target.begin(content.etcdRevision);
    for await (const item of read(importing, content, "copied")) await target.add(item);
    await target.flush();
    const expired = await verify(importing, content, target);
    const latest = (await source.state()).revision;
    const hasEtcdChanged = await hasChanged(source, content, latest);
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
async function survey(importing: Importing): Promise<Content> {
  const { revision: etcdRevision, count: keys } = await importing.source.state();
  const keysOfLease = new Map<bigint, number>();
  const shown: string[] = [];
  let [bytes, leasedKeys, misfits] = [0, 0, 0];
  for await (const item of read(importing, { etcdRevision, keys }, "checked")) {
    bytes += item.key.length + item.value.length;
    if (item.lease !== 0n) {
      keysOfLease.set(item.lease, (keysOfLease.get(item.lease) ?? 0) + 1);
      if (++leasedKeys + keysOfLease.size > EXPIRIES_MAX)
        throw tooLarge([
          `etcd has more than ${EXPIRIES_MAX} leases and keys with a lease, which is kvd's limit`,
        ]);
    }
    const reason = misfitReason(item, keysOfLease.get(item.lease));
    if (reason !== undefined && ++misfits <= SHOWN_MISFITS)
      shown.push(`'${shortened(showKey(item.key), SHOWN_KEY_CHARACTERS)}': ${reason}`);
  }
  if (misfits > shown.length) shown.push(`and ${misfits - shown.length} more keys`);
  if (misfits > 0) throw tooLarge(shown);
  return { etcdRevision, keys, leasedKeys, bytes, leases: keysOfLease.size };
}

function misfitReason({ key, value, lease }: KeyValue, keysOfLease: number | undefined): string | undefined {
  if (equalBytes(key, MARKER)) return "this key marks an incomplete import";
  if (keysOfLease === LEASE_KEYS_MAX + 1)
    return `its lease ${lease.toString(16)} has more than ${LEASE_KEYS_MAX} keys, which is the limit`;
  return (invalidKeyReason(key) ?? invalidValueReason(value))?.message;
}

function tooLarge(lines: readonly string[]): ProgramError {
  const advice = "nothing was copied; delete or shorten these keys in etcd, and repeat the command";
  return new ProgramError([...lines, advice].join("\n"), { exitCode: EXIT_CODES.refused, code: "too_large" });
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
    // A lease may end between the read of its key and now.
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
  const message = `the copy differs from etcd at the key '${showKey(key)}'; stop whatever else writes to kvd, and repeat the command, which deletes kvd's keys and copies again`;
  return new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "differs" });
}

/** The loss of a key with a lease does not count: leases expire without any client, and do so in kvd too. */
async function hasChanged(source: EtcdSource, content: Content, latest: number): Promise<boolean> {
  if (latest === content.etcdRevision) return false;
  let permanentKeys = 0;
  for await (const { modRevision, lease } of source.keys({ revision: latest, keysOnly: true })) {
    if (modRevision > content.etcdRevision) return true;
    if (lease === 0n) permanentKeys++;
  }
  return permanentKeys !== content.keys - content.leasedKeys;
}

/** The usual advice after an unknown outcome, to repeat a request by its id, does not apply here. */
function incomplete(error: KvdError): ProgramError {
  const { code, message } = error.failure;
  return new ProgramError(`the copy is not complete: ${message}; repeat the command once that is mended`, {
    exitCode: exitCodeOf(error.failure),
    code,
    cause: error,
  });
}
