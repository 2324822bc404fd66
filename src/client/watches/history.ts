import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { consistencyOf, continuedFrom, readTarget } from "../arguments/freshness.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { atKey } from "../calls/target.ts";
import type { Bytes, HistoryOptions } from "../options.ts";
import type { KeyChange } from "../replies.ts";
import { revisionAt } from "./revision-at.ts";
import { changeOf } from "./watch-poll.ts";

/** Iterates over a key's changes, newest first. Throws synchronously for an invalid key or unknown option. */
export function historyOf(caller: Caller, key: Bytes, options: HistoryOptions) {
  consistencyOf(options, READ_NAMES.history);
  return walk(caller, bytesOf(key), { ...options });
}

async function* walk(
  caller: Caller,
  key: Uint8Array,
  options: HistoryOptions,
): AsyncGenerator<KeyChange, void, undefined> {
  const limit = options.limit === undefined ? Number.POSITIVE_INFINITY : wholeNumber(options.limit, "limit");
  let before = options.before === undefined ? 0 : wholeNumber(options.before, "before");
  const { atMs } = atOf(options, "before");
  let consistency = consistencyOf(options, READ_NAMES.history);
  const continueBefore = (revision: number): void => {
    before = revision;
    consistency = consistencyOf(continuedFrom(options, revision - 1), READ_NAMES.history);
  };
  if (atMs !== undefined) {
    const asked = { ...requestOptionsOf(options), key };
    continueBefore((await revisionAt(caller, new Date(atMs), asked, consistency)).revision + 1);
  }
  const target = atKey(readTarget(options), key);
  for (let told = 0; told < limit;) {
    const page = { before, limit: Math.min(limit - told, EVENTS_PAGE_MAX), bytesMax: EVENTS_PAGE_BYTES_MAX };
    const question = { kind: "history", key, ...page, consistency } as const;
    const { events, more } = (await caller.ask(target, question, options)).body;
    for (const event of events) yield changeOf(event);
    told += events.length;
    const last = events.at(-1);
    if (!more || last === undefined) return;
    continueBefore(last.revision);
  }
}
