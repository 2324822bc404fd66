import { assert, present } from "../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { Crypto, DiskSpace } from "../../core/base/seams.ts";
import { initDataDirectory, openDataDirectory } from "../../node/storage/data-directory.ts";
import type { StorageDeps } from "../../node/storage/deps.ts";
import { DataDirectoryError } from "../../node/storage/directory/data-directory-error.ts";
import { type Environment, PAGE_BYTES } from "../../node/storage/disk.ts";
import type { InitialIdentity } from "../../node/storage/format/identity-record.ts";
import { DATA_FILE, LOG_DIRECTORY, STATE_TABLES } from "../../node/storage/format/schema.ts";
import { groupPath, groupsOnDisk } from "../../node/storage/group-directory.ts";
import { SIZES, type Sizes } from "../../node/storage/sizes.ts";
import { GroupState } from "../../node/storage/state/group-state.ts";
import type { Storage } from "../../node/storage/storage.ts";
import type { EnvironmentFile } from "../disk/environment-file.ts";
import { type Drive, SimulatedDisk } from "../disk/simulated-disk.ts";
import { simulatedThread } from "../disk/simulated-thread.ts";
import { VOLUME_BYTES, Volume } from "../disk/volume.ts";
import { DiskRecord } from "../oracles/disk-record.ts";
import type { LogImage } from "../oracles/log-image.ts";
import { StateRows } from "../oracles/state-rows.ts";
import { demand, Violation } from "../oracles/violation.ts";
import type { Trace } from "../trace.ts";
import type { CrashPoint } from "./crash-points.ts";
import { type Host, ProcessKilled } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SeededRandom } from "./seeded-random.ts";

/** The latency range of a disk write or sync, in ms. */
export type DiskPace = readonly [min: number, max: number];

/** The usual `disk.timeout` is short, so that a seed can reach it. */
export const LAB_DISK_TIMEOUT_MS = 10_000;
/** A job that was queued this long may, with its own writes, have been pending for the two seconds that count as a stall. */
const BACKLOG_MS = 1_800;
export const DATA_DIRECTORY = "/data";
/** Startup clears the whole journal, so it is kept small even when sizes are not scaled. */
const USUAL_SIZES: Sizes = { ...SIZES, ringSectors: 256, commitSectorsMax: 64 };

export interface MemberDiskOptions {
  readonly host: Host;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly random: SeededRandom;
  readonly crypto: Crypto;
  readonly sizes?: Sizes | undefined;
  /** Called at each crash point. Throws to kill the process there. */
  readonly pass: (point: CrashPoint) => void;
}

/** A copy of a disk, with an upper bound on the contents of its root group log. */
export interface DiskCopy {
  readonly volume: Volume | undefined;
  readonly log: LogImage;
}

/** A member's disk, running the real storage layer. It persists across restarts, and supports all fault types. */
export class MemberDisk {
  readonly #options: MemberDiskOptions;
  /** No longer updated once the disk is replaced. */
  readonly record: DiskRecord;
  identity: InitialIdentity;
  /** Undefined until the first startup creates the data directory. */
  volume: Volume | undefined;
  /** The storage of the current process, once it is open. */
  #storage: Storage | undefined;
  #disk: SimulatedDisk | undefined;
  /** The completion callback of each pending write or sync. */
  readonly #ends = new Set<() => void>();
  /** Writes to paths containing this string hang. */
  #stalled: string | undefined;
  pace: DiskPace = [0.05, 0.5];
  /** Takes effect at the next start. */
  timeoutMs = LAB_DISK_TIMEOUT_MS;
  /** The probability that a process exit is a power failure. */
  powerCutChance = 0;
  /** The fault to inject at the next opportunity. */
  readonly next = new Set<"power-cut" | "failure">();
  /** If set, the next journal write goes to a wrong offset. This callback may choose the offset. */
  onMisdirected: ((offset: number) => number | undefined) | undefined;
  isReplaced = false;
  wasFilled = false;
  /** Whether write delays or stalls were injected, or many groups' writes have queued up on a slow disk. */
  wasSlowed = false;
  /** Whether a state or a snapshot was damaged on purpose. A node whose log is truncated then needs another's snapshot. */
  isStateDamaged = false;
  /** The type of injected log corruption. Only corruption outside the entries may prevent startup. */
  logDamage: "entries" | "anywhere" | undefined;

  constructor(identity: InitialIdentity, options: MemberDiskOptions) {
    this.identity = identity;
    this.#options = options;
    this.record = new DiskRecord(identity);
  }

  /** The non-root groups that have a directory. */
  get groups(): readonly GroupId[] {
    return this.#disk === undefined ? [] : groupsOnDisk(DATA_DIRECTORY, this.#disk);
  }

  /** The environments whose path within the data directory begins with `start`. */
  environments(start = ""): (readonly [path: string, file: EnvironmentFile])[] {
    const all = [...(this.volume?.root.environments() ?? [])];
    return all.filter(([path]) => path.startsWith(`${DATA_DIRECTORY}/${start}`));
  }

