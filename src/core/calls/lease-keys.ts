import { compareBytes } from "../base/bytes.ts";
import type { LeaseItem } from "../wire/reply-messages.ts";

/** All keys of a lease, given a reply with their first page. `readAfter` returns undefined once the lease has ended. */
export async function allKeysOf(
  lease: LeaseItem,
  readAfter: (keysAfter: Uint8Array) => Promise<LeaseItem | undefined>,
): Promise<readonly Uint8Array[]> {
  const keys = [...lease.keys];
  const isComplete = keys.length === lease.keyCount;
  for (let last = isComplete ? undefined : keys.at(-1); last !== undefined; ) {
    const after: Uint8Array = last;
    // A 0.12.0 node repeats the first page.
    const page = ((await readAfter(after))?.keys ?? []).filter((key) => compareBytes(key, after) > 0);
    keys.push(...page);
    last = page.at(-1);
  }
  return keys;
}
