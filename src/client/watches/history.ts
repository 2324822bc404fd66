import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import type { EventItem } from "../../core/wire/reply-messages.ts";
import type { Consistency, Request } from "../../core/wire/request-messages.ts";
import { wholeNumber } from "../arguments/misuse.ts";
import { atOf } from "../arguments/past.ts";
import type { HistoryOptions, RequestOptions } from "../options.ts";
import type { KeyChange, RevisionAtReply } from "../replies.ts";
import { changeOf } from "./watch-poll.ts";

/** The key whose history is read, and the consistency of the read. */
export interface HistoryQuestion {
  readonly key: Uint8Array;
  readonly consistency: () => Consistency;
  readonly revisionAt: (time: Date, how: RequestOptions) => Promise<RevisionAtReply>;
}

export type AskHistory = (
  request: (id: number, timeoutMs: number) => Extract<Request, { kind: "history" }>,
) => Promise<{ readonly events: readonly EventItem[]; readonly more: boolean }>;

/** A key's changes, newest first, page after page. */
export async function* walkHistory(
  { key, consistency, revisionAt }: HistoryQuestion,
  options: HistoryOptions,
  ask: AskHistory,
): AsyncGenerator<KeyChange, void, undefined> {
  const limit = options.limit === undefined ? Number.POSITIVE_INFINITY : wholeNumber(options.limit, "limit");
  let before = options.before === undefined ? 0 : wholeNumber(options.before, "before");
  const { atMs } = atOf(options, "before");
  if (atMs !== undefined) {
    const { timeoutMs, signal } = options;
    const how = { ...(timeoutMs !== undefined && { timeoutMs }), ...(signal && { signal }) };
    before = (await revisionAt(new Date(atMs), how)).revision + 1;
  }
  for (let told = 0; told < limit; ) {
    const pageLimit = Math.min(limit - told, EVENTS_PAGE_MAX);
    const page = { before, limit: pageLimit, bytesMax: EVENTS_PAGE_BYTES_MAX };
    const { events, more } = await ask((id, timeoutMs) => {
      return { kind: "history", id, timeoutMs, key, ...page, consistency: consistency() };
    });
    for (const event of events) yield changeOf(event);
    told += events.length;
    const last = events.at(-1);
    if (!more || last === undefined) return;
    before = last.revision;
  }
}