  /** Returns the free disk space as seen by the node. */
  space(): DiskSpace {
    const logFileBytes = this.volume?.find(`${DATA_DIRECTORY}/${LOG_DIRECTORY}/${DATA_FILE}`)?.bytes ?? 0;
    const freeBytes = this.volume?.freeBytes ?? 0;
    return { freeBytes, totalBytes: VOLUME_BYTES, logFileBytes };
  }

  /** Reads a group's state through the running process. Returns undefined if there is no state, or if it may be damaged. */
  readState(group: GroupId = ROOT_GROUP): StateRows | undefined {
    const state = this.#storage?.state(group);
    const path = `${groupPath(DATA_DIRECTORY, group)}/state`;
    const isDamaged = this.environments().some(([one, file]) => one.startsWith(path) && file.isDamaged);
    return state instanceof GroupState && !isDamaged
      ? StateRows.of(state, state.mark.watermark, state.mark.machine)
      : undefined;
  }

  /** Opens the root group's state file alongside the running process, as an offline reader does. */
  openState(): Environment {
    // Only the active state has a reader.
    const found = this.environments("state").find(([, { pins }]) => pins.length > 0);
    const [path] = present(found, "there is a state");
    return present(this.#disk, "the disk is open").openEnvironment({
      path,
      tables: STATE_TABLES,
      mode: "read",
    });
  }

  /** Opens the storage and passes it to `run`, or calls `refuse` with the reason if the disk is unusable. */
  open(run: (storage: Storage) => void, refuse: (reason: string) => never): void {
    const { host } = this.#options;
    const deps = this.#depsOf(host.life);
    const opened = this.#volume().then(async (volume) => {
      const storage = await this.#openOn(volume, deps, refuse);
      deps.drive.onChange();
      if (!this.isReplaced) this.record.onOpened(host.name, storage, this.logDamage !== undefined);
      this.#storage = storage;
      run(storage);
    });
    deps.onDetached(opened);
  }

  /** Call when the process has died. Returns whether it had opened the storage. */
  crash(): boolean {
    const wasOpen = this.#storage !== undefined;
    this.#storage = undefined;
    this.#ends.clear();
    if (this.next.delete("power-cut") || this.#options.random.isLucky(this.powerCutChance)) this.cutPower();
    return wasOpen;
  }

  /** Discards a random part of the unsynced data. The process must be down. */
  cutPower(): void {
    this.note("power-cut");
    this.volume?.root.cutPower(this.#options.random);
  }

  copy(): DiskCopy {
    return { volume: this.volume && new Volume(this.volume.root.copy()), log: this.record.logAtMost };
  }

  /** Replaces the disk with a copy. The process must be down. */
  replace({ volume }: Pick<DiskCopy, "volume">): void {
    assert(
      this.#options.host.state === "down" && !this.isReplaced,
      "a disk is replaced once, while it is closed",
    );
    this.isReplaced = true;
    this.volume = volume;
  }

  /** Replaces the disk with an empty one, on which the node is reinitialized. */
  wipe(): void {
    this.replace({ volume: undefined });
    this.identity = { ...this.identity, incarnation: this.#options.random.bytes(16) };
  }

  /** Fills the disk, leaving only this much free space, until `heal`. */
  fill(leftBytes: number): void {
    this.note("disk-full", `${leftBytes} bytes left`);
    this.wasFilled = true;
    if (this.volume !== undefined) this.volume.capacityBytes = this.volume.root.bytes + leftBytes;
  }

  /** Blocks writes to the log, the states or all files until `heal`. */
  stall(files?: "log" | "state"): void {
    this.note("disk-stalls", files);
    this.wasSlowed = true;
    this.#stalled = files === undefined ? "" : `/${files}`;
  }

  /** Clears all faults. Pending writes complete soon afterward. */
  heal(pace: DiskPace): void {
    this.pace = pace;
    this.next.clear();
    this.#stalled = undefined;
    this.onMisdirected = undefined;
    if (this.volume !== undefined) this.volume.capacityBytes = VOLUME_BYTES;
    for (const end of this.#ends) this.#options.host.deliver(this.#drawMs(), end);
  }

  note(kind: string, detail?: string): void {
    this.#options.trace.add(this.#options.host.name, kind, detail);
  }

  /** `kvd init` is instantaneous and free of faults. */
  async #volume(): Promise<Volume> {
    if (this.volume !== undefined) return this.volume;
    const volume = new Volume();
    const disk = new SimulatedDisk(volume, { sizes: SIZES, later: (end) => end(), wait: async () => {} });
    await initDataDirectory(DATA_DIRECTORY, this.identity, this.#options.crypto, { disk });
    this.volume ??= volume;
    return this.volume;
  }

  async #openOn(
    volume: Volume,
    { drive, ...deps }: ProcessDeps,
    refuse: (reason: string) => never,
  ): Promise<Storage> {
    const { host, crypto } = this.#options;
    drive.onChange();
    const disk = new SimulatedDisk(volume, drive);
    this.#disk = disk;
    const openStateThread = simulatedThread(disk, drive.wait, { crypto, clock: host }, (queuedMs) => {
      this.wasSlowed ||= queuedMs > BACKLOG_MS;
    });
    // Even a failed start takes time.
    await drive.wait();
    try {
      return await openDataDirectory(DATA_DIRECTORY, { ...deps, disk, openStateThread });
    } catch (error) {
      drive.onChange();
      if (!(error instanceof DataDirectoryError)) throw error;
      const isTemporary = error.code === "unreadable" && (disk.hasFailed || this.wasFilled);
      if (isTemporary) return this.#end(error.message);
      // A single-node cluster may be unable to rebuild a corrupt state.
      const isExpected =
        this.logDamage === "anywhere" || (this.isStateDamaged && error.message.startsWith("the state"));
      demand(isExpected, "a crash never keeps a node from starting", () => `${host.name}: ${error.message}`);
      return refuse(error.message);
    }
  }

  /**
   * A killed process is not preempted, so its promises and `catch` clauses may still run. Everything that they can call
   * therefore rethrows or is a no-op.
   */
  #depsOf(life: number): ProcessDeps {
    const { host, trace, crypto, scheduler } = this.#options;
    const alive = (): void => {
      if (host.life !== life) throw new ProcessKilled("ended before");
    };
    const noting = (action: () => void) => (): void => {
      if (host.life !== life) return;
      scheduler.notePromises();
      action();
    };
    return {
      crypto,
      diskTimeoutMs: this.timeoutMs,
      drive: this.#driveOf(alive, noting),
      timers: {
        after: (ms, action) => host.after(ms, noting(action)),
        every: (ms, action) => host.every(ms, noting(action)),
        soon: (action) => host.soon(noting(action)),
      },
      fatal: (reason, cause) => {
        alive();
        const isDamaged = this.isStateDamaged || this.logDamage !== undefined;
        if (!isDamaged && this.#disk?.hasFailed !== true && !reason.endsWith("the disk hangs"))
          scheduler.fail(
            new Violation("I33 only a faulty disk ends a process", `${host.name}: ${reason}`, cause),
          );
        return this.#end(reason);
      },
      onStateLost: (reason, remedy) => {
        alive();
        demand(this.isStateDamaged, "I18 a crash damages no state", () => `${host.name}: ${reason}`);
        this.note(`state-${remedy}`, reason);
      },
      onPath: (path) => {
        trace.count(`storage:${path}`);
        if (path === "piece") this.#pass("piece-committed");
        if (path === "rollback") this.#pass("rollback-step");
      },
      onDetached: (work) => {
        scheduler.notePromises();
        work.catch((error: unknown) => {
          if (!(error instanceof ProcessKilled)) scheduler.fail(error);
          else if (host.life === life) this.#kill(error);
        });
      },
    };
  }

  #driveOf(alive: () => void, noting: (action: () => void) => () => void): Required<Drive> {
    const { host, random, trace, sizes = USUAL_SIZES } = this.#options;
    const later = (finish: () => void, path = ""): void => {
      alive();
      const end = (): void => {
        if (this.#ends.delete(end)) finish();
      };
      this.#ends.add(end);
      if (this.#stalled === undefined || !path.includes(this.#stalled)) host.deliver(this.#drawMs(), end);
    };
    return {
      sizes,
      later,
      wait: (path) => new Promise((resolve) => later(noting(resolve), path)),
      onChange: () => {
        alive();
        if (this.#storage === undefined) this.#pass("start-recovering");
      },
      onUnsynced: () => this.#pass("commit-unsynced"),
      onStrayWrite: () => trace.count("situation:stray-write"),
      failsNow: () => this.next.delete("failure"),
      landingOf: (offset, offsetMax) => {
        // If a commit wraps around the ring, its second write could mask the outcome of the first.
        if (offset === offsetMax || this.onMisdirected === undefined) return offset;
        const chosen = this.onMisdirected(offset);
        this.onMisdirected = undefined;
        const landing = chosen ?? PAGE_BYTES * random.between(0, offsetMax / PAGE_BYTES);
        this.note("disk-misdirects", `from ${offset} to ${landing}`);
        this.logDamage = "anywhere";
        return landing;
      },
    };
  }

  /** The storage may catch this exception, so kill the process first. */
  #pass(point: CrashPoint): void {
    try {
      this.#options.pass(point);
    } catch (thrown) {
      this.#kill(thrown);
      throw thrown;
    }
  }

  /** Kills the process immediately, as real storage does, so that it sends no further messages. */
  #end(reason: string): never {
    this.note("disk-fatal", reason);
    const killed = new ProcessKilled(reason);
    this.#kill(killed);
    throw killed;
  }

  #kill(thrown: unknown): void {
    try {
      this.#options.host.iterate(() => {
        throw thrown;
      });
    } catch (error) {
      this.#options.scheduler.fail(error);
    }
  }

  #drawMs(): number {
    const [min, max] = this.pace;
    return min + this.#options.random.fraction() * (max - min);
  }
}

type ProcessDeps = StorageDeps &
  Required<Pick<StorageDeps, "onDetached">> & { readonly drive: Required<Drive> };
