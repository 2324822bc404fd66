import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { pointInTimeOf } from "../../core/base/text/point-in-time.ts";
import { wholeNumberOf } from "../../core/base/text/whole-number.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { misuse, objectOf, wholeNumber } from "../arguments/misuse.ts";
import { wallMsOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { type Share, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { PastPoint, RequestOptions, Revisions, RevisionsOptions } from "../options.ts";
import { throughMoves } from "../ranges/ranges.ts";
import type { Shards } from "../shards.ts";
import { watchStart } from "../watches/revision-at.ts";
import type { Mark, WatchPosition } from "../watches/watch-position.ts";
import { watchedInterval } from "../watches/watches.ts";

const SEVERAL_GROUPS =
  "these keys span several groups of a sharded prefix, and each group has its own revisions; specify a time instead";
const MOVED =
  "some of these keys have moved to another group since then, and history is available only since a key's last move";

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
  const { map } = source.caller;
  return sectionsOf(map.prefixes, interval).map((section) => sharesOf(map, section));
}

export async function revisionsOf(source: PastSource, options: RevisionsOptions): Promise<Revisions> {
  const how = requestOptionsOf(options);
  return revisionsAt(source, await layoutOf(source, watchedInterval(options), how), options.at, how);
}

/** Returns each group's revision, either now or at a point in the past. */
export async function revisionsAt(
  { caller }: PastSource,
  layout: Layout,
  point: PastPoint | undefined,
  how: RequestOptions,
): Promise<Revisions> {
  const shares = layout.flat();
  const isOneGroup = new Set(shares.map(({ group }) => group)).size === 1;
  if (typeof point === "number" && !isOneGroup)
    throw new KvdError(failure("cross_shard", "not_applied", SEVERAL_GROUPS));
  const entries = await Promise.all(
    shares.map(async ({ start, end, ...routing }): Promise<readonly [GroupId, number]> => {
      if (point !== undefined && !isTime(point)) return [routing.group, revisionIn(point, routing.group)];
      const question = watchStart({ start, end }, point && wallMsOf(point, "the time"));
      const { body } = await caller.ask({ kind: "replica", ...routing }, question, how).catch(throwMoved);
      return [routing.group, body.next - 1];
    }),
  );
  return isOneGroup ? Math.max(...entries.map(([, revision]) => revision)) : Object.fromEntries(entries);
}

/** The first revision after a time in each group, or its oldest one if its history begins later. */
export function firstRetainedAfter(
  source: PastSource,
  interval: KeyInterval,
  atMs: number,
  how: RequestOptions,
): Promise<WatchPosition> {
  const markOf = async (share: Share): Promise<Mark> => {
    const { start, end, ...routing } = share;
    try {
      const { body } = await source.caller.ask({ kind: "replica", ...routing }, watchStart(share, atMs), how);
      return { ...share, from: body.next };
    } catch (error) {
      const from = error instanceof KvdError && hasCode(error, "compacted") && error.failure.oldest;
      if (!from) throw error;
      return { ...share, from };
    }
  };
  return throughMoves(source.caller, how, async () =>
    Promise.all((await layoutOf(source, interval, how)).flat().map(markOf)),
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

/** Waiting for the move would not help, because a shard's new owner does not have its history. */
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
