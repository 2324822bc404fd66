// `42` is the id of the last event of revision 42, and `42.3` that of the third of several. Under a sharded prefix the id is a
// cursor. Scripts read these ids as revisions, and every release must accept them, so they cannot name their cluster.

import type { WatchEvent } from "../../../client/replies.ts";
import { Watch } from "../../../client/watches/watch.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { badRequest, HttpError } from "../http/http-error.ts";
import type { Input } from "../http/route.ts";

/**
 * The id of a stream's last event is this prefix and an error code. EventSource reconnects whenever a stream ends, and
 * stops only when the gateway refuses that id.
 */
export const ENDED = "ended:";

/** Where a watch begins: at revision `from`, after its first `skip` changes. */
export interface Start {
  readonly from: number | undefined;
  readonly skip: number;
  /** Replaces `from` and `skip` under a sharded prefix. */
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
  if (id.startsWith("c")) return { from: undefined, skip: 0, cursor: id };
  const [, digits = "", skip] = /^(\d+)(?:\.(\d{1,6}))?$/.exec(id) ?? [];
  const revision = wholeNumberOf(digits);
  if (revision === undefined) throw badRequest(`Last-Event-ID: ${id}: invalid watch event id`);
  // While a watch waits for a future revision, its progress events have the id before that one.
  const wasReached = revision + 1 !== from;
  return skip === undefined
    ? { from: revision + 1, skip: 0, wasReached }
    : { from: revision, skip: Number(skip), wasReached };
}

/** The events of a watch that the client does not have yet, each with the id from which to resume after it. */
export async function* eventsWithIds(
  watch: Watch,
  { from, skip }: Start,
): AsyncGenerator<{ readonly event: WatchEvent; readonly id: string }, void, undefined> {
  let revision = 0;
  let count = 0;
  for await (const event of watch) {
    if (event.kind === "progress") {
      // Its id would take the client back to the start of the revision.
      if (Watch.isMidRevision(watch) || (skip > 0 && event.revision + 1 === from)) continue;
      yield { event, id: watch.cursor ?? `${event.revision}` };
      continue;
    }
    count = event.revision === revision ? count + 1 : 1;
    revision = event.revision;
    if (revision === from && count <= skip) continue;
    yield { event, id: watch.cursor ?? (event.endsRevision ? `${revision}` : `${revision}.${count}`) };
  }
}
