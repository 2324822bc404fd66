import type { Job } from "../../../core/base/job.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { BackupDamage, type BackupDirectory } from "../format/backup-directory.ts";
import { COPY_RECORDS, type Folder } from "../format/series.ts";
import { SYNCED } from "../format/upload-markers.ts";
import { GenerationTaken, GenerationUpload, type Uploading } from "./generation-upload.ts";
import { prune } from "./pruning.ts";
import { byFolder } from "./remote.ts";

/** How often a running job lists its newest generation, to find files that the remote has lost. */
const LIST_EVERY_MS = 10 * 60_000;

export interface UploaderContext extends Pick<Uploading, "remote" | "owner"> {
  readonly clock: Pick<Clock, "nowMs">;
  /** The current contents of the local directory. */
  read(): BackupDirectory;
  /** Called when the remote can restore every change up to this time. */
  onCopied(untilMs: number, signal: AbortSignal): Promise<void>;
}

/** The newest generation on the remote. */
interface Head {
  readonly folder: Folder;
  readonly listedMs: number;
  readonly isSynced: boolean;
}

/** Brings a remote up to date with a backup directory, one upload cycle at a time. It may be killed at any point. */
export class Uploader {
  readonly #context: UploaderContext;
  /** Undefined after a failure, which leaves the remote's state unknown. */
  #head: Head | undefined;

  constructor(context: UploaderContext) {
    this.#context = context;
  }

  /** Uploads the newest generation. Once per generation, it also uploads and prunes the older ones. Rejects with GenerationTaken. */
  async next(job: Job): Promise<void> {
    const head = await this.#copyNewest(job);
    if (head === undefined || head.isSynced) return;
    const { name } = head.folder;
    await this.#copyOlder(name, job);
    // A key without permission to delete must not stop the uploads.
    await prune(this.#uploading(job), name).catch((error: unknown) => {
      if (!(error instanceof ProgramError)) throw error;
      job.onNote(`old generations stay on the remote until the next full backup: ${error.message}`);
    });
    await this.#context.remote.touch(`${name}/${SYNCED}`, job.signal);
    if (this.#head?.folder.name === name) this.#head = { ...this.#head, isSynced: true };
  }

  async #copyNewest(job: Job): Promise<Head | undefined> {
    const uploading = this.#uploading(job);
    const folder = restorable(uploading.local).at(-1);
    if (folder === undefined) return undefined;
    const upload = new GenerationUpload(uploading, folder);
    const [known, nowMs] = [this.#head, this.#context.clock.nowMs()];
    this.#head = undefined;
    const isRecent = known?.folder.name === folder.name && nowMs - known.listedMs < LIST_EVERY_MS;
    if (isRecent && (await upload.append(known.folder.count))) this.#head = { ...known, folder };
    else {
      const listing = await upload.list();
      await upload.complete(listing);
      this.#head = { folder, listedMs: nowMs, isSynced: listing.has(SYNCED) };
    }
    await this.#context.onCopied(uploading.local.record(folder.name, folder.count - 1).until_ms, job.signal);
    return this.#head;
  }

  async #copyOlder(newest: string, job: Job): Promise<void> {
    const uploading = this.#uploading(job);
    const folders = restorable(uploading.local);
    const at = folders.findIndex(({ name }) => name === newest);
    // Generations from before encryption was enabled, or before a key was replaced, must stay on this machine.
    const keys = folders[at]?.first?.recipients.join();
    const older = folders.slice(0, at).filter(({ first }) => first?.recipients.join() === keys);
    if (older.length === 0) return;
    const listed = byFolder(await uploading.remote.list(undefined, job.signal));
    for (const folder of older.reverse()) {
      try {
        await new GenerationUpload(uploading, folder).complete(listed.get(folder.name) ?? new Map());
      } catch (error) {
        if (!(error instanceof BackupDamage || error instanceof GenerationTaken)) throw error;
        if (error instanceof BackupDamage && this.#isRetained(folder))
          job.onNote(`'${error.file}' ${error.flaw}, so it was not uploaded`);
      }
      // New changes must not wait for a long backlog.
      await this.#copyNewest(job);
    }
  }

  /** The local backup may prune a generation while it waits for its upload. */
  #isRetained({ name, count }: Folder): boolean {
    return this.#context.read().folders.some((now) => now.name === name && now.count >= count);
  }

  #uploading(job: Job): Uploading {
    return { ...this.#context, local: this.#context.read(), job };
  }
}

function restorable({ folders }: BackupDirectory): readonly Folder[] {
  return folders.filter(({ count, files }) => count >= COPY_RECORDS && files.size > 0);
}
