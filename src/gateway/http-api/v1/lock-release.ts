// A release may arrive late, after its client has repeated it elsewhere and acquired the lock again with the same lease. It must
// then do nothing, which takes a fencing token or an idempotency key.

import type { Answered } from "../../../client/replies.ts";
import type { Context } from "../http/route.ts";

/** Deletes the entry with this token, or any if the request has an idempotency key instead. Undefined if there is none. */
export async function release(
  { client, change }: Context,
  key: Uint8Array,
  token: number | undefined,
): Promise<Answered | undefined> {
  if (token === undefined) {
    const reply = await client.delete(key, change);
    return reply.deleted ? reply : undefined;
  }
  const reply = await client.txn({ if: [{ key, createRevision: token }], do: [{ delete: key }] }, change);
  return reply.succeeded ? reply : undefined;
}
