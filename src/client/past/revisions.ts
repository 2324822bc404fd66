import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { pointInTimeOf } from "../../core/base/text/point-in-time.ts";
import { wholeNumberOf } from "../../core/base/text/whole-number.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import { hasPrefix } from "../../core/kv/shards/shard.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { misuse, objectOf, wholeNumber } from "../arguments/misuse.ts";
import { wallMsOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { type Share, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { PastPoint, RequestOptions, Revisions, RevisionsOptions } from "../options.ts";
import { throughMoves } from "../ranges/ranges.ts";
import type { Shards } from "../shards.ts";
import { watchStart } from "../watches/revision-at.ts";
import { type ReachOf, reachAt, type Tenure, tenuresOf } from "../watches/tenures.ts";
import type { WatchPosition } from "../watches/watch-position.ts";
import { watchedInterval } from "../watches/watches.ts";

const SEVERAL_GROUPS =
  "these keys span several groups of a sharded prefix, and each group has its own revisions; specify a time instead";
const MOVED = "some of these keys moved to another group during the read; try again";

export interface PastSource {
  readonly caller: Caller;
  readonly shards: Pick<Shards, "view">;
}

/** The sections of an interval in key order, each divided among its groups. */
export type Layout = readonly (readonly Share[])[];

export async function layoutOf(
  source: PastSource,
  interval: KeyInterval,
  how: RequestOptions,
): Promise<Layout> {
  await source.shards.view(how);
  return layoutIn(source.caller.map, interval);
}

export function layoutIn(map: ShardMap, interval: KeyInterval): Layout {
  // The history of a merged prefix is still in its former groups.
  const merged = map.past.filter(({ prefix }) =>
    map.prefixes.every((other) => !hasPrefix(prefix, other.prefix) && !hasPrefix(other.prefix, prefix)),
  );
  return sectionsOf([...map.prefixes, ...merged.toReversed()], interval).map((section) =>
    sharesOf(map, section),
  );
}

export function revisionsOf(source: PastSource, options: RevisionsOptions): Promise<Revisions> {
  const how = requestOptionsOf(options);
  return throughMoves(source.caller, how, async () =>
    revisionsIn(
      (
        await historyAt(source, await layoutOf(source, watchedInterval(options), how), options.at, how)
      ).flat(),
    ),
  );
}

/** For each section, the tenures since a point in the past, or since now. Throws if that point is not retained. */
export async function historyAt(
  { caller }: PastSource,
  layout: Layout,
  point: PastPoint | undefined,
  how: RequestOptions,
): Promise<readonly (readonly Tenure[])[]> {
  const sections = await tenuresIn(caller, layout, reachOf(caller, point, how));
  const starts = sections.flat().filter(({ origin }) => origin !== undefined);
  for (const { origin } of starts) if (origin?.cut) throw origin.cut;
  if (typeof point === "number" && new Set(starts.map(({ group }) => group)).size > 1)
    throw new KvdError(failure("cross_shard", "not_applied", SEVERAL_GROUPS));
  return sections;
}

function tenuresIn(caller: Caller, layout: Layout, reachOf: ReachOf): Promise<(readonly Tenure[])[]> {
  return Promise.all(
    layout.map(async (shares) =>
      (await Promise.all(shares.map((share) => tenuresOf(caller.map.past, share, reachOf)))).flat(),
    ),
  );
}

function reachOf(caller: Caller, point: PastPoint | undefined, how: RequestOptions): ReachOf {
  if (point === undefined)
    return async ({ start, end, ...routing }) => {
      const { body } = await caller.ask(
        { kind: "replica", ...routing },
        watchStart({ start, end }, undefined),
        how,
      );
      return { revision: body.next - 1 };
    };
  if (isTime(point)) return reachAt(caller, wallMsOf(point, "the time"), how);
  // A group that the revisions do not name had none of the keys yet.
  return ({ group }) =>
    typeof point !== "number" && point[group] === undefined
      ? undefined
      : { revision: revisionIn(point, group) };
}

/** The revision of each group that held some of the keys at the tenures' start. */
export function revisionsIn(tenures: readonly Tenure[]): Revisions {
  const entries = tenures.flatMap(({ group, origin }) => (origin ? [[group, origin.revision] as const] : []));
  const isOneGroup = new Set(tenures.map(({ group }) => group)).size === 1;
  return isOneGroup ? Math.max(...entries.map(([, revision]) => revision)) : Object.fromEntries(entries);
}

/** Where a watch finds the changes of these tenures. */
export function positionOf(tenures: readonly Tenure[]): WatchPosition {
  return tenures.flatMap(({ start, end, scope, since, origin }) =>
    origin ? { start, end, ...(scope && { scope }), from: since + 1 } : [],
  );
}

/** The first revision after a point in the past, or after now, for each key. */
export function positionAfter(
  source: PastSource,
  interval: KeyInterval,
  point: PastPoint | undefined,
  how: RequestOptions,
): Promise<WatchPosition> {
  return throughMoves(source.caller, how, async () =>
    positionOf((await historyAt(source, await layoutOf(source, interval, how), point, how)).flat()),
  );
}

/** The first revision after a time for each key, or its oldest one if its history begins later. */
export function firstRetainedAfter(
  source: PastSource,
  interval: KeyInterval,
  atMs: number,
  how: RequestOptions,
): Promise<WatchPosition> {
  const { caller } = source;
  return throughMoves(caller, how, async () =>
    positionOf(
      (await tenuresIn(caller, await layoutOf(source, interval, how), reachAt(caller, atMs, how))).flat(),
    ),
  );
}

/** Avoids `instanceof`, which fails for a Date from another realm. */
function isTime(point: PastPoint): point is Date {
  return typeof point !== "number" && "getTime" in objectOf(point, "a point in time other than a revision");
}

/** The revision of one group. */
export function revisionIn(revisions: Revisions, group: GroupId): number {
  if (typeof revisions === "number") return wholeNumber(revisions, "the revision");
  const revision = revisions[group];
  if (revision !== undefined) return wholeNumber(revision, `the revision of group ${group}`);
  throw misuse(
    `no revision specified for group ${group}, which now stores some of these keys; specify a time instead`,
  );
}

/** Waiting for the move would not help, because a diff has fixed its groups. */
export function throwMoved(error: unknown): never {
  throw hasCode(error, "moved") ? new KvdError(failure("compacted", "not_applied", MOVED)) : error;
}

/** `41`, or `1=530,2=611` for the groups 1 and 2. */
export function formatRevisions(revisions: Revisions): string {
  if (typeof revisions === "number") return `${revisions}`;
  return Object.entries(revisions)
    .map(([group, revision]) => `${group}=${revision}`)
    .join(",");
}

/** The inverse of `formatRevisions`; undefined for any other text. */
export function parseRevisions(text: string): Revisions | undefined {
  if (!/^\d{1,9}=\d{1,16}(?:,\d{1,9}=\d{1,16})*$/.test(text)) return wholeNumberOf(text);
  return Object.fromEntries(text.split(",").map((part) => part.split("=").map(Number)));
}

/** Revisions, or a time in one of the forms of `pointInTimeOf`; undefined for any other text. */
export function parsePoint(text: string, now: Date): PastPoint | undefined {
  return parseRevisions(text) ?? pointInTimeOf(text, now);
}
