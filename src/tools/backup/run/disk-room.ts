// The node takes priority over its backup. A backup that shares a disk with a node monitors two free-space thresholds:
//
//   needed   the node's reserve with a margin, and room for one copy of its state. The backup writes nothing below this.
//   wanted   also room for the node to grow, and for the next full backup. Below this, the backup removes its oldest generations.
//
// It checks before each write and between cycles, because the node and other programs fill the disk too. On a disk of its
// own, only the operator's limit applies.
import type { Client } from "../../../client/client.ts";
import type { Job } from "../../../core/base/job.ts";
import { metricOf, metricsIn } from "../../../core/base/metrics.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Clock, FileSystemSpace } from "../../../core/base/seams.ts";
import { HOLD_RENEWAL_MS } from "../../../core/kv/backup-holds.ts";
import type { BackupUse } from "../../../core/wire/backup-use.ts";
import { NODE_TIMEOUT_MS, type PolledMember } from "../../monitor/poll.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import type { ByteOutput } from "../format/encryption.ts";
import type { BackupWriter } from "./backup-writer.ts";
import { BLOCK_BYTES, OldGenerations, type SizedGeneration } from "./old-generations.ts";

/** The two thresholds, as multiples of the node's reserve and as free inodes. A node raises an alarm at 100 inodes. */
const NEEDED = { reserves: 1.25, inodes: 150 };
const WANTED = { reserves: 1.75, inodes: 400 };
/** An early full backup must free this fraction of the reserve, or this many files. */
const GAIN_MIN = { reserves: 1 / 8, files: 100 };

/** The work that a backup cycle skipped for lack of space. */
export type Shortfall = Extract<BackupUse["room"], "no-copy" | "paused">;
type SharedDisk = NonNullable<BackupRecord["shared_disk"]>;

/** The backup must pause because a node needs the disk space. */
export class NoRoom extends ProgramError {
  constructor(message: string) {
    super(message, { reason: "local", code: "no_space" });
  }
}

interface RoomContext {
  readonly client: Client;
  readonly backupId: number;
  readonly job: Job;
  readonly clock: Clock;
  readonly writer: BackupWriter;
}

export interface RoomGauge {
  /** As returned by `diskIdOf`. */
  readonly diskId: number;
  space(): FileSystemSpace;
  /** The operator's limit on the backup's size, and its name in messages. */
  readonly limit: { readonly name: string; bytes(diskBytes: number): number } | undefined;
}

/** Keeps a backup within its space budget, and reports its status to the nodes that share its disk. */
export class DiskRoom {
  readonly #context: RoomContext;
  readonly #gauge: RoomGauge;
  readonly #old: OldGenerations;
  #shared: SharedDisk | undefined;
  #nodes: readonly PolledMember[] = [];
  #shortfall: Shortfall | undefined;
  /** A week of backups has thousands of files, so they are listed only occasionally. */
  #generations: readonly SizedGeneration[] = [];
  #listedMs = Number.NEGATIVE_INFINITY;
  /** No generation can be deleted until a backup cycle has added one. */
  #isSpent = false;

  constructor(context: RoomContext, gauge: RoomGauge) {
    this.#context = context;
    this.#gauge = gauge;
    this.#old = new OldGenerations(context.writer);
    const stored = context.writer.read().newestRecord(() => undefined)?.shared_disk;
    this.#shared = stored?.backup === context.backupId ? stored : undefined;
  }

  /** Each record stores this, so that a later run also leaves room for a node that is down. */
  get shared(): SharedDisk | undefined {
    return this.#shared;
  }

