import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX, WATCH_WAIT_MS_MAX } from "../../core/base/limits.ts";
import { invalidRangeReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { positiveRevision, refuseUnfit, wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { expectBody } from "../calls/exchange.ts";
import type { ChangesOptions } from "../options.ts";
import type { ChangesPage } from "../replies.ts";
import { eventsOf } from "./watch-poll.ts";

const SHARDED = "the range reaches into a sharded prefix, whose changes have no single order";

/** Makes one poll of a watch, for a caller that keeps the position itself. */
export async function changesPage(caller: Caller, options: ChangesOptions): Promise<ChangesPage> {
  refuseUnfit("option", options, READ_NAMES.changes);
  const interval = intervalOf(options);
  const invalid = invalidRangeReason(interval);
  if (invalid !== undefined) throw new KvdError(invalid);
  const waitMs = Math.min(Math.ceil(options.waitMs ?? 0), WATCH_WAIT_MS_MAX);
  const poll = {
    ...interval,
    ...atOf(options, "from"),
    from: options.from === undefined ? 0 : positiveRevision(options.from),
    skip: wholeNumber(options.skip ?? 0, "skip"),
    previous: options.previous ?? false,
    waitMs,
    limit: EVENTS_PAGE_MAX,
    bytesMax: EVENTS_PAGE_BYTES_MAX,
    consistency: LINEARIZABLE,
  };
  const reply = await caller
    .ask({ kind: "replica" }, (id, timeoutMs) => ({ kind: "watch", id, timeoutMs, ...poll }), {
      ...options,
      waitMs,
      timeoutMs: waitMs + (options.timeoutMs ?? caller.timeoutMs),
    })
    .catch((error: unknown) => {
      throw hasCode(error, "moved") ? new KvdError(failure("cross_shard", "not_applied", SHARDED)) : error;
    });
  const { events, next, skip } = expectBody(reply, "events");
  return { changes: eventsOf(events, next).filter((event) => event.kind !== "progress"), next, skip };
}
