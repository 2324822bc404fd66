import { SystemTimers } from "../../../system/io/system-timers.ts";

/** Maximum burst duration as a multiple of `quietMs`, so that continuous changes cannot delay output forever. */
export const QUIET_TIMES_MAX = 10;

/**
 * Merges items that follow each other within `quietMs`. The last burst is yielded even if the source fails.
 * A caller that stops early has to end the source itself, because a read of it may be pending.
 */
export async function* bursts<Item>(
  source: AsyncIterator<Item>,
  quietMs: number,
  merge: (earlier: Item, later: Item) => Item,
): AsyncGenerator<Item> {
  let next = source.next();
  for (let first = await next; !first.done; first = await next) {
    let burst = first.value;
    const endMs = performance.now() + QUIET_TIMES_MAX * quietMs;
    for (;;) {
      next = source.next();
      const more = await within(Math.min(quietMs, endMs - performance.now()), next);
      if (more === undefined || more.done) break;
      burst = merge(burst, more.value);
    }
    yield burst;
  }
}

/** Undefined if the promise times out or rejects. */
function within<Value>(limitMs: number, promise: Promise<Value>): Promise<Value | undefined> {
  return new Promise((resolve) => {
    if (limitMs <= 0) resolve(undefined);
    const timer = new SystemTimers().after(Math.max(0, limitMs), () => resolve(undefined));
    void promise.then(resolve, () => resolve(undefined)).finally(() => timer.cancel());
  });
}
