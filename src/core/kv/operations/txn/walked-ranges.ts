import { isOneKey } from "../../access/key-access.ts";
import type { Draft } from "../../draft.ts";
import type { KeyInterval, KeyRecord } from "../../key-record.ts";
import { keyText, textBytes } from "../../key-text.ts";
import type { Scanned } from "../../scan.ts";

/** Sorts after every key. */
const NO_END = "\u0100";

type Items = Scanned<KeyRecord>;

/** A range that was already scanned. Bounds and keys are strings, and the keys are sorted. */
interface Part {
  readonly start: string;
  end: string;
  keys: string[];
}

/**
 * Reads a transaction's ranges, scanning each part of the store only once.
 *
 * A scan also has to skip deleted keys that are still on disk. That work cannot count against a limit, because nodes
 * flush independently. Without this class a thousand ranges could repeat it a thousand times.
 */
export class WalkedRanges {
  readonly #draft: Pick<Draft, "get" | "scan" | "mustPause">;
  /** Sorted and disjoint. */
  readonly #parts: Part[] = [];

  constructor(draft: Pick<Draft, "get" | "scan" | "mustPause">) {
    this.#draft = draft;
  }

  /** Equivalent to `Draft.scan`. */
  *range(interval: KeyInterval): Items {
    // A scan would visit every key changed in the slot, which may contain many such transactions.
    if (isOneKey(interval)) {
      const record = this.#draft.get(interval.start);
      if (record !== undefined) yield [interval.start, record];
      return;
    }
    const [start, end] = textsOf(interval);
    for (let index = 0, at = start; at < end; index++) {
      const next = this.#parts[index];
      if (next !== undefined && next.end <= at) continue;
      if (next !== undefined && next.start <= at) {
        yield* this.#recall(next, at, end);
        at = next.end;
      } else {
        const part: Part = { start: at, end: at, keys: [] };
        this.#parts.splice(index, 0, part);
        yield* this.#walk(part, next !== undefined && next.start < end ? next.start : end);
        at = part.end;
      }
    }
  }

  /** Must be called for each put. */
  onPut(key: Uint8Array): void {
    if (this.#parts.length === 0) return;
    const text = keyText(key);
    const keys = this.#parts.find(({ start, end }) => start <= text && text < end)?.keys;
    if (keys === undefined) return;
    const before = keys.findLastIndex((other) => other <= text);
    if (keys[before] !== text) keys.splice(before + 1, 0, text);
  }

  /** Saves later ranges from looking up each of the deleted keys. */
  onEmptied(interval: KeyInterval): void {
    const [start, end] = textsOf(interval);
    for (const part of this.#parts)
      if (part.start < end && start < part.end)
        part.keys = part.keys.filter((text) => text < start || text >= end);
  }

  *#recall({ keys }: Part, start: string, end: string): Items {
    for (const text of keys) {
      if (text < start || text >= end) continue;
      const key = textBytes(text);
      const record = this.#draft.get(key);
      if (record !== undefined) yield [key, record];
      if (this.#draft.mustPause()) yield undefined;
    }
  }

  /** Extend the scanned range after each key, because the caller may stop at any point. */
  *#walk(part: Part, end: string): Items {
    const interval = { start: textBytes(part.start), end: end === NO_END ? undefined : textBytes(end) };
    for (const item of this.#draft.scan(interval)) {
      if (item !== undefined) {
        const text = keyText(item[0]);
        part.keys.push(text);
        part.end = `${text}\0`;
      }
      yield item;
    }
    part.end = end;
  }
}

function textsOf({ start, end }: KeyInterval): readonly [start: string, end: string] {
  return [keyText(start), end === undefined ? NO_END : keyText(end)];
}
