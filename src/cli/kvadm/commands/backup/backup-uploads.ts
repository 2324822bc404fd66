import { randomInt } from "node:crypto";
import type { Job } from "../../../../core/base/job.ts";
import { ProgramError } from "../../../../core/base/program-error.ts";
import type { BackupReach, Obstacle } from "../../../../core/kv/watched-backups.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { GenerationTaken } from "../../../../tools/backup/remote/generation-upload.ts";
import type { Remote } from "../../../../tools/backup/remote/remote.ts";
import { RemoteReport } from "../../../../tools/backup/remote/remote-report.ts";
import { Uploader } from "../../../../tools/backup/remote/uploader.ts";
import type { BackupContext } from "../../../../tools/backup/run/backup-context.ts";
import type { Cycles } from "../../../../tools/backup/run/cycles.ts";

const RETRY_MS_MIN = 1_000;
const RETRY_MS_MAX = 60_000;
/** A lasting failure is logged again after this many attempts. */
const FAILURES_PER_NOTE = 30;
/** Generations are named by the second, so jobs that collided must not start their next ones together. */
const JITTER_MS_MAX = 4_000;
/** How many generations a run starts in search of a name that no other job has claimed on the remote. */
const CLAIMS_MAX = 8;

type UploadsContext = Pick<BackupContext, "client" | "clock" | "writer" | "job">;

export interface Destination {
  readonly remote: Remote;
  readonly owner: string;
  /** The cluster monitors the remote under this name. */
  readonly name: string;
  /** The backup is unencrypted, and the operator has not accepted that. Every upload then fails. */
  readonly needsEncryption?: boolean;
  /** Called after the first background upload, and when uploads resume after a failure. */
  onCurrent(untilMs: number): void;
}

/** Schedules the uploads of one run, so that its local backups never wait for them. */
export class Uploads {
  readonly remote: Remote;
  /** The time up to which this run has copied the backup. */
  untilMs: number | undefined;
  readonly #context: UploadsContext;
  readonly #uploader: Uploader;
  readonly #report: RemoteReport;
  readonly #onCurrent: Destination["onCurrent"];
  readonly #needsEncryption: boolean;
  readonly #stopping = new AbortController();
  #background: Promise<void> | undefined;
  #reach: BackupReach | undefined;
  #isDue = false;
  #taken: GenerationTaken | undefined;
  /** Failed claims since the last upload. */
  #claims = 0;

  constructor(context: UploadsContext, { remote, owner, name, needsEncryption, onCurrent }: Destination) {
    const { client, clock, writer } = context;
    this.remote = remote;
    this.#context = context;
    this.#onCurrent = onCurrent;
    this.#needsEncryption = needsEncryption === true;
    this.#report = new RemoteReport(client, name);
    const onCopied = (untilMs: number, signal: AbortSignal, obstacle?: Obstacle): Promise<void> => {
      this.untilMs = untilMs;
      this.#claims = 0;
      this.#reach = obstacle === undefined ? { untilMs } : { untilMs: 0, problem: obstacle };
      return this.#report.send(this.#reach, signal);
    };
    this.#uploader = new Uploader({ remote, owner, clock, read: () => writer.read(), onCopied });
  }

  /** Runs one upload cycle. After GenerationTaken, call `beforeCycle` and take another backup. */
  async once(job: Job): Promise<void> {
    if (this.#needsEncryption) {
      await this.#report.send({ untilMs: 0, problem: "unencrypted" }, job.signal);
      throw new ProgramError(
        `nothing is uploaded, because anyone who can read '${this.remote.name}' could read all data: ` +
          "pass --encrypt-to, or accept that with KVD_BACKUP_UPLOAD_UNENCRYPTED=true",
        { reason: "unsafe", code: "unencrypted_upload" },
      );
    }
    const lock = await this.#context.writer.lockUploads();
    try {
      await this.#report.send(this.#reach, job.signal);
      await this.#uploader.next(job);
    } catch (error) {
      if (!(error instanceof GenerationTaken)) throw error;
      // Endless full backups would load the cluster, and fill the disk or push older generations out.
      if (++this.#claims >= CLAIMS_MAX)
        throw new ProgramError(
          `every new generation already exists on the remote '${this.remote.name}': check that it is not the backup directory itself, and that no other program copies to it`,
          { reason: error.reason, code: error.code, cause: error },
        );
      this.#taken = error;
      throw error;
    } finally {
      lock.release();
    }
  }

  /** Asks for a new generation if the current one cannot be uploaded. */
  async beforeCycle(cycles: Cycles): Promise<void> {
    if (this.#taken === undefined) return;
    cycles.endGeneration(this.#taken.generation);
    this.#taken = undefined;
    await pause(randomInt(JITTER_MS_MAX), this.#context.job.signal);
  }

  /** Uploads in the background until the remote is current. */
  wake(): void {
    this.#isDue = true;
    this.#background ??= this.#catchUp({ ...this.#context.job, signal: this.#stopping.signal });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#background;
  }

  async #catchUp(job: Job): Promise<void> {
    for (let failures = 0; this.#isDue && !job.signal.aborted;) {
      const isNews = failures > 0 || this.untilMs === undefined;
      this.#isDue = false;
      try {
        await this.once(job);
        if (isNews && this.untilMs !== undefined) this.#onCurrent(this.untilMs);
        failures = 0;
      } catch (error) {
        if (job.signal.aborted || error instanceof GenerationTaken) continue;
        const why = error instanceof ProgramError ? error.message : String(error);
        if (failures % FAILURES_PER_NOTE === 0)
          job.onNote(`${why}; the local backup continues, and the upload is retried`);
        this.#isDue = true;
        await Promise.allSettled([pause(Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** failures++), job.signal)]);
      }
    }
    this.#background = undefined;
  }
}

/** Waits for `work`, and runs `action` after each pause until then. `action` must not reject. */
export async function repeatDuring(
  work: Promise<void>,
  pauseMs: number,
  action: () => Promise<unknown>,
): Promise<void> {
  const ended = new AbortController();
  const repeat = async (): Promise<never> => {
    for (;;) await pause(pauseMs, ended.signal).then(action);
  };
  await Promise.allSettled([work.finally(() => ended.abort()), repeat()]);
  return work;
}
