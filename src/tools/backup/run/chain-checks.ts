import type { Job } from "../../../core/base/job.ts";
import { asDamage, type BackupDirectory } from "../format/backup-directory.ts";
import { isUploaded } from "../format/series.ts";
import type { Chain } from "../restore/contents.ts";
import type { BackupContext } from "./backup-context.ts";
import type { CopyReason } from "./copy-reason.ts";

/** A continuous backup spends at most this fraction of its time rechecking its files. */
const CHECK_SHARE = 0.02;
/** A check rereads the whole newest generation, which is expensive. It runs at this interval, or when a file is missing. */
const CYCLES_PER_CHECK = 10;

/** No chain can be continued, until the next full backup begins one. */
export interface Break {
  readonly cause: CopyReason;
}

/** Every later restore point needs all files of the newest generation, so a run builds only on files that it has checked. */
export class ChainChecks {
  /** The earliest time of the next check, by the monotonic clock. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #uncheckedCycles = 0;

  /** Call once per backup cycle. Returns `known`, unless a check is due. */
  async refresh(
    known: Chain | Break,
    { clock, writer, settings, job }: BackupContext,
  ): Promise<Chain | Break> {
    const startMs = clock.nowMs();
    const seemsWhole = "last" in known && writer.hasAllFiles(known.last);
    if ((seemsWhole && ++this.#uncheckedCycles < CYCLES_PER_CHECK) || startMs < this.#dueMs) return known;
    this.#uncheckedCycles = 0;
    const checked = await chainIn(writer.read(), settings.recipients, job);
    this.#dueMs = startMs + (clock.nowMs() - startMs) / CHECK_SHARE;
    return checked;
  }
}

/** The newest generation's records, or the reason why it cannot be continued. */
async function chainIn(
  directory: BackupDirectory,
  recipients: readonly string[],
  job: Job,
): Promise<Chain | Break> {
  const generation = directory.generations.at(-1);
  if (generation === undefined) return { cause: "first" };
  // Damage to files that are added here would be mistaken for an interrupted upload.
  if (isUploaded(generation)) return { cause: "downloaded" };
  try {
    const full = directory.record(generation.name, 0);
    let last = full;
    for (last of directory.records(generation)) {
      if (recipients.join() !== last.recipients.join()) return { cause: "recipients" };
      job.onProgress(last.index / generation.count, `${last.index} of ${generation.count} files checked`);
      await directory.check(last, job.signal);
    }
    return { full, last };
  } catch (error) {
    return { cause: asDamage(error) };
  }
}
