import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { Question } from "../../core/calls/question.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { locate } from "../../core/kv/shards/location.ts";
import { type Consistency, LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { readTarget } from "../arguments/freshness.ts";
import { validateOptions } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { wallMsOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { atKey, type Target } from "../calls/target.ts";
import type { RevisionAtOptions } from "../options.ts";
import type { RevisionAtReply } from "../replies.ts";
import { watchedInterval } from "./watches.ts";

const SHARDED =
  "the range spans several tags of a sharded prefix, whose changes are not totally ordered; specify a key or a tag";

/** Represents the unsharded keys. */
const LOWEST_KEY = Uint8Array.of(0);

/** Returns the owning group's last revision at or before the given time. */
export async function revisionAt(
  caller: Caller,
  time: Date,
  options: RevisionAtOptions,
  consistency: Consistency = LINEARIZABLE,
): Promise<RevisionAtReply> {
  validateOptions("option", options, READ_NAMES.revisionAt);
  const isNamed = [options.key, options.prefix, options.start, options.end].some((one) => one !== undefined);
  const interval = watchedInterval(isNamed ? options : { key: LOWEST_KEY });
  const atMs = wallMsOf(time, "time");
  const ask = async (target: Target): Promise<RevisionAtReply> => {
    const question = { ...watchStart(interval, atMs), consistency };
    const { next, wallMs = atMs } = (await caller.ask(target, question, options)).body;
    return { revision: next - 1, time: new Date(wallMs) };
  };
  const target = readTarget({ consistency: consistency.level });
  // Query the root group first, because its `moved` response refreshes this client's shard map.
  return ask(target).catch((error: unknown) => {
    if (!hasCode(error, "moved")) throw error;
    if (locate(caller.map.prefixes, interval).kind === "spread")
      throw new KvdError(failure("cross_shard", "not_applied", SHARDED));
    return ask(atKey(target, interval.start));
  });
}

/** Queries a group for the start revision of a watch at the given time (default: now). */
export function watchStart({ start, end }: KeyInterval, atMs: number | undefined): Question<"watch"> {
  const page = { from: 0, skip: 0, previous: false, waitMs: 0, limit: 1, bytesMax: 1 };
  return { kind: "watch", start, end, ...page, ...(atMs !== undefined && { atMs }) };
}
