// Lists the changes of a period: from the cluster's history if it has them all, and otherwise first from a backup. If the backup
// has no gap since the history's start, it is read to its end, because that start advances meanwhile. Otherwise the history
// takes over at its start. They meet at a revision, because a time cannot separate the changes of one millisecond.
// A watch reads the history, because it also follows the shards of a prefix through their groups.

import type { WatchOptions } from "../../client/options.ts";
import { Watch } from "../../client/watches/watch.ts";
import { formatCursor } from "../../client/watches/watch-cursor.ts";
import { nextRevisionOf, type WatchPosition } from "../../client/watches/watch-position.ts";
import { watchedInterval } from "../../client/watches/watches.ts";
import { compareBytes } from "../../core/base/bytes.ts";
import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { locate } from "../../core/kv/shards/location.ts";
import { isBefore } from "../backup/format/positions.ts";
import { areMarksPast } from "../backup/run/change-feed.ts";
import type { DirectoryBackup } from "./backup.ts";
import { clusterTimeOf } from "./cluster-time.ts";
import { type Keys, selectionOf, type Taker, type Window, writeOf } from "./writes.ts";

/** Only a response without changes shows that a watch has reached the present. */
const WAIT_MS = 20;
const PAGE_WRITES = 256;
/** The start of the history can advance between finding it and reading from it. */
const ATTEMPTS_MAX = 5;
const OUTRUN = "the history keeps being compacted; try again";

/** A time whose changes are missing. The bounds are inclusive. */
export interface Gap {
  readonly fromMs: number;
  readonly untilMs: number;
}

type Start = Pick<WatchOptions, "from" | "at" | "cursor">;
type Period = Window & { readonly untilMs: number };

/** A backup of this cluster, or of the one from which it was restored. */
export interface RelatedBackup {
  readonly backup: DirectoryBackup;
  readonly isOwn: boolean;
}

/** Where the history takes over. It has every change after `fromMs`, and possibly earlier ones. */
interface Handover {
  readonly marks: WatchPosition;
  readonly fromMs: number;
}

/** Passes on the changes of each key in order, oldest first. `openBackup` is called only if the history begins too late. */
export async function visitChanges(
  keys: Keys,
  period: Period,
  openBackup: () => Promise<RelatedBackup | undefined>,
  take: Taker,
): Promise<readonly Gap[]> {
  const read = (start: Start, saved: WatchPosition = []) => readHistory(keys, { start, saved, period }, take);
  if ((await read({ at: new Date(period.sinceMs - 1) })) || (await read({ from: 1 }))) return [];
  const oldest = await historyStart(keys, period.sinceMs);
  // A watch cannot start at a time before a shard moved, although its former group has the changes.
  const { backup, isOwn } = (oldest.fromMs < period.sinceMs ? undefined : await openBackup()) ?? {};
  // A backup from before a restore cannot vouch for what this cluster did.
  const own = isOwn ? backup : undefined;
  const isCovered = own !== undefined && (await beginsBy(keys, own, oldest));
  const handover = isCovered ? { marks: own.marks, fromMs: own.untilMs } : oldest;
  const untilMs = isCovered ? period.untilMs : Math.min(period.untilMs, oldest.fromMs);
  let beforeLeftMs = handover.fromMs;
  await backup?.visit(keys, { ...period, untilMs }, (writes) => {
    const { saved = [], left = [] } = Object.groupBy(writes, (write) =>
      isBefore(write, handover.marks) ? "saved" : "left",
    );
    for (const { time } of left) beforeLeftMs = Math.min(beforeLeftMs, (time?.getTime() ?? 0) - 1);
    return take(saved);
  });
  const interval = watchedInterval(selectionOf(keys));
  let start = handover;
  for (let attempt = 0; !(await read(startAt(start.marks, interval), handover.marks)); attempt++) {
    if (attempt === ATTEMPTS_MAX) throw new KvdError(failure("compacted", "not_applied", OUTRUN));
    start = await historyStart(keys, period.sinceMs);
  }
  // If the history has advanced meanwhile, what the backup left to it may be missing.
  const savedMs = start === handover ? handover.fromMs : beforeLeftMs;
  const covered = (own?.spans ?? []).map((span) => ({ ...span, untilMs: Math.min(span.untilMs, savedMs) }));
  return gapsBetween([...covered, { fromMs: start.fromMs, untilMs: Number.POSITIVE_INFINITY }], period);
}

