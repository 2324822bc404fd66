import { hasBytesAt } from "../../../core/base/bytes.ts";
import type { Author } from "../../../core/kv/history/authors.ts";
import { blocksIn, type SavedChange } from "../format/change-file.ts";
import { type Reading, withContent } from "../format/file-content.ts";
import { isSameHistory, newestOf } from "../format/histories.ts";
import { erasOf } from "./eras.ts";
import { covers } from "./history-choice.ts";

interface Filter {
  readonly prefix: Uint8Array;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The changes of one kind by one author. */
interface Tally {
  readonly change: "put" | "delete";
  readonly author: Author | undefined;
  count: number;
  firstMs: number;
  lastMs: number;
}

/** Oldest first, across restores. Rejects with BackupDamage. */
export async function talliesOf(reading: Reading, filter: Filter): Promise<readonly Tally[]> {
  const tallies = new Map<string, Tally>();
  const { directory, job } = reading;
  if (newestOf(directory.series).length > 1)
    job.onNote(
      `'${directory.path}' has unrelated or diverged histories (see kvadm backup ls); counting the changes of all`,
    );
  for (const series of directory.series) {
    const jobs = directory.series.filter((other) => isSameHistory(series, other));
    await visitChanges({ ...reading, directory: directory.only(series) }, filter, (change) => {
      // Several jobs may have saved the same change.
      const source = jobs.length > 1 ? jobs.findLast((one) => covers(one, change.timeMs)) : undefined;
      if ((source ?? series) === series) add(tallies, change);
    });
  }
  return [...tallies.values()].sort((left, right) => left.firstMs - right.firstMs);
}

/** Changes are ordered oldest first per key. Rejects with BackupDamage. */
async function visitChanges(
  reading: Reading,
  { prefix, sinceMs, untilMs }: Filter,
  visit: (change: SavedChange) => void,
): Promise<void> {
  const { directory, job } = reading;
  const isWanted = ({ key, timeMs }: SavedChange): boolean =>
    timeMs >= sinceMs && timeMs <= untilMs && hasBytesAt(key, 0, prefix);
  const hasOneClock = erasOf(directory.generations).length === 1;
  for (const [at, { name, count }] of directory.generations.entries()) {
    // A generation's name has its time in whole seconds. Its first changes may be older, but not older than the generation before.
    const endMs = (directory.generations[at + 1]?.begunMs ?? Number.POSITIVE_INFINITY) + 1000;
    if (hasOneClock && (endMs < sinceMs || (directory.generations[at - 1]?.begunMs ?? 0) > untilMs)) continue;
    for (let index = 1; index < count; index++) {
      job.onProgress(index / count, `${name}: ${index} of ${count} files read`);
      // A file may have changes from after its record's time, but not from after the next record's time.
      if (index + 1 < count && directory.record(name, index + 1).until_ms < sinceMs) continue;
      const record = directory.record(name, index);
      await directory.check(record, job.signal);
      await withContent(record, reading, async (pieces) => {
        for await (const { changes } of blocksIn(pieces))
          for (const one of changes.filter(isWanted)) visit(one);
      });
    }
  }
}

function add(tallies: Map<string, Tally>, { put, author, timeMs }: SavedChange): void {
  const change = put === undefined ? "delete" : "put";
  const name = `${change} ${author && authorName(author)}`;
  const tally = tallies.get(name) ?? { change, author, count: 0, firstMs: timeMs, lastMs: timeMs };
  tallies.set(name, tally);
  tally.count++;
  tally.firstMs = Math.min(tally.firstMs, timeMs);
  tally.lastMs = Math.max(tally.lastMs, timeMs);
}

export function authorName(author: Author): string {
  return author.kind === "principal" ? author.id : `(${author.kind})`;
}
