// A plan is applied only to the state that it was made for. In its transaction, a compare of the whole prefix fails if a key was
// created or changed. A deleted key leaves nothing to compare in a range, so each key also gets its own compare, as far as
// they fit. No compare sees the other deletes, or a key that gains or loses a TTL. So the prefix is read again just before the
// transaction, and a delete in between is reported.
import { type TxnCompare, type TxnRequest, txnOperation } from "../../client/arguments/txn.ts";
import type { Client } from "../../client/client.ts";
import type { Revisions } from "../../client/options.ts";
import { formatRevisions } from "../../client/past/revisions.ts";
import type { RestoreStep } from "../../client/replies.ts";
import { watchedInterval } from "../../client/watches/watches.ts";
import { equalBytes, keyAfter, prefixEnd } from "../../core/base/bytes.ts";
import {
  ITEM_BYTES,
  RANGE_READ_BYTES_MAX,
  SLOT_KEYS_MAX,
  TXN_BYTES_MAX,
  TXN_OPERATIONS_MAX,
} from "../../core/base/limits.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { txnBytes } from "../../core/kv/operations/txn/invalid-txn-reason.ts";
import { locate } from "../../core/kv/shards/location.ts";
import { showKey } from "../../system/text/key-text.ts";
import { conflict, type Plan, planOf } from "./plan.ts";

/** A new lock key fails the compare of the prefix, but is no reason to give up. */
const ATTEMPTS_MAX = 20;
/** The compare of the prefix leaves out this many expiring keys, so that their renewals do not fail it. */
const SKIPPED_KEYS_MAX = 100;
/** The node adds the principal's name to a transaction. */
const OWNER_BYTES = 1024;

const CHANGED = "the prefix has changed since the plan; run the command again to see a new one";

export interface Applied {
  readonly before: Revisions;
  /** The state after the changes. Undefined if other clients' changes may lie between the two. */
  readonly after: Revisions | undefined;
  readonly written: string | undefined;
  /** Finds the keys that another client changed meanwhile, and that therefore differ from the source. */
  overtaken(): Promise<readonly Uint8Array[]>;
}

/** Why the plan cannot be one transaction; undefined if it can. */
export async function misfitOf(client: Client, plan: Plan): Promise<string | undefined> {
  const { changes, stored, spared, bytes, source } = plan;
  const { map } = await client.shards.view();
  if (locate(map.prefixes, watchedInterval({ prefix: source.prefix })).kind === "spread")
    return "the prefix is sharded, and only braces, as in users/{42}/, keep all its keys in one group";
  if (stored.size + spared.length > SLOT_KEYS_MAX || bytes > RANGE_READ_BYTES_MAX)
    return `a transaction can compare ${SLOT_KEYS_MAX} keys with ${RANGE_READ_BYTES_MAX} bytes, and the prefix has more`;
  if (changes.length >= TXN_OPERATIONS_MAX)
    return `it has ${changes.length} changes, and the limit is ${TXN_OPERATIONS_MAX - 1}`;
  return bytesLeftBy(bareTransactionOf(plan)) < 0
    ? `its keys and values exceed ${TXN_BYTES_MAX} bytes`
    : undefined;
}

/** Rejects with `condition_failed`, and changes nothing, if the prefix has changed. */
export async function applyWhole(client: Client, reviewed: Plan): Promise<Applied> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const plan = await confirmed(client, reviewed);
    const { request, unguarded } = transactionOf(plan);
    const { succeeded, revision } = await client.txn(request);
    if (succeeded)
      return {
        before: revision - 1,
        after: revision,
        written: `${revision}`,
        overtaken: () => deletedAmong(unguarded, client, plan, revision),
      };
  }
  throw conflict("other clients keep writing keys with a lease or a TTL in the prefix; move them out of it");
}

/** Writes in batches, as a restore does. A key that changes meanwhile is skipped. `onStart` gets the state before the first. */
export async function applyInParts(
  client: Client,
  plan: Plan,
  onStart: (before: Revisions) => void,
  onWritten: () => void,
): Promise<Applied> {
  const { prefix } = plan.source;
  const job = await client.restore({ prefix, from: async function* () {} });
  // The restore has pinned its state before this check, so its undo leads back to the plan's.
  await confirmed(client, plan);
  onStart(job.seen);
  const steps = plan.changes.map(
    (change): RestoreStep => ({
      action: change.after === undefined ? "delete" : "put",
      difference: { ...change, before: change.after, after: change.before },
    }),
  );
  for await (const _ of job.apply(steps)) onWritten();
  const after = await ownEnd(client, plan, job.seen).catch(() => undefined);
  const overtaken = async () => (await planOf(client, plan)).changes.map(({ key }) => key);
  return { before: job.seen, after, written: job.written, overtaken };
}

