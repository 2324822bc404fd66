// `42` is the id of the last event of revision 42, and `42.3` that of the third of several. Under a sharded prefix the id is a
// cursor, and deep in a large revision `CURSOR~PART.300`, where PART identifies the revision and its group and shards.
// Scripts read these ids as revisions, and every release must accept them, so they cannot name their cluster.

import type { WatchEvent } from "../../../client/replies.ts";
import { Watch } from "../../../client/watches/watch.ts";
import { BOUNDS } from "../../../core/base/bounds.ts";
import { shortCrc32 } from "../../../core/base/crc32.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import { badRequest, HttpError } from "../http/http-error.ts";
import type { Input } from "../http/route.ts";

/**
 * The id of a stream's last event is this prefix and an error code. EventSource reconnects whenever a stream ends, and
 * stops only when the gateway refuses that id.
 */
export const ENDED = "ended:";

/** Where a watch begins: at revision `from` or the cursor, after the first `skip` changes of `part`. */
export interface Start {
  readonly from: number | undefined;
  readonly skip: number;
  readonly part?: string;
  /** Replaces `from` under a sharded prefix. */
  readonly cursor?: string | undefined;
  /** Whether `from` comes from an earlier response, so that the cluster must have reached it. */
  readonly wasReached?: boolean;
}

/** The start that a request asks for. Throws an HttpError for an invalid id. */
export function startOf({ query, headers }: Input): Start {
  const from = query.integer("from", 1, Number.MAX_SAFE_INTEGER);
  if (headers["last-event-id"] === undefined) return { from, skip: 0, cursor: query.text("cursor") };
  const id = `${headers["last-event-id"]}`;
  if (id.startsWith(ENDED)) {
    const message = "this watch has ended; read the keys again, and start a new one without Last-Event-ID";
    throw new HttpError(410, id.slice(ENDED.length, 40), message);
  }
  if (id.startsWith("c")) {
    const [, part = "", count = 0] = /~(\w+)\.(\d{1,6})$/.exec(id) ?? [];
    return { from: undefined, skip: Number(count), part, cursor: id };
  }
  const [, digits = "", skip] = /^(\d+)(?:\.(\d{1,6}))?$/.exec(id) ?? [];
  const revision = wholeNumberOf(digits);
  if (revision === undefined) throw badRequest(`Last-Event-ID: ${id}: invalid watch event id`);
  // While a watch waits for a future revision, its progress events have the id before that one.
  const wasReached = revision + 1 !== from;
  return skip === undefined
    ? { from: revision + 1, skip: 0, wasReached }
    : { from: revision, skip: Number(skip), part: `${revision}`, wasReached };
}

/** The events of a watch that the client does not have yet. `id` gives the position after one, until the next is read. */
export async function* eventsWithIds(
  watch: Watch,
  start: Start,
  { repeatedChanges } = BOUNDS,
): AsyncGenerator<{ readonly event: WatchEvent; readonly id: () => string }, void, undefined> {
  let { skip } = start;
  let current = { revision: 0, lane: undefined as string | undefined, count: 0 };
  const part = (): string =>
    current.lane === undefined
      ? `${current.revision}`
      : shortCrc32(textBytes(`${current.revision} ${current.lane}`), 0).toString(36);
  const idOf = (event: WatchEvent): string => {
    const { cursor } = watch;
    const count = event.kind === "progress" || event.endsRevision ? 0 : current.count;
    if (cursor === undefined) return count === 0 ? `${event.revision}` : `${part()}.${count}`;
    // Earlier releases reject a cursor with a count, so it is added only where repeating the changes could prevent progress.
    if (repeatedChanges.isExceededBy(count)) return `${cursor}~${part()}.${count}`;
    // Until its group has answered, the start's count must survive the events of other groups.
    return skip > 0 ? `${cursor}~${start.part}.${skip}` : cursor;
  };
  for await (const event of watch) {
    const { revision } = event;
    if (event.kind === "progress") {
      // Its id would take the client back to the start of the revision.
      if (Watch.isMidRevision(watch) || (skip > 0 && revision + 1 === start.from)) continue;
    } else {
      const lane = Watch.laneName(watch);
      const continues = revision === current.revision && lane === current.lane;
      current = { revision, lane, count: continues ? current.count + 1 : 1 };
      if (skip > 0 && part() === start.part) {
        if (current.count >= skip || event.endsRevision) skip = 0;
        continue;
      }
    }
    yield { event, id: () => idOf(event) };
  }
}
