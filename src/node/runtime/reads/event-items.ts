// Changes as replies carry them, in a watch and in a read of the history.

import type { Bounds } from "../../../core/base/bounds.ts";
import type { ChangeRecord, EventReader } from "../../../core/kv/history/change-record.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { EventItem } from "../../../core/wire/reply-messages.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";

/** The approximate overhead of an event in a reply, excluding its key and values. */
const EVENT_BYTES = 64;

/** The size that a request asks for. */
export type PageSize = Pick<WatchRequest, "limit" | "bytesMax">;

/** Whether one more event would overfill a page that has `count` events. `bytes` includes that event. */
export function isPageFull(size: PageSize, bounds: Bounds, count: number, bytes: number): boolean {
  if (count === 0) return false;
  if (bounds.pageEvents.isReachedBy(count) || bounds.pageEventBytes.isExceededBy(bytes)) return true;
  return count >= size.limit || bytes > size.bytesMax;
}

/** The approximate size of an event in a reply. */
export function eventBytes(key: Uint8Array, record: KeyRecord | undefined, previous?: KeyRecord): number {
  return EVENT_BYTES + key.length + (record?.value.length ?? 0) + (previous?.value.length ?? 0);
}

/** A change in reply format, with its author's name. */
export function eventItem(
  change: ChangeRecord,
  previous: KeyRecord | undefined,
  authorOf: EventReader["authorOf"],
): EventItem {
  const { key, revision, record, previousRevision, wallMs, timeLeftMs, effectiveRevision, effectiveMs } =
    change;
  if (wallMs === undefined) return { key, revision, record, previousRevision, previous };
  const author = authorOf(change);
  const item =
    author === undefined
      ? { key, revision, record, previousRevision, previous, wallMs }
      : { key, revision, record, previousRevision, previous, wallMs, author };
  if (effectiveRevision !== undefined)
    return { ...item, effectiveRevision, effectiveMs: effectiveMs ?? wallMs };
  return timeLeftMs === undefined ? item : { ...item, timeLeftMs };
}
