// Leases have no history, so a list of them cannot be read at a revision. One reply holds all but the longest lists. A list that
// takes several replies is read again, until two readings agree.

import { equalBytes } from "../base/bytes.ts";
import { failure, KvdError } from "../base/errors.ts";
import type { LeaseItem } from "../wire/reply-messages.ts";

const READINGS_MAX = 4;

/** The items after `last`, or the first ones. */
type ReadPart<Item> = (last?: Item) => Promise<{ readonly items: readonly Item[]; readonly more: boolean }>;

/** All leases of one state. Rejects with `overloaded` if the list is very long and keeps changing. */
export function allLeases(
  read: (from: number) => Promise<{ readonly leases: readonly LeaseItem[]; readonly more: boolean }>,
): Promise<readonly LeaseItem[]> {
  const readPart: ReadPart<LeaseItem> = async (last) => {
    const { leases, more } = await read(last ? last.id + 1 : 0);
    return { items: leases, more };
  };
  return agreed(readPart, (left, right) => left.id === right.id);
}

/** A lease with all its keys of one state; undefined if it has ended. Rejects like `allLeases`. */
export async function withAllKeys(
  read: (keysAfter?: Uint8Array) => Promise<LeaseItem | undefined>,
): Promise<LeaseItem | undefined> {
  let lease: LeaseItem | undefined;
  const readPart: ReadPart<Uint8Array> = async (last) => {
    lease = await read(last);
    const items = lease?.keys ?? [];
    return { items, more: items.length > 0 && items.length !== lease?.keyCount };
  };
  const keys = await agreed(readPart, equalBytes);
  return lease && { ...lease, keys };
}

async function agreed<Item>(
  read: ReadPart<Item>,
  isSame: (left: Item, right: Item) => boolean,
): Promise<readonly Item[]> {
  // Each reading overwrites the one before it, because a million leases take much memory.
  const list: Item[] = [];
  for (let reading = 0; reading < READINGS_MAX; reading++) {
    let [count, isUnchanged] = [0, true];
    for (let more = true; more;) {
      const part = await read(list[count - 1]);
      if (count === 0 && !part.more) return part.items;
      for (const item of part.items) {
        isUnchanged &&= count < list.length && isSame(item, list[count] as Item);
        list[count++] = item;
      }
      more = part.more;
    }
    if (isUnchanged && count === list.length) return list;
    list.length = count;
  }
  const message = "the list is too long for one reply, and changed each time that it was read; try again";
  throw new KvdError(failure("overloaded", "not_applied", message));
}
