import { offsetSlot, type Slot } from "../../base/ids.ts";
import { PAGE_BYTES_MAX, PAGE_SLOTS_MAX } from "../../base/limits.ts";
import type { ChosenMessage, FetchMessage } from "../messages.ts";

const PAGES_MIN = 2;
/** Approximate bytes of large messages that the transport sends without waiting for an acknowledgement. */
const WINDOW_BYTES_MAX = 8 * PAGE_BYTES_MAX;
/** A range is sized to fill this fraction of a page, so that it still fits when its values are a little larger. */
const PAGE_PART = 7 / 8;

type Range = NonNullable<FetchMessage["range"]>;

interface PageRequest extends Range {
  readonly sentMs: number;
  /** Buffered until the preceding slots are learned. */
  page: ChosenMessage | undefined;
}

/**
 * The slot ranges that a lagging member has requested. Requests are pipelined, so that throughput is independent of
 * round-trip time. Pages may arrive out of order, but are learned in order. The window grows while pages arrive
 * quickly. It holds at most one page for each range, which bounds its memory.
 */
export class PageWindow {
  /** The requested ranges, which are non-empty, ascending and contiguous. */
  private _asked: PageRequest[] = [];
  /** At least PAGES_MIN. `_asked` may be longer for a while after this has decreased. */
  private _pages = PAGES_MIN;
  /** From 1 to PAGE_SLOTS_MAX. */
  private _rangeSlots = 1;
  private readonly _timeoutMs: number;

  /** `first` is the page before the window. Later pages time out after `timeoutMs`. */
  constructor(first: ChosenMessage, timeoutMs: number) {
    this._timeoutMs = timeoutMs;
    this._fitTo(first);
  }

  get isEmpty(): boolean {
    return this._asked.length === 0;
  }

  isLate(nowMs: number): boolean {
    return this._asked.some(({ page, sentMs }) => page === undefined && nowMs - sentMs >= this._timeoutMs);
  }

  /** Buffers the page if its range is outstanding. The page must not be empty. */
  add(page: ChosenMessage, nowMs: number): void {
    const asked = this._asked.find(({ start }) => start === page.from);
    if (asked === undefined) return;
    asked.page = page;
    this._pages += nowMs - asked.sentMs < this._timeoutMs / 2 ? 1 : -1;
    this._fitTo(page);
  }

  /** The page that continues the log, if it has arrived. Learn it before the next call. */
  next(learned: Slot): ChosenMessage | undefined {
    this._asked = this._asked.filter(({ end }) => end > learned);
    const page = this._asked[0]?.page;
    return page !== undefined && page.from + page.values.length > learned ? page : undefined;
  }

  /** Returns the next ranges to request. Call when `next` has no page. The source has the slots below `available`. */
  fill(learned: Slot, available: number, nowMs: number): readonly Range[] {
    const [first] = this._asked;
    const added: PageRequest[] = [];
    // The page covered only part of its range.
    if (first?.page !== undefined) {
      this._asked[0] = { start: learned, end: first.end, sentMs: nowMs, page: undefined };
      added.push(this._asked[0]);
    }
    while (this._asked.length < this._pages) {
      const start = this._asked.at(-1)?.end ?? learned;
      const asked = { start, end: offsetSlot(start, this._rangeSlots), sentMs: nowMs, page: undefined };
      if (asked.end > available) break;
      this._asked.push(asked);
      added.push(asked);
    }
    return added.map(({ start, end }) => ({ start, end }));
  }

  /** Estimates the size of upcoming values from this page. */
  private _fitTo({ values }: ChosenMessage): void {
    const slotBytes = values.reduce((sum, { bytes }) => sum + bytes.length, 1) / values.length;
    const slots = Math.floor((PAGE_PART * PAGE_BYTES_MAX) / slotBytes);
    this._rangeSlots = Math.max(1, Math.min(PAGE_SLOTS_MAX, slots));
    const pagesMax = Math.floor(WINDOW_BYTES_MAX / Math.max(PAGE_BYTES_MAX, slotBytes));
    this._pages = Math.max(PAGES_MIN, Math.min(pagesMax, this._pages));
  }
}
