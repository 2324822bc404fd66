import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { locate } from "../../core/kv/shards/location.ts";
import { ownerOf, type ShardMap } from "../../core/kv/shards/map.ts";
import { LINEARIZABLE, type Request } from "../../core/wire/request-messages.ts";
import { refuseUnfit } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { wallMsOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import type { Directory } from "../calls/directory.ts";
import { expectBody } from "../calls/exchange.ts";
import type { Section } from "../calls/sections.ts";
import type { Target } from "../calls/target.ts";
import type { RequestOptions, RevisionAtOptions } from "../options.ts";
import type { RevisionAtReply } from "../replies.ts";
import { watchedInterval } from "./watches.ts";

const SHARDED =
  "the range spans several tags of a sharded prefix, whose changes have no single order of revisions; name a key or a tag";

/** Stands for the keys that are not sharded. */
const LOWEST_KEY = Uint8Array.of(0);

/** The last revision at or before a time, in the group that has the keys. */
export async function revisionAt(
  caller: Caller,
  directory: Directory,
  time: Date,
  options: RevisionAtOptions,
): Promise<RevisionAtReply> {
  refuseUnfit("option", options, READ_NAMES.revisionAt);
  const isNamed = [options.key, options.prefix, options.start, options.end].some((one) => one !== undefined);
  const interval = watchedInterval(isNamed ? options : { key: LOWEST_KEY });
  // Home goes first, because its answer `moved` brings this client's map up to date.
  return shareRevisionAt(caller, interval, time, options).catch((error: unknown) => {
    if (!hasCode(error, "moved")) throw error;
    if (locate(directory.shards.map.prefixes, interval).kind === "spread")
      throw new KvdError(failure("cross_shard", "not_applied", SHARDED));
    const group = (map: ShardMap): GroupId => ownerOf(map, interval.start);
    return shareRevisionAt(caller, { ...interval, group }, time, options);
  });
}

/** Asks one group where a watch of these keys would start at this time. */
export async function shareRevisionAt(
  caller: Caller,
  { start, end, ...routing }: Section & Pick<Target, "group">,
  time: Date,
  options: RequestOptions,
): Promise<RevisionAtReply> {
  const atMs = wallMsOf(time, "time");
  const poll = { start, end, atMs, from: 0, skip: 0, previous: false, waitMs: 0, limit: 1, bytesMax: 1 };
  const request = (id: number, timeoutMs: number): Request => {
    return { kind: "watch", id, timeoutMs, ...poll, consistency: LINEARIZABLE };
  };
  const reply = await caller.ask({ kind: "leader", ...routing }, request, options);
  const { next, wallMs = atMs } = expectBody(reply, "events");
  return { revision: next - 1, time: new Date(wallMs) };
}