  /** Detects which members share this disk. Unreachable members keep their previous reservation. */
  onPoll(members: readonly PolledMember[]): void {
    this.#nodes = members.filter(({ status }) =>
      metricsIn(status?.measures, "disk_id_*").some(([, id]) => id !== 0 && id === this.#gauge.diskId),
    );
    const statuses = this.#nodes.flatMap(({ status }) => status ?? []);
    const reserves = statuses.map(({ measures }) => metricOf(measures, "disk_reserve_bytes") ?? 0);
    if (statuses.length > 0)
      this.#shared = {
        backup: this.#context.backupId,
        reserve_bytes: Math.ceil(Math.max(...reserves)),
        state_bytes: statuses.reduce((sum, { stateBytes }) => sum + stateBytes, 0),
        log_bytes: statuses.reduce((sum, { logBytes }) => sum + logBytes, 0),
      };
    else if (members.every(({ status }) => status !== undefined)) this.#shared = undefined;
  }

  /**
   * Makes room for a write, or rejects with NoRoom. A write that `completesCopy` may borrow the room for the node's state,
   * because the previous generation can be deleted only afterward.
   */
  async claim(bytes: number, signal: AbortSignal, completesCopy = false): Promise<void> {
    await this.#giveWay(bytes, signal);
    this.#demand(bytes - (completesCopy ? (this.#shared?.state_bytes ?? 0) : 0), "has paused");
  }

  /** Rejects with NoRoom before requesting a snapshot that would not fit. */
  async claimCopy(signal: AbortSignal): Promise<void> {
    await this.#giveWay(0, signal);
    this.#demand(this.#shared?.state_bytes ?? 0, "has paused its full backups");
  }

  /** Whether a new full backup would free needed space by replacing the changes up to this record. */
  gainsByCopy({ folder_bytes, index }: BackupRecord): boolean {
    if (this.#shared === undefined || !this.#isSpent) return false;
    const { reserve_bytes, state_bytes } = this.#shared;
    const [lack, files] = [this.#lack(0), 2 * index];
    const gainedBytes = folder_bytes + files * BLOCK_BYTES - state_bytes;
    const gainsBytes = gainedBytes > Math.max(state_bytes, GAIN_MIN.reserves * reserve_bytes);
    return (lack.bytes > 0 && gainsBytes) || (lack.files > 0 && files > GAIN_MIN.files);
  }

  /** Call after every backup cycle, including a failed one. */
  async onCycle(shortfall: Shortfall | undefined, hasCopied: boolean): Promise<void> {
    if (hasCopied || shortfall !== this.#shortfall) this.#listedMs = Number.NEGATIVE_INFINITY;
    this.#shortfall = shortfall;
    this.#isSpent = false;
    await this.#tidy();
    await this.#report();
  }

  /** Call about every second between two backup cycles. */
  async watch(): Promise<void> {
    if (await this.#tidy()) await this.#report();
  }

  /** Returns whether it reloaded the list of generations. */
  async #tidy(): Promise<boolean> {
    const { clock, job } = this.#context;
    const { limit } = this.#gauge;
    if (this.#shared === undefined && limit === undefined) return false;
    await this.#giveWay(0, job.signal);
    if (clock.nowMs() - this.#listedMs < HOLD_RENEWAL_MS) return false;
    this.#generations = this.#old.list();
    const bytesMax = limit?.bytes(this.#gauge.space().totalBytes) ?? Number.POSITIVE_INFINITY;
    if (limit && this.#bytes() > bytesMax) {
      const allowed = `${limit.name} allows ${formatBytes(bytesMax)}`;
      this.#onFreed(await this.#old.free(this.#bytes() - bytesMax, 0, job.signal), allowed);
      const rest =
        this.#generations.length > 1
          ? "the last intact full backup with its incremental backups"
          : "the newest generation alone";
      if (this.#bytes() > bytesMax) job.onNote(`${rest} has ${formatBytes(this.#bytes())}, and ${allowed}`);
    }
    this.#listedMs = clock.nowMs();
    return true;
  }

  async #giveWay(comingBytes: number, signal: AbortSignal): Promise<void> {
    if (this.#isSpent) return;
    const { bytes, files } = this.#lack(comingBytes);
    if (bytes <= 0 && files <= 0) return;
    const removed = await this.#old.free(bytes, files, signal);
    this.#onFreed(removed, "the node on this disk needs the space");
    this.#isSpent = removed.length === 0 || this.#generations.length === 1;
  }

  #onFreed(removed: readonly string[], why: string): void {
    this.#generations = this.#old.list();
    if (removed.length === 0) return;
    this.#listedMs = Number.NEGATIVE_INFINITY;
    this.#context.job.onNote(`removed ${removed.join(", ")} early, because ${why}; ${this.#reach()}`);
  }

  /** How far a write would take the disk below the wanted level. */
  #lack(comingBytes: number): { readonly bytes: number; readonly files: number } {
    if (this.#shared === undefined) return { bytes: 0, files: 0 };
    const { reserve_bytes, state_bytes, log_bytes } = this.#shared;
    const { freeBytes, freeInodes = WANTED.inodes } = this.#gauge.space();
    const wantedBytes = WANTED.reserves * reserve_bytes + 2 * state_bytes + log_bytes;
    return { bytes: wantedBytes + comingBytes - freeBytes, files: WANTED.inodes - freeInodes };
  }

  #demand(bytes: number, outcome: string): void {
    if (this.#shared === undefined) return;
    const { freeBytes, freeInodes = NEEDED.inodes } = this.#gauge.space();
    const neededBytes = NEEDED.reserves * this.#shared.reserve_bytes + this.#shared.state_bytes + bytes;
    if (freeBytes >= neededBytes && freeInodes >= NEEDED.inodes) return;
    const lack =
      freeBytes < neededBytes
        ? `${formatBytes(freeBytes)} are free, and both need ${formatBytes(neededBytes)}`
        : `only ${freeInodes} inodes are free`;
    throw new NoRoom(
      `the backup in '${this.#context.writer.path}' ${outcome}, because the node on its disk needs the space (${lack}); ` +
        `${this.#reach()}; free space on that disk, or move the backup to another one`,
    );
  }

  #bytes(): number {
    return this.#generations.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  #reach(): string {
    const [oldest] = this.#generations;
    return oldest
      ? `the backup reaches back to ${new Date(oldest.sinceMs).toISOString()}`
      : "the backup is empty";
  }

  /** The backup is valid even if a node misses this report. */
  async #report(): Promise<void> {
    const { client, backupId: backup, job } = this.#context;
    const lack = this.#lack(Math.max(0, ...this.#generations.map(({ bytes }) => bytes)));
    const room = this.#shortfall ?? (lack.bytes > 0 || lack.files > 0 ? "short" : "ample");
    const use = { backup, bytes: this.#bytes(), sinceMs: this.#generations[0]?.sinceMs ?? 0, room } as const;
    const limits = { timeoutMs: NODE_TIMEOUT_MS, signal: job.signal };
    await Promise.allSettled(
      this.#nodes.map(({ address }) => client.operator.reportBackupUse(address, use, limits)),
    );
  }
}

/** Wraps `write` so that it first claims the space for each piece. */
export function withinRoom(
  { room, job }: { readonly room?: DiskRoom; readonly job: Job },
  write: ByteOutput["write"],
  completesCopy = false,
): ByteOutput["write"] {
  if (room === undefined) return write;
  return (piece) => room.claim(piece.length, job.signal, completesCopy).then(() => write(piece));
}
