import type { Client } from "../../../../src/client/client.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { GenerationTaken } from "../../../../src/tools/backup/remote/generation-upload.ts";
import { Uploader } from "../../../../src/tools/backup/remote/uploader.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import type { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { MemoryRemote } from "../../../framework/storage/memory-remote.ts";
import { QUIET_JOB, TrialDisk } from "../../../framework/storage/trial-disk.ts";

const PATH = "/backup";
export const RETENTION = { fullEveryMs: 8_000, keep: { ms: 20_000, days: 0, weeks: 0 } };

interface Surroundings {
  readonly cluster: KeyedCluster;
  readonly bucket: Map<string, Uint8Array>;
  client(): Client;
  onCopied(untilMs: number): Promise<void>;
}

/** A backup job with a remote. It keeps running between cycles, like one with `--follow`. */
export class TrialJob {
  volume = new Volume();
  readonly #id: number;
  readonly #surroundings: Surroundings;
  #process: { readonly cycles: Cycles; readonly uploader: Uploader } | undefined;
  #beforeChange: (() => Promise<void>) | undefined;

  constructor(id: number, surroundings: Surroundings) {
    this.#id = id;
    this.#surroundings = surroundings;
  }

  /** The next backup starts a new process, on this disk. */
  kill(volume = this.volume): void {
    this.#process = undefined;
    this.volume = volume;
  }

  /** The names in the local directory. */
  entries(): readonly string[] {
    const disk = new TrialDisk(this.volume);
    return disk.exists(PATH) ? disk.list(PATH) : [];
  }

  /** Takes a local backup. The caller lets virtual time pass. */
  async save(): Promise<void> {
    this.#process ??= await this.#start();
    await this.#process.cycles.next();
  }

  /** Returns false if the job needs a new generation first. `beforeChange` runs before each change of the bucket. */
  async upload(beforeChange?: () => Promise<void>): Promise<boolean> {
    const { cycles, uploader } = present(this.#process, "the job is running");
    this.#beforeChange = beforeChange;
    try {
      await uploader.next(QUIET_JOB);
      return true;
    } catch (error) {
      if (!(error instanceof GenerationTaken)) throw error;
      cycles.endGeneration(error.generation);
      return false;
    }
  }

  async #start() {
    const { cluster, bucket, client, onCopied } = this.#surroundings;
    const [disk, { clock }] = [new TrialDisk(this.volume), cluster.seams()];
    const writer = await BackupWriter.open(PATH, disk);
    const remote = new MemoryRemote(
      bucket,
      (path) => disk.read(`${PATH}/${path}`),
      () => this.#beforeChange?.(),
    );
    const source = { client: client(), timeoutMs: 20_000, job: QUIET_JOB };
    const settings = { recipients: [], ...RETENTION };
    return {
      cycles: new Cycles({ ...source, clock, writer, settings, backupId: this.#id }),
      uploader: new Uploader({
        remote,
        owner: `job ${this.#id}`,
        clock,
        read: () => writer.read(),
        onCopied,
      }),
    };
  }
}
