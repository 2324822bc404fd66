import { contenderKey } from "../../../client/locks/contenders.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { json } from "../http/answer.ts";
import { TIMEOUT } from "../http/common-parameters.ts";
import { octetsField } from "../http/octets.ts";
import type { Answer, Context, Route } from "../http/route.ts";
import { COUNT, FLAG, jsonContent, list, object, octets, orNull } from "../http/schemas.ts";

/** Each lock costs a read, and each page has up to 1,000 leases. */
const LOCKS_MAX = 200;
const PAGES_MAX = 20;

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

async function listLocks(context: Context): Promise<Answer> {
  const { client, timing } = context;
  const { names, timesLeft, isCut, page } = await searchLeases(context);
  const asked = [...names].sort().slice(0, LOCKS_MAX).map(textBytes);
  const found = await Promise.all(
    asked.map(async (name) => ({ name, ...(await client.lockHolder(name, timing)) })),
  );
  const locks = found.flatMap(({ name, holder, waiters: waiting }) => {
    if (holder === undefined) return [];
    const { leaseId: lease, token, value } = holder;
    const named = { ...octetsField("name", name), ...octetsField("value", value) };
    return { ...named, lease, fencing_token: token, waiting, time_left_ms: timesLeft.get(lease) ?? null };
  });
  return json({ locks, count: locks.length, more: isCut || names.size > LOCKS_MAX }, page);
}

async function searchLeases({ client, timing }: Context) {
  const names = new Set<string>();
  const timesLeft = new Map<number, number>();
  let isCut = false;
  for (let from = 1, pages = 1; ; pages++) {
    const page = await client.leases({ ...timing, from, keys: true });
    for (const { id, keys, timeLeftMs } of page.leases) {
      timesLeft.set(id, timeLeftMs);
      for (const key of keys) {
        const name = key.subarray(0, Math.max(0, key.lastIndexOf(0x2f)));
        if (name.length > 0 && equalBytes(key, contenderKey(name, id))) names.add(keyText(name));
      }
    }
    // The leases on a page share one key limit, so the next page starts at the first lease that was truncated.
    const [first, ...others] = page.leases;
    isCut ||= first !== undefined && first.keys.length < first.keyCount;
    const short = others.find(({ keys, keyCount }) => keys.length < keyCount);
    const isDone = short === undefined && !page.more;
    if (isDone || pages === PAGES_MAX) return { names, timesLeft, isCut: isCut || !isDone, page };
    from = short?.id ?? (page.leases.at(-1)?.id ?? 0) + 1;
  }
}
