import { assert } from "../../core/base/assert.ts";
import { compareBytes } from "../../core/base/bytes.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { haveSameValue } from "../../core/kv/history/past-differences.ts";
import { isInInterval, type KeyInterval, type KeyRecord } from "../../core/kv/key-record.ts";
import { shownKey } from "../../core/kv/key-text.ts";
import type { EventItem, RangeItem, Reply } from "../../core/wire/reply-messages.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { misuse } from "../arguments/misuse.ts";
import type { DiffOptions, RecordSource, Revisions } from "../options.ts";
import type { Extent } from "../ranges/group-reader.ts";
import { mergeByKey } from "../ranges/merge-by-key.ts";
import { throughMoves } from "../ranges/ranges.ts";
import type { Difference } from "../replies.ts";
import type { Tenure } from "../watches/tenures.ts";
import type { WatchPosition } from "../watches/watch-position.ts";
import { watchedInterval } from "../watches/watches.ts";
import { movedChanges } from "./moved-changes.ts";
import {
  formatRevisions,
  historyAt,
  layoutOf,
  type PastSource,
  positionOf,
  revisionIn,
  revisionsIn,
  throwMoved,
} from "./revisions.ts";

/** Whether a source record's metadata matches the stored key. Called in key order. */
export type IsAlike = (wanted: RangeItem) => Promise<boolean>;

interface Compared {
  readonly interval: KeyInterval;
  readonly from: Revisions | RecordSource;
  readonly to: Revisions;
  /** For each section, its tenures since `from`. For a record source, they count from the empty store. */
  readonly sections: readonly (readonly Tenure[])[];
  /** The first revision after `to`, for each key. */
  readonly end: WatchPosition;
}

/** The keys whose values differ between two fixed states, in key order. Every iteration yields the same differences. */
export class Diff implements AsyncIterable<Difference> {
  /** Undefined if the earlier state is a record source. */
  readonly from: Revisions | undefined;
  readonly to: Revisions;
  readonly #source: PastSource;
  readonly #compared: Compared;
  readonly #options: DiffOptions;

  private constructor(source: PastSource, compared: Compared, options: DiffOptions) {
    this.from = typeof compared.from === "function" ? undefined : compared.from;
    this.to = compared.to;
    this.#source = source;
    this.#compared = compared;
    this.#options = options;
  }

  /** Resolves times to revisions without reading any keys. */
  static async of(source: PastSource, options: DiffOptions): Promise<Diff> {
    if (options.from === undefined) throw misuse("from is missing; pass a time or a revision");
    const how = requestOptionsOf(options);
    const interval = watchedInterval(options);
    const compared = await throughMoves(source.caller, how, async (): Promise<Compared> => {
      const layout = await layoutOf(source, interval, how);
      const sections =
        typeof options.from === "function"
          ? layout.map((shares) => shares.map((share) => ({ ...share, since: 0, origin: { revision: 0 } })))
          : await historyAt(source, layout, options.from, how);
      const later = (await historyAt(source, layout, options.to, how)).flat();
      const from = typeof options.from === "function" ? options.from : revisionsIn(sections.flat());
      return { interval, from, to: revisionsIn(later), sections, end: positionOf(later) };
    });
    const { from, to, sections } = compared;
    const isAhead = ({ group, origin }: Tenure): boolean =>
      origin !== undefined &&
      origin.revision > ((typeof to === "number" ? to : to[group]) ?? origin.revision);
    if (typeof from !== "function" && sections.flat().some(isAhead)) {
      const last = options.to === undefined ? "the current revision" : "the end, which is revision";
      throw misuse(`revision ${formatRevisions(from)} comes after ${last} ${formatRevisions(to)}`);
    }
    return new Diff(source, compared, options);
  }