/** Whether the backup has no gap since the history's start. With shards, some groups retain changes from before that time. */
async function beginsBy(keys: Keys, { fromMs }: DirectoryBackup, oldest: Handover): Promise<boolean> {
  if (fromMs > oldest.fromMs) return false;
  return areMarksPast(
    oldest.marks,
    await keys.client.firstRetainedAfter(selectionOf(keys), fromMs, { signal: keys.signal }),
  );
}

/** False if the history no longer has the start. Changes before `saved` are left out. */
async function readHistory(
  keys: Keys,
  { start, saved, period }: { readonly start: Start; readonly saved: WatchPosition; readonly period: Period },
  take: Taker,
): Promise<boolean> {
  const { client, signal, onProgress } = keys;
  const present = client.watch({ ...selectionOf(keys), signal });
  await present.started.finally(() => present.close());
  const { marks: end } = Watch.cursorOf(present);
  const onOutage = (error: Error): never => {
    throw error;
  };
  const watch = client.watch({
    ...selectionOf(keys),
    ...start,
    previous: true,
    progress: true,
    waitMs: WAIT_MS,
    onOutage,
    signal,
  });
  const writes = [];
  let hasTaken = false;
  try {
    for await (const event of watch) {
      const isBeyond = event.kind === "progress" || event.revision >= nextRevisionOf(end, event.key);
      if (isBeyond && areMarksPast(Watch.cursorOf(watch).marks, end)) break;
      if (event.kind === "progress" || isBeyond) continue;
      const write = writeOf(event);
      if (write.revision > (period.last ?? write.revision)) break;
      const timeMs = write.time?.getTime() ?? period.sinceMs;
      const isSaved = saved.length > 0 && isBefore(event, saved);
      if (!isSaved && timeMs >= period.sinceMs && timeMs <= period.untilMs && period.wants(write.key))
        writes.push(write);
      if (writes.length < PAGE_WRITES) continue;
      hasTaken = true;
      await take(writes.splice(0));
      onProgress(undefined, `reading the history of ${new Date(timeMs).toISOString()}`);
    }
  } catch (error) {
    if (hasTaken || !hasCode(error, "compacted")) throw error;
    return false;
  }
  signal.throwIfAborted();
  await take(writes);
  return true;
}

/** Narrows a position of all keys to an interval. */
function startAt(position: WatchPosition, { start, end }: KeyInterval): Start {
  const marks = position
    .map((mark) => ({
      ...mark,
      start: compareBytes(mark.start, start) > 0 ? mark.start : start,
      end: end === undefined || (mark.end !== undefined && compareBytes(mark.end, end) < 0) ? mark.end : end,
    }))
    .filter((mark) => mark.end === undefined || compareBytes(mark.start, mark.end) < 0);
  const scopes = marks.flatMap(({ scope }) => scope ?? []);
  const isSpread = locate(scopes, { start, end }).kind === "spread";
  return isSpread ? { cursor: formatCursor({ marks }) } : { from: nextRevisionOf(marks, start) };
}

/**
 * The oldest retained changes of the period, and the earliest time that every group of these keys can read. Only an error
 * message names a group's time, so a search finds it.
 */
async function historyStart(keys: Keys, sinceMs: number): Promise<Handover> {
  const { client, signal } = keys;
  const marks = await client.firstRetainedAfter(selectionOf(keys), sinceMs - 1, { signal });
  const isReadable = (timeMs: number): Promise<boolean> =>
    client.revisions({ ...selectionOf(keys), at: new Date(timeMs), signal }).then(
      () => true,
      (error: unknown) => (hasCode(error, "compacted") ? false : Promise.reject(error)),
    );
  let [low, high] = [sinceMs - 2, +(await clusterTimeOf(client))];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (await isReadable(middle)) high = middle;
    else low = middle;
  }
  return { marks, fromMs: high };
}

/** A span has the changes after its `fromMs`, up to and including its `untilMs`. */
function gapsBetween(spans: readonly Gap[], { sinceMs, untilMs }: Period): readonly Gap[] {
  const gaps: Gap[] = [];
  let nextMs = sinceMs;
  for (const span of spans.toSorted((left, right) => left.fromMs - right.fromMs)) {
    if (span.fromMs >= nextMs && nextMs <= untilMs)
      gaps.push({ fromMs: nextMs, untilMs: Math.min(span.fromMs, untilMs) });
    nextMs = Math.max(nextMs, span.untilMs + 1);
  }
  return gaps;
}
