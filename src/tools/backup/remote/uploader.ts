import type { Job } from "../../../core/base/job.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Obstacle } from "../../../core/kv/watched-backups.ts";
import { BackupDamage, type BackupDirectory } from "../format/backup-directory.ts";
import { COPY_RECORDS, type Generation } from "../format/series.ts";
import { SYNCED } from "../format/upload-markers.ts";
import { GenerationTaken, GenerationUpload, type Uploading } from "./generation-upload.ts";
import { prune } from "./pruning.ts";
import { asFailure, byGeneration, type Listing } from "./remote.ts";
import { checkRestore } from "./restore-check.ts";

/** How often a running job lists its newest generation, to find files that the remote has lost. */
const LIST_EVERY_MS = 10 * 60_000;

export interface UploaderContext extends Pick<Uploading, "remote" | "owner"> {
  readonly clock: Pick<Clock, "nowMs">;
  /** The current contents of the local directory. */
  read(): BackupDirectory;
  /** Called when the remote has every change up to this time, with whatever would still stop a restore. */
  onCopied(untilMs: number, signal: AbortSignal, obstacle?: Obstacle): Promise<void>;
}

/** The newest generation on the remote. */
interface Head {
  readonly generation: Generation;
  readonly listedMs: number;
  readonly isSynced: boolean;
}

/** Brings a remote up to date with a backup directory, one upload cycle at a time. It may be killed at any point. */
export class Uploader {
  readonly #context: UploaderContext;
  /** Undefined after a failure, which leaves the remote's state unknown. */
  #head: Head | undefined;
  #obstacle: Obstacle | undefined;
  /** The generation whose failed upload has already caused a pruning. */
  #prunedFor: string | undefined;

  constructor(context: UploaderContext) {
    this.#context = context;
  }

  /** Uploads the newest generation. Once per generation, it also uploads and prunes the older ones. Rejects with GenerationTaken. */
  async next(job: Job): Promise<void> {
    const head = await this.#copyNewest(job);
    if (head === undefined || head.isSynced) return;
    const { name } = head.generation;
    // If the older generations do not fit, pruning makes room for the next attempt.
    const failure = await this.#copyOlder(name, job).catch(asFailure);
    if (failure && failure.code !== "remote") throw failure;
    // A key without permission to delete must not stop the uploads.
    await prune(this.#uploading(job), head.generation).catch((error: unknown) => {
      job.onNote(
        `old generations stay on the remote until the next full backup: ${asFailure(error).message}`,
      );
    });
    if (failure) throw failure;
    await this.#context.remote.touch(`${name}/${SYNCED}`, job.signal);
    if (this.#head?.generation.name === name) this.#head = { ...this.#head, isSynced: true };
  }

  async #copyNewest(job: Job): Promise<Head | undefined> {
    const uploading = this.#uploading(job);
    const generation = restorable(uploading.local).at(-1);
    if (generation === undefined) return undefined;
    const upload = new GenerationUpload(uploading, generation);
    const [known, nowMs] = [this.#head, this.#context.clock.nowMs()];
    this.#head = undefined;
    const isRecent = known?.generation.name === generation.name && nowMs - known.listedMs < LIST_EVERY_MS;
    if (isRecent && (await upload.append(known.generation.count))) this.#head = { ...known, generation };
    else {
      const listing = await upload.list();
      await upload.complete(listing).catch(async (error: unknown) => {
        if (asFailure(error).code !== "remote" || this.#prunedFor === generation.name) throw error;
        // The remote may be full, which every backend reports differently.
        if (await prune(uploading, generation).catch(asFailure)) throw error;
        this.#prunedFor = generation.name;
        await upload.complete(await upload.list());
      });
      await this.#checkRestore(uploading, generation, listing);
      this.#head = { generation, listedMs: nowMs, isSynced: listing.has(SYNCED) };
    }
    await this.#context.onCopied(
      uploading.local.record(generation.name, generation.count - 1).until_ms,
      job.signal,
      this.#obstacle,
    );
    return this.#head;
  }

  async #checkRestore(uploading: Uploading, newest: Generation, listing: Listing): Promise<void> {
    const { remote, job } = uploading;
    try {
      const problem = await checkRestore(uploading, newest, listing);
      if (problem !== undefined && problem.obstacle !== this.#obstacle)
        job.onNote(
          `a restore from '${remote.name}' would not return this cluster's data: ${problem.message}`,
        );
      this.#obstacle = problem?.obstacle;
    } catch (error) {
      job.onNote(`could not check that the remote is restorable: ${asFailure(error).message}`);
    }
  }

  async #copyOlder(newest: string, job: Job): Promise<void> {
    const uploading = this.#uploading(job);
    const generations = restorable(uploading.local);
    const at = generations.findIndex(({ name }) => name === newest);
    // Generations from before encryption was enabled, or before a key was replaced, must stay on this machine.
    const keys = generations[at]?.first?.recipients.join();
    const older = generations.slice(0, at).filter(({ first }) => first?.recipients.join() === keys);
    if (older.length === 0) return;
    const listed = byGeneration(await uploading.remote.list(undefined, job.signal));
    for (const generation of older.reverse()) {
      try {
        await new GenerationUpload(uploading, generation).complete(listed.get(generation.name) ?? new Map());
      } catch (error) {
        if (!(error instanceof BackupDamage || error instanceof GenerationTaken)) throw error;
        if (error instanceof BackupDamage && this.#isRetained(generation))
          job.onNote(`'${error.file}' ${error.flaw}, so it was not uploaded`);
      }
      // New changes must not wait for a long backlog.
      await this.#copyNewest(job);
    }
  }

  /** The local backup may prune a generation while it waits for its upload. */
  #isRetained({ name, count }: Generation): boolean {
    return this.#context.read().generations.some((now) => now.name === name && now.count >= count);
  }

  #uploading(job: Job): Uploading {
    return { ...this.#context, local: this.#context.read(), job };
  }
}

function restorable({ generations }: BackupDirectory): readonly Generation[] {
  return generations.filter(({ count, files }) => count >= COPY_RECORDS && files.size > 0);
}