  [Symbol.asyncIterator](): AsyncGenerator<Difference, void, undefined> {
    return this.differences(this.#options.keysOnly ?? false);
  }

  /** With `keysOnly`, values may be omitted. */
  async *differences(keysOnly: boolean, isAlike?: IsAlike): AsyncGenerator<Difference, void, undefined> {
    const { interval, from } = this.#compared;
    if (typeof from === "function")
      return yield* against(inOrder(from(), interval), this.#changes(false), isAlike);
    for await (const change of this.#changes(keysOnly))
      if (change.previous !== undefined || change.record !== undefined)
        yield { ...differenceOf(change.key, change.previous, change), ...ttlOf(change) };
  }

  /** Yields the last change to each differing key, with its record at `from` as the previous record. */
  async *#changes(keysOnly: boolean): AsyncGenerator<EventItem, void, undefined> {
    const { sections, end: to } = this.#compared;
    for (const tenures of sections) {
      const { stayed = [], moved = [] } = Object.groupBy(tenures, ({ origin, until }) =>
        origin !== undefined && until === undefined ? "stayed" : "moved",
      );
      const limit = Math.min(this.#options.limit ?? EVENTS_PAGE_MAX, EVENTS_PAGE_MAX);
      const size = { limit, bytesMax: Math.ceil(EVENTS_PAGE_BYTES_MAX / stayed.length), keysOnly };
      try {
        yield* mergeByKey([
          ...stayed.map((tenure) => this.#changesOf(tenure, size)),
          ...(moved.length > 0
            ? [movedChanges(this.#source.caller, moved, { to }, requestOptionsOf(this.#options))]
            : []),
        ]);
      } catch (error) {
        throwMoved(error);
      }
    }
  }

  async *#changesOf(share: Tenure, size: Extent): AsyncGenerator<EventItem, void, undefined> {
    const { start: first, end, since, origin: _, ...routing } = share;
    const revision = revisionIn(this.to, share.group);
    const read = async (start: Uint8Array) => {
      const question = { kind: "range", start, end, since, revision, ...size } as const;
      const { body }: Reply = await this.#source.caller.ask(
        { kind: "replica", ...routing },
        question,
        requestOptionsOf(this.#options),
      );
      assert(body.kind === "history", "a range with `since` is answered with changes");
      return body;
    };
    for (let next = revision === 0 ? undefined : read(first); next !== undefined;) {
      const { events, nextKey }: Awaited<typeof next> = await next;
      // Prefetch the next page while the caller consumes this one. Its error is ignored if the caller stops here.
      next = nextKey && read(nextKey);
      next?.catch(() => undefined);
      yield* events;
      if (nextKey !== undefined) this.#options.onProgress?.(nextKey);
    }
  }
}

/** The records of the interval. Throws for a key that is out of order, because a merge would treat it as absent. */
async function* inOrder(
  records: AsyncIterable<RangeItem>,
  interval: KeyInterval,
): AsyncGenerator<RangeItem, void> {
  let previous: Uint8Array | undefined;
  for await (const item of records) {
    const { key } = item;
    if (previous !== undefined && compareBytes(previous, key) >= 0)
      throw misuse(`the source has ${shownKey(key)} after ${shownKey(previous)}; its keys must be ascending`);
    previous = key;
    if (isInInterval(key, interval)) yield item;
  }
}

/** Compares records with the last changes of all keys. */
async function* against(
  records: AsyncIterable<RangeItem>,
  changes: AsyncGenerator<EventItem, void>,
  isAlike: IsAlike | undefined,
): AsyncGenerator<Difference, void, undefined> {
  let change = (await changes.next()).value;
  for await (const item of records) {
    const { key, record, timeLeftMs } = item;
    for (; change && compareBytes(change.key, key) < 0; change = (await changes.next()).value)
      if (change.record !== undefined) yield differenceOf(change.key, undefined, change);
    const last = change && compareBytes(change.key, key) === 0 ? change : undefined;
    if (!haveSameValue(record, last?.record) || (isAlike && !(await isAlike(item))))
      yield { ...differenceOf(key, record, last), ...(timeLeftMs !== undefined && { timeLeftMs }) };
    if (last !== undefined) change = (await changes.next()).value;
  }
  for (; change; change = (await changes.next()).value)
    if (change.record !== undefined) yield differenceOf(change.key, undefined, change);
}

function ttlOf(change: EventItem): Pick<Difference, "timeLeftMs" | "hadNoTtl" | "hasTtl"> {
  const { previousLeftMs, timeLeftMs, record } = change;
  if (previousLeftMs === undefined) return {};
  if (!Number.isFinite(previousLeftMs)) return { hadNoTtl: true };
  const hasTtl = timeLeftMs !== undefined && record?.leaseId === 0;
  return { timeLeftMs: previousLeftMs, ...(hasTtl && { hasTtl }) };
}

function differenceOf(
  key: Uint8Array,
  before: KeyRecord | undefined,
  last: EventItem | undefined,
): Difference {
  const after = last?.record;
  const kind = before === undefined ? "created" : after === undefined ? "deleted" : "changed";
  const time = last?.wallMs === undefined ? undefined : new Date(last.wallMs);
  return { kind, key, before, after, revision: last?.revision ?? 0, time, author: last?.author };
}
