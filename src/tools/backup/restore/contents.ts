import { basename, dirname } from "node:path";
import type { TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import { BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import { type BackupRecord, continues } from "../format/backup-record.ts";
import { isSameHistory, newestOf } from "../format/histories.ts";
import type { Generation, Series } from "../format/series.ts";
import { erasOf, uncertainIn } from "./eras.ts";
import type { Selection } from "./history-choice.ts";

/** An interval in which every point in time can be restored. */
export interface Span extends TimeSpan {
  /** False for a full backup without an incremental backup. It lacks the writes made while it was taken. */
  readonly isExact: boolean;
}

/** The first and the last usable record of a generation. */
export interface Chain {
  readonly full: BackupRecord;
  readonly last: BackupRecord;
}

/** The restorable contents of a backup, in the order they were written. */
export interface Contents {
  readonly chains: readonly Chain[];
  readonly spans: readonly Span[];
  /** Gaps between spans caused by clock uncertainty. */
  readonly uncertainties: readonly TimeSpan[];
  /** The first corruption found in each generation. */
  readonly damages: readonly BackupDamage[];
}

/** Checks only the records and file sizes, so it does not detect corrupted content. */
export function contentsOf(directory: BackupDirectory): Contents {
  const parts = directory.series.map((series) => seriesContents(directory, series));
  return {
    chains: parts.flatMap(({ chains }) => chains),
    spans: parts.flatMap(({ spans }) => spans),
    uncertainties: parts.flatMap(({ uncertainties }) => uncertainties),
    damages: parts.flatMap(({ damages }) => damages),
  };
}

/**
 * The latest record that has all the files it needs, judging by their sizes. It precedes the damaged file, or comes from another
 * job with the same history. A selected generation rules out other jobs, or two damaged copies would refer to each other.
 */
export function lastComplete(
  directory: BackupDirectory,
  { file }: BackupDamage,
  { atMs = Number.POSITIVE_INFINITY, generation }: Selection,
): BackupRecord | undefined {
  const isDamaged = ({ name }: Generation): boolean => name === basename(dirname(file));
  const { series: all } = directory;
  const own = all.find(({ generations }) => generations.some(isDamaged));
  if (own === undefined) return undefined;
  const usable = (newestOf(all).length === 1 ? all : [own]).flatMap(({ generations }) => generations);
  const before = lastUsable(
    directory,
    usable.slice(0, usable.findIndex(isDamaged) + 1),
    (record) => directory.pathOf(record) !== file,
  );
  const others = all
    .filter((other) => generation === undefined && other !== own && isSameHistory(own, other))
    .map(({ generations }) => lastUsable(directory, generations, ({ until_ms }) => until_ms <= atMs));
  return [before, ...others].sort((left, right) => (right?.until_ms ?? 0) - (left?.until_ms ?? 0))[0];
}

/** In the newest generation that has one, the last record before any damage or unwanted record. */
function lastUsable(
  directory: BackupDirectory,
  generations: readonly Generation[],
  isWanted: (record: BackupRecord) => boolean,
): BackupRecord | undefined {
  for (const generation of generations.toReversed()) {
    let last: BackupRecord | undefined;
    orDamage(() => {
      for (const record of directory.records(generation)) {
        if (!isWanted(record)) return;
        last = record;
      }
    });
    if (last !== undefined) return last;
  }
  return undefined;
}

function seriesContents(directory: BackupDirectory, { generations }: Series): Contents {
  const chains: Chain[] = [];
  const spans: Span[] = [];
  const damages: BackupDamage[] = [];
  const uncertainties: TimeSpan[] = [];
  const eras = erasOf(generations);
  for (const era of eras) {
    let before: BackupRecord | undefined;
    for (const generation of era.generations) {
      let chain = undefined as Chain | undefined;
      const within: TimeSpan[] = [];
      const damage = orDamage(() => {
        for (const last of directory.records(generation)) {
          const previous = chain?.last ?? (before && continues(before, last) ? before : undefined);
          const uncertainty = previous && uncertainIn([previous, last], era, eras);
          if (uncertainty !== undefined && uncertainty.fromMs + 1 < uncertainty.untilMs)
            join(within, uncertainty);
          chain = { full: chain?.full ?? last, last };
        }
      });
      if (chain !== undefined) {
        const { full, last } = chain;
        const isExact = last.index > 0;
        const joined = isExact && before !== undefined && continues(before, full) ? spans.pop() : undefined;
        spans.push(
          ...around({ fromMs: joined?.fromMs ?? full.until_ms, untilMs: last.until_ms, isExact }, within),
        );
        for (const uncertainty of within) join(uncertainties, uncertainty);
        chains.push(chain);
      }
      if (damage instanceof BackupDamage) damages.push(damage);
      before = damage instanceof BackupDamage ? undefined : chain?.last;
    }
  }
  return { chains, spans, uncertainties, damages };
}

function join(uncertainties: TimeSpan[], { fromMs, untilMs }: TimeSpan): void {
  const joined = uncertainties.at(-1)?.untilMs === fromMs ? uncertainties.pop() : undefined;
  uncertainties.push({ fromMs: joined?.fromMs ?? fromMs, untilMs });
}

/** The parts of a span that lie between intervals of clock uncertainty, given in ascending order. */
function around(span: Span, uncertainties: readonly TimeSpan[]): readonly Span[] {
  const starts = [span.fromMs, ...uncertainties.map(({ untilMs }) => untilMs)];
  return starts
    .map((fromMs, at) => ({ ...span, fromMs, untilMs: uncertainties[at]?.fromMs ?? span.untilMs }))
    .filter(({ fromMs, untilMs }) => fromMs <= untilMs);
}

export function showUncertainty({ fromMs, untilMs }: TimeSpan): string {
  const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
  return `a clock in the cluster was wrong from ${from} to ${until}, so only the end of each incremental backup has a reliable timestamp`;
}

export function showSpan({ fromMs, untilMs, isExact }: Span): string {
  const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
  if (!isExact) return `${from} (without the last changes before it)`;
  return fromMs === untilMs ? `${from}` : `${from} to ${until}`;
}
