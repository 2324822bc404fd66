// A release may arrive late, after its client has repeated it elsewhere and acquired the lock again with the same lease. It must
// then do nothing. A fencing token or an idempotency key ensures that. A release without either looks like a timely one, so it
// is refused if the history shows that the lease has held the lock before, or has the mark that an earlier such release left.

import type { Answered } from "../../../client/replies.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import { releaseMark } from "../../../core/kv/lock-key.ts";
import { HttpError } from "../http/http-error.ts";
import type { Context } from "../http/route.ts";

/** The mark is deleted at once. It expires only if this process dies first. */
const MARK_TTL_MS = 1_000;
const ADVICE = "add fencing_token with the token that you got for the lock, or send an Idempotency-Key";
const AMBIGUOUS = `this lease has held or released this lock before, so this request could be a late repetition; ${ADVICE}`;
const NO_SPACE = `the store is too full or busy to record this release; ${ADVICE}`;

/** Deletes the entry with this token. Returns undefined if there is none. */
export async function release(
  { client, change }: Context,
  key: Uint8Array,
  token: number,
): Promise<Answered | undefined> {
  const reply = await client.txn({ if: [{ key, createRevision: token }], do: [{ delete: key }] }, change);
  return reply.succeeded ? reply : undefined;
}

/** Deletes the entry that exists now, unless an earlier release could have been meant for another one. */
export async function releaseOnce(
  context: Context,
  name: Uint8Array,
  key: Uint8Array,
): Promise<Answered | undefined> {
  const { client, timing, change } = context;
  const mark = releaseMark(key);
  const { record } = await client.get(key, timing);
  if (record && (await isAmbiguous(context, { name, key, mark }, record.createRevision)))
    throw new HttpError(409, "condition_failed", AMBIGUOUS);
  const marking = { put: mark, value: "", ttlMs: MARK_TTL_MS };
  const same = { key, createRevision: record?.createRevision ?? 0 };
  const reply = await client
    .txn({ if: [same], do: [{ delete: key }, marking], else: [marking] }, change)
    .catch((error: unknown) => {
      if (!hasCode(error, "no_space") && !hasCode(error, "overloaded")) throw error;
      throw new KvdError({ ...(error as KvdError).failure, message: NO_SPACE });
    });
  await client.delete(mark, timing).catch(() => undefined);
  return record && reply.succeeded ? reply : undefined;
}

async function isAmbiguous(
  { client, timing }: Context,
  { name, key, mark }: Readonly<Record<"name" | "key" | "mark", Uint8Array>>,
  before: number,
): Promise<boolean> {
  try {
    if (!(await client.history(mark, { ...timing, before, limit: 1 }).next()).done) return true;
    for await (const { kind, revision } of client.history(key, { ...timing, before })) {
      if (kind !== "delete") continue;
      const [holder] = (await client.lockQueue(name, timing).entries(revision - 1)).entries;
      if (holder && equalBytes(holder.key, key)) return true;
    }
    return false;
  } catch (error) {
    if (hasCode(error, "compacted")) return false;
    throw error;
  }
}
