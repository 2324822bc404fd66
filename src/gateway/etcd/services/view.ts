import type { Reservation } from "../../../core/admission/account.ts";
import { assert, present } from "../../../core/base/assert.ts";
import { compareBytes, keyAfter } from "../../../core/base/bytes.ts";
import { RANGE_PAGE_BYTES_MAX, RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { Page } from "../../../core/wire/port-codec.ts";
import type { Consistency } from "../../../core/wire/request-messages.ts";
import { decode } from "../../../system/etcd-protocol/codec.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import { checkRevision } from "./floor.ts";
import type { Counting, ListCounts } from "./list-counts.ts";
import type { EtcdCall } from "./service.ts";

export const ALL = Number.POSITIVE_INFINITY;

export type ViewCall = Pick<EtcdCall, "port" | "options" | "memory">;

/** A key range as of `revision`. */
export interface Part extends KeyInterval {
  readonly revision: number;
}

/** The first `limit` keys, in pages of about `bytesMax`. */
export interface Reading {
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly bytesMax?: number;
}

/** A consistent view of keys for paginated reads. */
export class View {
  /** The keys returned by `pages` so far, and the last one. */
  seen = 0;
  lastKey: Uint8Array | undefined;
  readonly #call: ViewCall;
  readonly #parts: readonly Part[];
  /** What is left to return. */
  readonly #rest: Part[];
  readonly #firstCounts: Pick<Page, "count" | "counted" | "more" | "nextKey"> | undefined;
  /** The first page, until it is returned. */
  #unread: Page | undefined;
  readonly #counting: Counting | undefined;

  /** The parts are sorted and do not overlap. `first` is the first page of a single part, with its count. */
  constructor(call: ViewCall, parts: readonly Part[], first?: Page, counting?: Counting) {
    assert(!first || (parts.length === 1 && parts[0]?.revision === first.readAt), "a view has one revision");
    this.#call = call;
    this.#parts = parts;
    this.#rest = [...parts];
    this.#firstCounts = first && {
      count: first.count,
      counted: first.counted,
      more: first.more,
      nextKey: first.nextKey,
    };
    this.#unread = first;
    this.#counting = counting;
  }

  /**
   * Reads the first page of a range at `revision`, or at the current revision if that is below 1, and returns the
   * revision used. Throws if it is not readable by etcd clients.
   */
  static async open(
    call: ViewCall,
    { start, end, revision: wanted, ...reading }: Part & Reading,
    consistency?: Consistency,
    lists?: ListCounts,
  ): Promise<{ readonly view: View; readonly readAt: number; readonly revision: number }> {
    const counting = lists?.plan({ start, end, revision: wanted }, call.options.rights);
    const page = { ...pageOf({ start, end }, reading), ...(wanted > 0 && { revision: wanted }), consistency };
    const first = await call.port.read({ ...page, alsoCounts: counting?.counted ?? { start, end } });
    checkRevision(wanted, first);
    const { readAt } = first;
    const view = new View(call, [{ start, end, revision: readAt }], first, counting);
    return { view, readAt, revision: wanted > 0 ? first.revision : readAt };
  }

  /** Whether `next` has returned everything. */
  isDone({ limit }: Reading): boolean {
    return this.#rest.length === 0 || this.seen >= limit;
  }

  /** The next page that has keys, in ascending order. Always pass the reading for which a first page was read. */
  async next(reading: Reading, memory = this.#call.options.memory): Promise<Page | undefined> {
    while (!this.isDone(reading)) {
      const part = present(this.#rest.shift(), "a part is left");
      const rest = { ...reading, limit: reading.limit - this.seen };
      const page = this.#unread ?? (await this.#read(pageOf(part, rest), part.revision, memory));
      this.#unread = undefined;
      assert(
        page.count > 0 ? compareBytes(page.lastKey, part.start) >= 0 : !page.more,
        "each page moves a view on",
      );
      if (page.more) this.#rest.unshift({ ...part, start: keyAfter(page.lastKey) });
      if (page.count === 0) continue;
      this.seen += page.count;
      this.lastKey = page.lastKey;
      return page;
    }
    return undefined;
  }

  async *pages(reading: Reading, memory?: Reservation): AsyncGenerator<Page> {
    for (let page = await this.next(reading, memory); page; page = await this.next(reading, memory))
      yield page;
  }

  /** Iterates over all keys, page by page. A caller that keeps them must count them. */
  async *scan(keysOnly: boolean): AsyncGenerator<Page> {
    using memory = this.#call.memory.reserve("last");
    yield* this.pages({ limit: ALL, keysOnly }, memory);
  }

  async *records(keysOnly: boolean): AsyncGenerator<readonly KeyValue[]> {
    for await (const page of this.scan(keysOnly)) yield recordsOf(page);
  }

  async count(): Promise<number> {
    const first = this.#firstCounts;
    if (first?.more === false) return first.count;
    let sum = first?.counted ?? 0;
    for (const part of this.#parts) {
      const { end } = this.#counting?.counted ?? part;
      for (let start = first ? first.nextKey : part.start; start !== undefined;) {
        const question = { ...pageOf({ start, end }, { limit: 1, keysOnly: true }), counts: true } as const;
        const page: Page = await this.#read(question, part.revision);
        sum += page.counted;
        start = page.nextKey;
      }
    }
    return this.#counting?.total(sum) ?? sum;
  }

  /** A known revision needs no quorum. */
  #read(
    page: ReturnType<typeof pageOf>,
    revision: number,
    memory = this.#call.options.memory,
  ): Promise<Page> {
    const consistency = { level: "stale", minRevision: revision } as const;
    return this.#call.port.with({ memory }).read({ ...page, revision, consistency });
  }
}

export function recordsOf({ kvs }: Page): readonly KeyValue[] {
  return decode("RangeResponse", kvs).kvs;
}

function pageOf({ start, end }: KeyInterval, { limit, keysOnly, bytesMax = RANGE_PAGE_BYTES_MAX }: Reading) {
  return {
    kind: "range",
    start,
    end,
    limit: Math.min(limit, RANGE_PAGE_KEYS_MAX),
    keysOnly,
    bytesMax,
  } as const;
}
