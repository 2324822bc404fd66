import type { ReadLevel } from "../../../client/options.ts";
import { keyAfter } from "../../../core/base/bytes.ts";
import { RANGE_PAGE_BYTES_MAX, RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { boundsOf } from "../../../system/etcd-protocol/intervals.ts";
import type { DoorCall } from "./service.ts";

/** An interval as it was after `revision`. Without one it is read at the revision of its first page. */
export interface Part extends KeyInterval {
  readonly revision?: number;
}

/** Keys that do not change while they are read in pages. */
export class View {
  /** The revision at which a part without one is read; 0 until the first answer. */
  revision = 0;
  readonly #call: DoorCall;
  readonly #parts: readonly Part[];
  readonly #consistency: ReadLevel;

  /** The parts ascend and do not overlap. */
  constructor(call: DoorCall, parts: readonly Part[], consistency: ReadLevel = "linearizable") {
    this.#call = call;
    this.#parts = parts;
    this.#consistency = consistency;
  }

  /** The first `limit` keys, ascending. */
  async *pages(
    limit: number,
    keysOnly: boolean,
    bytesMax = RANGE_PAGE_BYTES_MAX,
  ): AsyncGenerator<readonly RangeItem[]> {
    let left = limit;
    for (const part of this.#parts) {
      for (let start: Uint8Array | undefined = part.start; start !== undefined && left > 0; ) {
        const size = { limit: Math.min(left, RANGE_PAGE_KEYS_MAX), bytesMax };
        const page = await this.#call.client.range({ ...this.#options(part), ...size, start, keysOnly });
        this.revision ||= page.revision;
        yield page.items;
        left -= page.items.length;
        const last: RangeItem | undefined = page.items.at(-1);
        start = page.more && last !== undefined ? keyAfter(last.key) : undefined;
      }
    }
  }

  async count(): Promise<number> {
    let sum = 0;
    for (const part of this.#parts) {
      const { count, revision } = await this.#call.client.count(this.#options(part));
      this.revision ||= revision;
      sum += count;
    }
    return sum;
  }

  #options(part: Part) {
    const { revision = this.revision } = part;
    const consistency = this.#consistency;
    return {
      ...this.#call.options,
      ...boundsOf(part),
      consistency,
      ...(revision > 0 && { revision, minRevision: revision }),
    };
  }
}
