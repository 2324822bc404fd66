/** Values consist of this character, and keys lack it. That makes them easy to find in a command's output. */
export const FILLER = "~";
/** Nothing expires during a run. */
export const TTL_SECONDS = 3600;
export const PAGE_KEYS = 1000;
/** The requests or watches that a client usually has open. */
export const IN_FLIGHT = 10;
/** The runner ends a request long before its client would. */
export const PATIENCE_SECONDS = 600;

/** The operations of the product. A read resolves to the amount that it received. Without `revision`, it reads the present. */
export interface Operations {
  /** These four resolve to the bytes of the values. */
  get(key: string, revision?: number): Promise<number>;
  list(prefix: string, revision?: number): Promise<number>;
  stream(prefix: string, revision?: number): Promise<number>;
  export(prefix: string, revision?: number): Promise<number>;
  count(prefix: string, revision?: number): Promise<number>;
  /** Resolves to the number of keys that the report covers. */
  usage(prefix: string): Promise<number>;
  diff(prefix: string, revision: number): Promise<number>;
  /** etcd has only a watch for this, which needs to know where to start and when to stop. */
  history(key: string, from: number, changes: number): Promise<number>;
  /** Yields the number of new events. Except for a command, the first result comes as soon as the watch is open. */
  watch(prefix: string, from: number): AsyncGenerator<number>;
  put(key: string, value: string): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  increment(key: string): Promise<unknown>;
  touch(key: string): Promise<unknown>;
  /** Puts all keys if the first is absent. */
  txn(keys: readonly string[], value: string): Promise<unknown>;
  /** Puts the keys in batches, one batch at a time. */
  import(keys: readonly string[], value: string, hasTtl: boolean): Promise<unknown>;
  deleteRange(prefix: string, keys: number): Promise<unknown>;
  restore(prefix: string, revision: number): Promise<unknown>;
  compact(revision: number): Promise<unknown>;
  leases(): Promise<number>;
  grant(): Promise<unknown>;
  /** Resolves to the new TTL, in seconds. */
  renew(lease: number): Promise<number>;
  revoke(lease: number): Promise<unknown>;
  /** Waits for the lock with a new lease, calls `whileHeld`, and gives up both. */
  lock(name: string, whileHeld: () => void): Promise<unknown>;
}

/** One client of an interface, with the operations which that has. Closing it ends its requests. */
export interface Driver extends Partial<Operations> {
  close(): void;
}

/** Keeps handshakes out of a measurement. Over HTTP, each request in flight needs its own connection. */
export function openConnections(driver: Partial<Operations>, requests: number): Promise<unknown> {
  return Promise.all(times(requests, () => driver.count?.("probe/")));
}

export async function sumOf<Item>(
  items: AsyncIterable<Item>,
  amountOf: (item: Item) => number = () => 1,
): Promise<number> {
  let sum = 0;
  for await (const item of items) sum += amountOf(item);
  return sum;
}

/** Reads a watch until it has reported this many events, and returns how many it has. */
export async function eventsOf(watch: AsyncIterable<number>, wanted: number): Promise<number> {
  let events = 0;
  for await (const more of watch) {
    events += more;
    if (events >= wanted) break;
  }
  return events;
}

export function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

export function batchesOf<Item>(items: readonly Item[], length: number): Item[][] {
  return times(Math.ceil(items.length / length), (at) => items.slice(at * length, (at + 1) * length));
}

/** Works through the items with this many in flight. */
export async function inLanes<Item>(
  items: readonly Item[],
  lanes: number,
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  const queue = items.values();
  await Promise.all(
    times(lanes, async () => {
      for (const item of queue) await work(item);
    }),
  );
}
