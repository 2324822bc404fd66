import type { Bounds } from "../../../core/base/bounds.ts";
import type { ChangeRecord } from "../../../core/kv/history/change-record.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { AnswerOf, EventItem, ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";
import { eventBytes, isPageFull, type PageSize } from "../reads/event-items.ts";

type ItemOf = (change: ChangeRecord, previous: KeyRecord | undefined) => EventItem;

/**
 * The next events of a watch's interval, in order, as many as fit. The first is included regardless of size, so that
 * every watch makes progress.
 *
 * This class alone decides where a page ends: between two revisions, or before an event that did not fit. So an event is
 * the last of its revision exactly if the next event, or else the page's end, has a higher revision.
 */
export class WatchPage {
  readonly #size: PageSize;
  readonly #bounds: Bounds;
  readonly #itemOf: ItemOf;
  readonly #events: EventItem[] = [];
  /** Both counts include the parts already taken. */
  #count = 0;
  #bytes = 0;
  /** The page continues after all events below this revision, and the first `#skip` of it. */
  #revision: number;
  #skip: number;
  /** How many events of `revision` were offered. */
  #offered = 0;
  #isFull = false;
  /** The history row of `revision` at which reading continues. */
  part = 0;

  constructor(request: Pick<WatchRequest, "from" | "skip"> & PageSize, bounds: Bounds, itemOf: ItemOf) {
    this.#itemOf = itemOf;
    this.#revision = request.from;
    this.#skip = request.skip;
    this.#size = request;
    this.#bounds = bounds;
  }

  get count(): number {
    return this.#count;
  }

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }

  /** Whether it has events of a revision that is complete. */
  get hasWholeRevision(): boolean {
    return (this.#events[0]?.revision ?? this.#revision) < this.#revision;
  }

  /** The first revision that may have missing events. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Offers the next event of the interval. `previousOf` gives the record before the event, and is absent when the watch
   * does not want it. Returns false if the page is full, after which no more events may be offered.
   */
  offer(
    event: ChangeRecord,
    previousOf: ((event: ChangeRecord) => KeyRecord | undefined) | undefined,
  ): boolean {
    if (event.revision < this.#revision) return true;
    if (event.revision > this.#revision) this.passed(event.revision - 1);
    if (this.skipKnown(1)) return true;
    const previous = previousOf?.(event);
    const bytes = eventBytes(event.key, event.record, previous);
    this.#isFull = isPageFull(this.#size, this.#bounds, this.#count, this.#bytes + bytes);
    if (this.#isFull) return false;
    this.#events.push(this.#itemOf(event, previous));
    this.#count++;
    this.#bytes += bytes;
    this.#skip++;
    this.#offered++;
    return true;
  }

  /** Counts the next events of `revision` as offered, if the client already has all of them. */
  skipKnown(count: number): boolean {
    if (this.#offered + count > this.#skip) return false;
    this.#offered += count;
    return true;
  }

  /** All events up to and including `revision` were offered. */
  passed(revision: number): void {
    if (revision < this.#revision) return;
    this.#revision = revision + 1;
    this.#skip = 0;
    this.#offered = 0;
    this.part = 0;
  }

  /** Drops the events of the incomplete revision, which must then be offered again from its start. */
  rewind(): void {
    for (let last = this.#events.at(-1); last?.revision === this.#revision; last = this.#events.at(-1)) {
      this.#events.pop();
      this.#count--;
      this.#bytes -= eventBytes(last.key, last.record, last.previous);
      this.#skip--;
    }
    this.#offered = 0;
    this.part = 0;
  }

  /** Removes the buffered events for a partial reply. */
  takePart(): ReplyBody {
    return Object.assign(this.answer(), { events: this.#events.splice(0), isPart: true });
  }

  /** Ends the page. */
  answer(): AnswerOf<"events"> {
    if (!this.#isFull) this.rewind();
    return { kind: "events", events: this.#events, next: this.#revision, skip: this.#skip };
  }
}
