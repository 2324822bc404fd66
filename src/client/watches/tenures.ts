// A shard takes only its current records to its next group. Its earlier changes stay in the history of the group that made them,
// until that is compacted or the group is removed. So a read of the past follows the map's moves backward.

import { equalBytes } from "../../core/base/bytes.ts";
import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { groupOf, isLost, type ShardMap } from "../../core/kv/shards/map.ts";
import type { ShardSet } from "../../core/kv/shards/shard.ts";
import type { EventItem } from "../../core/wire/reply-messages.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Caller } from "../calls/caller.ts";
import type { Share } from "../calls/sections.ts";
import type { RequestOptions } from "../options.ts";
import { watchStart } from "./revision-at.ts";

/** How long a replica that lags may hold a request. */
const WAIT_MS = 100;
const GONE =
  "some of these keys have moved since then, and their former group was removed with its history; use a backup";
const OLD_NODE =
  "some of these keys have moved since then, and a node of their former group runs a release before 0.14.0";

/** A group's revision at some point. If its history begins later, the revision is where it begins. */
export interface Reach {
  readonly revision: number;
  /** Why the history does not reach the point. */
  readonly cut?: KvdError;
}

/** A period in which one group has served some keys. Its changes have revisions above `since` and below `until`. */
export interface Tenure extends Share {
  readonly since: number;
  /** Undefined while the group serves the keys. */
  readonly until?: number;
  /** Set in the earliest tenure of these keys. */
  readonly origin?: Reach;
}

/** Undefined if the point is not one in this group, so that it must precede the keys' arrival. */
export type ReachOf = (share: Share) => Promise<Reach | undefined> | Reach | undefined;

/** The tenures of a share since some point, the latest first for each key. */
export async function tenuresOf(
  past: ShardMap["past"],
  share: Share & Pick<Tenure, "until">,
  reachOf: ReachOf,
  known?: Reach,
): Promise<readonly Tenure[]> {
  const origin = known ?? (await reachOf(share));
  const at = past.findLastIndex((move) => isArrival(move, share) && move.adoptedAt > (origin?.revision ?? 0));
  const [move, { scope }] = [past[at], share];
  if (move === undefined || scope === undefined) {
    if (origin === undefined)
      throw misuse(
        `no revision specified for group ${share.group}, which has stored some of these keys; specify a time instead`,
      );
    return [{ ...share, since: Math.min(origin.revision, share.until ?? origin.revision), origin }];
  }
  const only = (shards: ShardSet) => ({ ...share, scope: { ...scope, shards } });
  const [moved, others] = [only(scope.shards & move.shards), only(scope.shards & ~move.shards)];
  const earlier = past.slice(0, at);
  return [
    { ...moved, since: move.adoptedAt },
    ...(await tenuresOf(earlier, { ...moved, group: move.from, until: move.releasedAt }, reachOf)),
    ...(others.scope.shards === 0n ? [] : await tenuresOf(earlier, others, reachOf, origin)),
  ];
}

export function isArrival(move: ShardMap["past"][number], { group, scope }: Share): boolean {
  if (scope === undefined || move.to !== group) return false;
  return (move.shards & scope.shards) !== 0n && equalBytes(move.prefix, scope.prefix);
}

/** Finds a wall-clock time in each group. */
export function reachAt(caller: Caller, atMs: number, how: RequestOptions): ReachOf {
  return async (share: Share & Pick<Tenure, "until">) => {
    const { start, end, group, scope, until } = share;
    const { map } = caller;
    if (until !== undefined && isGone(map, group)) return cutAt(until, GONE);
    const hasMoved = until !== undefined || map.past.some((move) => isArrival(move, share));
    const question = { ...watchStart({ start, end }, atMs), ...(hasMoved && { ofGroup: true as const }) };
    try {
      const { body } = await caller.ask({ kind: "replica", group, ...(scope && { scope }) }, question, how);
      return { revision: body.next - 1 };
    } catch (error) {
      if (until !== undefined && hasCode(error, "moved")) return cutAt(until, OLD_NODE);
      if (!(error instanceof KvdError && hasCode(error, "compacted") && error.failure.oldest)) throw error;
      return { revision: error.failure.oldest - 1, cut: error };
    }
  };
}

/** Finds where each group's history begins. That needs no clock, so it works while one is wrong. */
export function wholeReach(caller: Caller, how: RequestOptions): ReachOf {
  return async ({ group, until }: Share & Pick<Tenure, "until">) => {
    if (until !== undefined && isGone(caller.map, group)) return cutAt(until, GONE);
    const { body } = await caller.ask({ kind: "replica", group }, { kind: "floor" }, how);
    return { revision: body.compacted };
  };
}

function isGone(map: ShardMap, group: GroupId): boolean {
  return group !== ROOT_GROUP && (groupOf(map, group) === undefined || isLost(map, group));
}

function cutAt(revision: number, why: string): Reach {
  return { revision, cut: new KvdError(failure("compacted", "not_applied", why)) };
}

/** The changes of a tenure, oldest first, with the records that they replaced. */
export async function* changesIn(
  caller: Caller,
  { start, end, group, scope, since, until }: Tenure,
  how: RequestOptions,
): AsyncGenerator<readonly EventItem[], void, undefined> {
  const target = { kind: "replica", group, ...(scope && { scope }) } as const;
  const keys = watchStart({ start, end }, undefined);
  // This waits until a large range delete has removed all its keys.
  const last = until ?? (await caller.ask(target, keys, how)).body.next;
  const page = {
    previous: true,
    previousTtl: true,
    limit: EVENTS_PAGE_MAX,
    bytesMax: EVENTS_PAGE_BYTES_MAX,
  } as const;
  for (let [from, skip] = [since + 1, 0]; from < last;) {
    const question = { ...keys, ...page, from, skip, waitMs: WAIT_MS };
    const { body } = await caller.ask(target, question, { ...how, waitMs: WAIT_MS });
    yield body.events.filter(({ revision }) => revision < last);
    [from, skip] = [body.next, body.skip];
  }
}
