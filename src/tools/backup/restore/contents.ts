import { BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import { type BackupRecord, continues } from "../format/backup-record.ts";

/** A stretch of time in which the backup has every moment. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
  /** False for a full copy without a file of changes. It lacks what was written while it was made. */
  readonly isExact: boolean;
}

/** The first and the last usable record of a folder. */
export interface Chain {
  readonly full: BackupRecord;
  readonly last: BackupRecord;
}

/** What a backup offers, oldest first. */
export interface Contents {
  readonly chains: readonly Chain[];
  readonly spans: readonly Span[];
  /** The first damage in each folder. */
  readonly damages: readonly BackupDamage[];
}

/** Judges by the records and by the sizes of the files, so it does not see a changed byte. */
export function contentsOf(directory: BackupDirectory): Contents {
  const chains: Chain[] = [];
  const spans: Span[] = [];
  const damages: BackupDamage[] = [];
  let before: BackupRecord | undefined;
  for (const folder of directory.folders) {
    let chain = undefined as Chain | undefined;
    const damage = orDamage(() => {
      for (const last of directory.records(folder)) chain = { full: chain?.full ?? last, last };
    });
    if (chain !== undefined) {
      const { full, last } = chain;
      const isExact = last.index > 0;
      const joined = isExact && before !== undefined && continues(before, full) ? spans.pop() : undefined;
      spans.push({ fromMs: joined?.fromMs ?? full.until_ms, untilMs: last.until_ms, isExact });
      chains.push(chain);
    }
    if (damage instanceof BackupDamage) damages.push(damage);
    before = damage instanceof BackupDamage ? undefined : chain?.last;
  }
  return { chains, spans, damages };
}

export function showSpan({ fromMs, untilMs, isExact }: Span): string {
  const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
  if (!isExact) return `${from} (without the last changes before it)`;
  return fromMs === untilMs ? `${from}` : `${from} to ${until}`;
}
