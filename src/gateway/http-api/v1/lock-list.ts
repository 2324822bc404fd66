import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { LEASES_REPLY_MAX } from "../../../core/base/limits.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { lockOf } from "../../../core/kv/lock-key.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { json } from "../http/answer.ts";
import { TIMEOUT } from "../http/common-parameters.ts";
import type { Answer, Context, Route } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, list, object, octets, orNull } from "../http/schemas.ts";

/** Each lock costs a read. */
const LOCKS_MAX = 200;

const LOCK = object({
  ...octets("name"),
  ...octets("value"),
  lease: COUNT,
  fencing_token: COUNT,
  waiting: COUNT,
  time_left_ms: orNull(COUNT),
});

/** `/v1/locks`. The store has no concept of locks, so this scans leased keys for lock keys. */
export const LOCK_LIST: Route = {
  method: "GET",
  path: "/v1/locks",
  access: "read",
  parameters: [TIMEOUT],
  document: {
    tag: "locks",
    summary: `Lists held locks and elections, sorted by name; at most ${LOCKS_MAX}.`,
    replies: {
      200: jsonContent(
        "more is true if the list may be incomplete",
        object({ locks: list(LOCK), count: COUNT, more: FLAG }),
      ),
    },
  },
  plan: () => ({ touches: [], act: listLocks }),
};

/** Reads each lock at the revision of the leases, so that the list shows one state. */
async function listLocks({ client, timing }: Context): Promise<Answer> {
  const page = await client.leases({ ...timing(), limit: LEASES_REPLY_MAX, keys: true });
  const timesLeft = new Map(page.leases.map(({ id, timeLeftMs }) => [id, timeLeftMs]));
  const names = new Set<string>();
  for (const { id, keys, ...lease } of page.leases)
    for (const key of keys) names.add(keyText(lockOf(key, { ...lease, leaseId: id }) ?? EMPTY_BYTES));
  names.delete("");
  const asked = [...names].sort().slice(0, LOCKS_MAX).map(textBytes);
  const found = await Promise.all(
    asked.map(async (name) => ({ name, ...(await client.lockQueue(name, timing()).entries(page.revision)) })),
  );
  const locks = found.flatMap(({ name, entries: [holder, ...waiters] }) => {
    if (holder === undefined) return [];
    const { leaseId: lease, createRevision, value } = holder.record;
    const named = { ...jsonBytes("name", name), ...jsonBytes("value", value), lease };
    return {
      ...named,
      fencing_token: createRevision,
      waiting: waiters.length,
      time_left_ms: timesLeft.get(lease) ?? null,
    };
  });
  const isCut = page.more || page.leases.some(({ keys, keyCount }) => keys.length < keyCount);
  return json({ locks, count: locks.length, more: isCut || names.size > LOCKS_MAX }, page);
}
