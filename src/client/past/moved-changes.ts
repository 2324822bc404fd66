// No node can compare a shard with its state from before a move, so the client does, from the changes of all its tenures.

import { compareBytes, copyBytes } from "../../core/base/bytes.ts";
import { compacted, KvdError } from "../../core/base/errors.ts";
import { haveSameValue } from "../../core/kv/history/past-differences.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { EventItem } from "../../core/wire/reply-messages.ts";
import type { Caller } from "../calls/caller.ts";
import type { RequestOptions } from "../options.ts";
import { changesIn, type Tenure } from "../watches/tenures.ts";
import { nextRevisionOf, type WatchPosition } from "../watches/watch-position.ts";
import { positionOf } from "./revisions.ts";

/** If the changed keys take more memory than this, the history is read again for the later ones. */
const BYTES_MAX = 128 * 1024 * 1024;
const KEY_OVERHEAD_BYTES = 512;

/** A key's first and last change in the period. */
interface Span {
  readonly first: EventItem;
  readonly last: EventItem;
}

/** Like a node's diff, up to the position `to`: the last change of each key that differs, with its first record as `previous`. */
export async function* movedChanges(
  caller: Caller,
  tenures: readonly Tenure[],
  { to, bytesMax = BYTES_MAX }: { readonly to: WatchPosition; readonly bytesMax?: number },
  how: RequestOptions,
): AsyncGenerator<EventItem, void, undefined> {
  const from = positionOf(tenures);
  for (let start = tenures[0]?.start; start !== undefined;) {
    const spans = new Spans(bytesMax);
    for (const tenure of tenures)
      for await (const changes of changesIn(caller, { ...tenure, start }, how))
        for (const change of changes) {
          const revision = change.effectiveRevision ?? change.revision;
          if (revision >= nextRevisionOf(from, change.key) && revision < nextRevisionOf(to, change.key))
            spans.add({ ...change, revision });
        }
    for (const { first, last } of spans.sorted()) {
      const { previous, previousLeftMs } = first;
      // Otherwise a restore would take the key for a new one, and delete it.
      if (previous === undefined && first.record?.version !== 1)
        throw new KvdError(compacted(first.revision - 1, first.revision + 1));
      const { previousLeftMs: _, ...change } = last;
      if (!haveSameValue(previous, last.record))
        yield { ...change, previous, ...(previousLeftMs !== undefined && { previousLeftMs }) };
    }
    start = spans.end;
  }
}

/** The spans of the lowest keys, as many as fit. */
class Spans {
  /** The first key that does not fit. */
  end: Uint8Array | undefined;
  readonly #byKey = new Map<string, Span>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(change: EventItem): void {
    if (this.end !== undefined && compareBytes(change.key, this.end) >= 0) return;
    const known = this.#byKey.get(keyText(change.key));
    // A view would keep its whole page in memory.
    const own = ownCopy(change);
    const span = {
      first: known !== undefined && known.first.revision < own.revision ? known.first : own,
      last: known !== undefined && known.last.revision > own.revision ? known.last : own,
    };
    this.#byKey.set(keyText(change.key), span);
    this.#bytes += bytesOf(span) - (known ? bytesOf(known) : 0);
    if (this.#bytes > this.#bytesMax && this.#byKey.size > 1) this.#dropUpperHalf();
  }

  sorted(): readonly Span[] {
    return [...this.#byKey.values()].sort((left, right) => compareBytes(left.last.key, right.last.key));
  }

  #dropUpperHalf(): void {
    const dropped = this.sorted().slice(this.#byKey.size >> 1);
    this.end = dropped[0]?.last.key;
    for (const span of dropped) {
      this.#byKey.delete(keyText(span.last.key));
      this.#bytes -= bytesOf(span);
    }
  }
}

function ownCopy(change: EventItem): EventItem {
  const [record, previous] = [change.record, change.previous].map(
    (one) => one && { ...one, value: copyBytes(one.value) },
  );
  return { ...change, key: copyBytes(change.key), record, previous };
}

function bytesOf({ first, last }: Span): number {
  const values = [first.previous, first.record, last.previous, last.record];
  return values.reduce(
    (sum, record) => sum + (record?.value.length ?? 0),
    KEY_OVERHEAD_BYTES + last.key.length,
  );
}