/** The present state, if only the plan's keys and those of leases have changed since `from`. */
async function ownEnd(
  client: Client,
  { source, changes }: Plan,
  from: Revisions,
): Promise<Revisions | undefined> {
  const own = new Set(changes.map(({ key }) => keyText(key)));
  const diff = await client.diff({ prefix: source.prefix, from, keysOnly: true });
  for await (const { key, before, after } of diff)
    if (!own.has(keyText(key)) && (after ?? before)?.leaseId === 0) return undefined;
  return diff.to;
}

/** Rejects with `condition_failed` if a key without a lease or a TTL differs from what it was at `from`. */
export async function refuseChangesSince(client: Client, prefix: Uint8Array, from: Revisions): Promise<void> {
  for await (const { key, before, timeLeftMs } of await client.diff({ prefix, from, keysOnly: true })) {
    const now = await client.get(key);
    const isPermanent = now.record?.leaseId === 0 && now.timeLeftMs === undefined;
    if (isPermanent || (before?.leaseId === 0 && timeLeftMs === undefined))
      throw conflict(
        `${showKey(key)} has changed since revision ${formatRevisions(from)}; review a new plan`,
      );
  }
}

/** The same plan, made anew. */
async function confirmed(client: Client, reviewed: Plan): Promise<Plan> {
  const plan = await planOf(client, reviewed);
  if (plan.digest !== reviewed.digest) throw conflict(CHANGED);
  return plan;
}

function bareTransactionOf({
  source: { prefix },
  stored,
  spared,
  changes,
  seen,
}: Plan): Required<Omit<TxnRequest, "else">> {
  // A later write has a higher revision than every key of the plan's state.
  const revision = 1 + stored.values().reduce((left, right) => Math.max(left, right), Number(seen));
  const skipped = spared.slice(0, Math.min(SKIPPED_KEYS_MAX, TXN_OPERATIONS_MAX - 1 - changes.length));
  const ends = [...skipped, prefixEnd(prefix)];
  const ranges = [prefix, ...skipped.map(keyAfter)].flatMap((start, at) => {
    const end = ends[at];
    return end && equalBytes(start, end) ? [] : { start, ...(end && { end }) };
  });
  return {
    if: ranges.map((range) => ({ range, revision, is: "<" })),
    do: changes.map(({ key, after }) =>
      after === undefined ? { delete: key } : { put: key, value: after.value },
    ),
  };
}

/** Adds a compare for as many keys as fit: first for the changed ones, since they would be overwritten. */
function transactionOf(plan: Plan): { readonly request: TxnRequest; readonly unguarded: readonly string[] } {
  const bare = bareTransactionOf(plan);
  const names = [...new Set([...plan.changes.map(({ key }) => keyText(key)), ...plan.stored.keys()])];
  const compares: TxnCompare[] = [];
  let bytesLeft = bytesLeftBy(bare);
  for (const name of names.slice(0, Math.max(0, TXN_OPERATIONS_MAX - bare.if.length - bare.do.length))) {
    bytesLeft -= 2 * ITEM_BYTES + name.length;
    if (bytesLeft >= 0) compares.push({ key: textBytes(name), revision: plan.stored.get(name) ?? 0 });
  }
  const unguarded = names.slice(compares.length).filter((name) => plan.stored.has(name));
  return { request: { ...bare, if: [...bare.if, ...compares] }, unguarded };
}

function bytesLeftBy(request: TxnRequest): number {
  return TXN_BYTES_MAX - OWNER_BYTES - txnBytes(txnOperation(request));
}

/** Those of the keys that the source has, and the transaction at `revision` left absent. */
async function deletedAmong(
  names: readonly string[],
  client: Client,
  plan: Plan,
  revision: number,
): Promise<Uint8Array[]> {
  const absent = new Set(names.filter((name) => plan.source.values.has(name)));
  if (absent.size === 0 || revision === Number(plan.seen) + 1) return [];
  for await (const { key } of client.scan({ prefix: plan.source.prefix, revision, keysOnly: true }))
    absent.delete(keyText(key));
  return Array.from(absent, textBytes);
}
