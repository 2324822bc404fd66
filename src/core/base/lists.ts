/** Appends an item to the key's list, creating the list if necessary. */
export function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** The index of the first item whose rank is at least `least`, or else the length. The list must be sorted by rank. */
export function firstAtLeast<Item, Rank extends number | string>(
  items: readonly Item[],
  least: Rank,
  rankOf: (item: Item) => Rank,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (rankOf(items[middle] as Item) < least) low = middle + 1;
    else high = middle;
  }
  return low;
}
