import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { WATCH_WAIT_MS_MAX } from "../../core/base/limits.ts";
import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { positiveRevision, validateOptions, wholeNumber } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import type { ChangesOptions } from "../options.ts";
import type { ChangesPage } from "../replies.ts";
import { eventsOf, pollPage } from "./watch-poll.ts";
import { watchedInterval } from "./watches.ts";

const SHARDED = "the range overlaps a sharded prefix, whose changes are not totally ordered";

/** Polls a watch once, for callers that track their own position. */
export async function changesPage(caller: Caller, options: ChangesOptions): Promise<ChangesPage> {
  validateOptions("option", options, READ_NAMES.changes);
  const interval = watchedInterval(options);
  const waitMs = Math.min(Math.ceil(options.waitMs ?? 0), WATCH_WAIT_MS_MAX);
  const { previous = false, timeoutMs = caller.timeoutMs } = options;
  const plan = { ...atOf(options, "from"), previous, consistency: LINEARIZABLE };
  const from = options.from === undefined ? 0 : positiveRevision(options.from);
  const poll = { ...interval, from, skip: wholeNumber(options.skip ?? 0, "skip"), waitMs, timeoutMs };
  const { events, next, skip } = await pollPage(caller, plan, poll, options).catch((error: unknown) => {
    throw hasCode(error, "moved") ? new KvdError(failure("cross_shard", "not_applied", SHARDED)) : error;
  });
  return { changes: eventsOf(events, next).filter((event) => event.kind !== "progress"), next, skip };
}
