/** Counts the leading items that satisfy `isBefore`, by binary search. No later item may satisfy it. */
export function countBefore<Item>(items: readonly Item[], isBefore: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * The number that lies `distance` places after `from` in an ascending list, or before it if `distance` is
 * negative. Stops at the ends of the list; undefined when no number lies in that direction.
 */
export function neighbour(numbers: readonly number[], from: number, distance: number): number | undefined {
  if (distance < 0) {
    const before = countBefore(numbers, (number) => number < from);
    return before === 0 ? undefined : numbers[Math.max(0, before + distance)];
  }
  const next = countBefore(numbers, (number) => number <= from);
  return next === numbers.length ? undefined : numbers[Math.min(numbers.length, next + distance) - 1];
}
