import { equalBytes } from "../../../core/base/bytes.ts";
import type { Failure } from "../../../core/base/errors.ts";
import { compacted } from "../../../core/base/errors.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { keyAccess } from "../../../core/kv/access/key-access.ts";
import type { EventReader } from "../../../core/kv/history/change-record.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { crossShard, locate, overlapsPrefix } from "../../../core/kv/shards/location.ts";
import { movedAway, type OwnedShards, type Transfer } from "../../../core/kv/shards/owned-shards.ts";
import { ALL_SHARDS, entryFor, type ShardSet, shardBit } from "../../../core/kv/shards/shard.ts";
import type { WatchRequest } from "../../../core/wire/request-messages.ts";
import type { ReadRequest } from "./waiting-reads.ts";

/** Determines which reads a group may serve, given its shards. Check immediately before reading the state. */

/** Why this group cannot serve a read. */
export function readRefusal(ownedShards: OwnedShards, request: ReadRequest): Failure | undefined {
  const interval = ownedShards.isWhole && request.scope === undefined ? undefined : keysRead(request);
  if (interval === undefined) return undefined;
  const { scope } = request;
  const named = scope && locate([scope], interval);
  // Only the group's own prefixes can show that the keys have one tag.
  const location = named?.kind === "spread" ? named : locate(ownedShards.held, interval);
  // A client that compares revisions has queried each group separately.
  const since =
    request.kind === "range" && request.since !== undefined ? request.since || request.revision : undefined;
  if (
    location.kind === "spread" &&
    since === undefined &&
    ("revision" in request || request.consistency.minRevision !== undefined)
  )
    return crossShard(
      "a range with an explicit revision spans several tags (only braces fix the tag of a range)",
      location.prefix,
    );
  const isServed =
    scope !== undefined && location.kind === "spread"
      ? ownedShards.servesAll(scope)
      : location.kind !== "spread" && ownedShards.serves(interval.start);
  if (!isServed) return movedAway(ownedShards);
  if (since === undefined) return undefined;
  // Before the shard arrived, these keys changed in another group, whose revisions are meaningless here.
  const arrival = lastArrival(ownedShards, request) ?? 0;
  return since < arrival ? compacted(since, arrival + 1) : undefined;
}

/** The history visible to a read. Changes from before its keys moved to this group count as compacted. */
export function changesSinceArrival(
  ownedShards: OwnedShards,
  request: ReadRequest,
  events: EventReader,
): EventReader {
  const arrival = lastArrival(ownedShards, request);
  if (arrival === undefined) return events;
  return {
    get revision() {
      return events.revision;
    },
    get compacted() {
      return Math.max(events.compacted, arrival - 1);
    },
    growth: events.growth,
    events: (from) => events.events(from),
    rows: (from, part) => events.rows(from, part),
    at: (key, revision, budget) => events.at(key, revision, budget),
    seek: (key, revision, budget, cursor) => events.seek(key, revision, budget, cursor),
    firstAfter: (key, revision, work, budget) => events.firstAfter(key, revision, work, budget),
    replacedBy: (change, budget) => events.replacedBy(change, budget),
    newest: (key) => events.newest(key),
    authorOf: (change) => events.authorOf(change),
  };
}

/** The revision at which the last of a read's keys moved to this group, if the history records such a move. */
export function lastArrival(ownedShards: OwnedShards, request: ReadRequest): number | undefined {
  const interval = keysRead(request);
  return (
    interval &&
    ownedShards.transfersOf(interval, request.scope).findLast(({ isArrival }) => isArrival)?.revision
  );
}

/**
 * The revision at which the first of a watch's shards leaves this group, or infinity. The group has all of the watch's
 * changes below it. Returns a refusal if the group did not own all those shards at the start revision.
 */
export function watchEnd(ownedShards: OwnedShards, request: WatchRequest): number | Failure {
  const later = ownedShards
    .transfersOf(request, request.scope)
    .filter(({ revision, isArrival }) => revision >= request.from + (isArrival ? 1 : 0));
  const [first] = later;
  if (finishesRevision(ownedShards, request, later)) return first?.revision ?? Number.POSITIVE_INFINITY;
  if (first === undefined) return readRefusal(ownedShards, request) ?? Number.POSITIVE_INFINITY;
  const { prefix } = request.scope ?? first;
  // Shards of different prefixes cannot be compared. Both occur here when a merged prefix overlaps a later one.
  const foreign = later.findLast((one) => !equalBytes(one.prefix, prefix));
  const location = locate([{ prefix }], request);
  const wanted = location.kind === "tag" ? shardBit(location.shard) : request.scope?.shards;
  if (wanted === undefined) return movedAway(ownedShards);
  if (foreign !== undefined) return compacted(request.from, foreign.revision + 1);
  return (heldBefore(ownedShards, prefix, later) & wanted) === wanted && first.revision > request.from
    ? first.revision
    : movedAway(ownedShards);
}

/**
 * Whether a watch is inside a revision from before its keys were sharded. It has counted the changes of its whole interval, and
 * could not divide that count among the parts.
 */
function finishesRevision(
  ownedShards: OwnedShards,
  request: WatchRequest,
  later: readonly Transfer[],
): boolean {
  if (request.skip === 0 || request.scope !== undefined || ownedShards.group !== ROOT_GROUP) return false;
  return (
    later[0]?.revision !== request.from &&
    [...ownedShards.held, ...later].every(
      ({ prefix }) =>
        !overlapsPrefix(request, prefix) || heldBefore(ownedShards, prefix, later) === ALL_SHARDS,
    )
  );
}

/** The shards of a prefix that a group held before these transfers. */
function heldBefore({ held, group }: OwnedShards, prefix: Uint8Array, later: readonly Transfer[]): ShardSet {
  return later
    .filter((transfer) => equalBytes(transfer.prefix, prefix))
    .reduceRight(
      (then, { isArrival, shards }) => (isArrival ? then & ~shards : then | shards),
      entryFor(held, prefix)?.shards ?? (group === ROOT_GROUP ? ALL_SHARDS : 0n),
    );
}

function keysRead(request: ReadRequest): KeyInterval | undefined {
  if (request.kind === "watch" && request.ofGroup && request.from === 0) return undefined;
  if ("key" in request) return keyAccess("read", request.key);
  return "start" in request ? request : undefined;
}
