// A lock's keys are stored by name, but queue by age. To spare each contender a scan, a node keeps the order of the queues that
// were asked for lately. The next question brings a queue up to date from the history, so writes pay nothing. If the store has had
// more changes since than the queue has keys, a scan is cheaper.

import { RANGE_PAGE_KEYS_MAX } from "../../base/limits.ts";
import { isInInterval, type KeyRecord } from "../key-record.ts";
import { keyText, textBytes } from "../key-text.ts";
import { isQueued, type QueueKeys } from "../lock-key.ts";
import type { StateReader } from "../state.ts";
import type { EventReader } from "./change-record.ts";

const BYTES_MAX = 16 * 1024 * 1024;
/** The approximate memory of a key or a queue, without its name. */
const ENTRY_BYTES = 160;

interface Source {
  readonly state: Pick<StateReader, "range">;
  readonly events: EventReader;
}

/** The order of recently used queues, within a fixed amount of memory. */
export class QueueIndex {
  /** The least recently used comes first. */
  readonly #queues = new Map<string, Order>();
  #bytes = 0;

  /**
   * The keys of the queue's holder, of the last contender created before `token`, and of the next, sorted. Undefined if the
   * range has more keys than one page.
   */
  around(keys: QueueKeys, token: number, source: Source): readonly Uint8Array[] | undefined {
    const id = JSON.stringify([keyText(keys.start), keys.end && keyText(keys.end), keys.isEtcd]);
    const known = this.#take(id);
    const order = known?.catchUp(source.events) ? known : Order.scan(keys, source);
    if (order === undefined) return undefined;
    this.#queues.set(id, order);
    this.#bytes += order.bytes;
    for (const oldest of this.#queues.keys()) {
      if (this.#bytes <= BYTES_MAX) break;
      this.#take(oldest);
    }
    return order.around(token);
  }

  #take(id: string): Order | undefined {
    const order = this.#queues.get(id);
    this.#queues.delete(id);
    this.#bytes -= order?.bytes ?? 0;
    return order;
  }
}

/** The keys of one queue as of a revision, oldest first. */
class Order {
  bytes: number;
  readonly #keys: QueueKeys;
  readonly #tokens = new Map<string, number>();
  readonly #texts: string[] = [];
  #revision: number;

  private constructor({ start, end, isEtcd }: QueueKeys, revision: number) {
    // The request's arrays are views of a whole message.
    this.#keys = { start: Uint8Array.from(start), end: end && Uint8Array.from(end), isEtcd };
    this.#revision = revision;
    this.bytes = ENTRY_BYTES + 4 * start.length;
  }

  static scan(keys: QueueKeys, { state, events }: Source): Order | undefined {
    const order = new Order(keys, events.revision);
    let left = RANGE_PAGE_KEYS_MAX;
    for (const [key, record] of state.range(keys.start, keys.end)) {
      if (left-- === 0) return undefined;
      order.#set(key, record);
    }
    return order;
  }

  /** Returns false if the history lacks the changes, or has too many. The order is useless then. */
  catchUp(events: EventReader): boolean {
    if (this.#revision === events.revision) return true;
    let left = this.#texts.length;
    if (this.#revision < events.compacted || events.revision - this.#revision > left) return false;
    for (const { key, record } of events.events(this.#revision + 1)) {
      if (left-- === 0) return false;
      if (isInInterval(key, this.#keys)) this.#set(key, record);
    }
    this.#revision = events.revision;
    return true;
  }

  around(token: number): readonly Uint8Array[] {
    const at = this.#position(token);
    const texts = new Set([...this.#texts.slice(0, 1), ...this.#texts.slice(Math.max(0, at - 1), at + 1)]);
    return [...texts].sort().map(textBytes);
  }

  #set(key: Uint8Array, record: KeyRecord | undefined): void {
    const text = keyText(key);
    const before = this.#tokens.get(text);
    if (before !== undefined) {
      this.#texts.splice(this.#texts.indexOf(text, this.#position(before)), 1);
      this.#tokens.delete(text);
      this.bytes -= ENTRY_BYTES + text.length;
    }
    if (record === undefined || !isQueued(this.#keys, key, record)) return;
    this.#texts.splice(this.#position(record.createRevision), 0, text);
    this.#tokens.set(text, record.createRevision);
    this.bytes += ENTRY_BYTES + text.length;
  }

  /** The number of keys that were created before `token`. */
  #position(token: number): number {
    let [low, high] = [0, this.#texts.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#tokens.get(this.#texts[middle] ?? "") ?? 0) < token) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
