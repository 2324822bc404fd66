// A release may arrive late, after its client has repeated it elsewhere and acquired the lock again with the same lease. It must
// then do nothing. A fencing token or an idempotency key ensures that. A release without either looks like a timely one, so a
// lease gets only one such release for each lock: it leaves a mark in the history, and the next acquisition needs a token.

import type { Answered } from "../../../client/replies.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { HttpError } from "../http/http-error.ts";
import type { Context } from "../http/route.ts";

/** The mark is deleted at once. It expires only if this process dies first. */
const MARK_TTL_MS = 1_000;
const AMBIGUOUS =
  "this lease has released this lock before, so this request could be a late repetition; add fencing_token with the token that you got for the lock, or send an Idempotency-Key";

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
export async function releaseOnce(context: Context, key: Uint8Array): Promise<Answered | undefined> {
  const { client, timing, change } = context;
  // A padded lease id begins with two zeros. Replacing them keeps the key within the size limit.
  const mark = textBytes(keyText(key).replace(/00(?=.{14}$)/, "r-"));
  const { record } = await client.get(key, timing);
  if (record && (await hasChanges(context, mark, record.createRevision)))
    throw new HttpError(409, "condition_failed", AMBIGUOUS);
  const marking = { put: mark, value: "", ttlMs: MARK_TTL_MS };
  const same = { key, createRevision: record?.createRevision ?? 0 };
  const reply = await client.txn({ if: [same], do: [{ delete: key }, marking], else: [marking] }, change);
  await client.delete(mark, timing).catch(() => undefined);
  return record && reply.succeeded ? reply : undefined;
}

async function hasChanges({ client, timing }: Context, key: Uint8Array, before: number): Promise<boolean> {
  try {
    return !(await client.history(key, { ...timing, before, limit: 1 }).next()).done;
  } catch (error) {
    if (hasCode(error, "compacted")) return false;
    throw error;
  }
}
