import { compareBytes, copyBytes } from "../../base/bytes.ts";
import type { Client } from "../../client/client.ts";
import type { ReadOptions } from "../../client/options.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import { keyText } from "../../kv/key-text.ts";
import { boundsOf } from "./intervals.ts";

/** Lists that are remembered. One that was forgotten is counted again. */
const LISTS_MAX = 1024;

/** The keys that are left of a list. */
export interface Rest extends KeyInterval {
  readonly revision: number;
}

/**
 * Each page of a list reports how many keys are left. The past never changes, so this follows from the count for an
 * earlier page, and a list is counted once instead of once for each page.
 */
export class ListCounts {
  readonly #client: Pick<Client, "count">;
  /** By revision and end, least recently used first. */
  readonly #known = new Map<string, { readonly start: Uint8Array; readonly count: number }>();

  /** The client needs the right to read every key, because lists of several callers may share an entry. */
  constructor(client: Pick<Client, "count">) {
    this.#client = client;
  }

  async count(rest: Rest, options: ReadOptions): Promise<number> {
    const { start, revision } = rest;
    const countOf = async (interval: KeyInterval): Promise<number> =>
      (await this.#client.count({ ...options, ...boundsOf(interval), revision })).count;
    const known = this.#known.get(nameOf(rest));
    const distance = known === undefined ? -1 : compareBytes(start, known.start);
    if (known === undefined || distance < 0) return countOf(rest);
    // A client with several endpoints has read the pages in between from other doors.
    return known.count - (distance === 0 ? 0 : await countOf({ start: known.start, end: start }));
  }

  remember(rest: Rest, count: number): void {
    const name = nameOf(rest);
    this.#known.delete(name);
    this.#known.set(name, { start: copyBytes(rest.start), count });
    const [oldest = name] = this.#known.keys();
    if (this.#known.size > LISTS_MAX) this.#known.delete(oldest);
  }
}

function nameOf({ revision, end }: Rest): string {
  return `${revision} ${end === undefined ? "" : keyText(end)}`;
}
