import { type Failure, failure } from "../../base/errors.ts";
import type { Clock, DiskSpace } from "../../base/seams.ts";
import type { Alarms } from "./alarms.ts";

const LOOK_MS = 1_000;
/** Kept free on the disk by default, or a twentieth of the disk when that is less. */
const RESERVE_BYTES = 256 * 1024 * 1024;
const RESERVE_PART = 1 / 20;
/** Once the disk was low, this multiple of the reserve must be free, so that the state does not flap. */
const CLEARANCE = 1.25;
/** Below this part of the reserve no entry is accepted: the rest is for promises, truncation and flushes. */
const EXHAUSTED_PART = 1 / 4;
/** Parts of the quota that raise an alarm. */
const QUOTA_WARNINGS = [0.85, 0.7];
/** Part of the quota below which writes are taken again. */
const QUOTA_CLEARANCE = 0.98;

export interface SpaceLimits {
  /** Bytes of the disk to be kept free; undefined: 256 MiB or a twentieth of the disk, whichever is less. */
  readonly reserveBytes: number | undefined;
  /** Bytes that log and state may use together; undefined: no limit. */
  readonly quotaBytes: number | undefined;
}

/** Bytes in use in the files of a node. */
export interface UsedSpace {
  readonly logBytes: number;
  readonly stateBytes: number;
}

/** Room on the disk. Space that is free inside the files counts as free. */
export interface SeenSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** To be kept free. */
  readonly reserveBytes: number;
}

export interface SpaceDeps {
  readonly clock: Clock;
  readonly alarms: Alarms;
  /** The room on the disk with the data directory. */
  readonly disk: () => DiskSpace;
}

/**
 * Keeps room on the disk. Below the reserve, or above the quota, writes that need room are refused before they are
 * proposed, and deletes pass. Below a quarter of the reserve this node accepts no entry at all. It all ends by itself
 * when there is room again.
 */
export class Space {
  readonly #limits: SpaceLimits;
  readonly #deps: SpaceDeps;
  readonly #trail = new FreeSpaceTrail();
  #lookedMs = Number.NEGATIVE_INFINITY;
  #seen: SeenSpace | undefined;
  /** Free on the disk, not counting the space inside the files. */
  #unusedBytes = 0;
  #isLow = false;
  #isFull = false;
  #isExhausted = false;

  constructor(limits: SpaceLimits, deps: SpaceDeps) {
    this.#limits = limits;
    this.#deps = deps;
  }

  /** The disk when it was last looked at; undefined before that. */
  get seen(): SeenSpace | undefined {
    return this.#seen;
  }

  /** The free space at this age, or at the greatest age that is remembered. */
  freeBefore(ageMs: number): PastSpace | undefined {
    return this.#trail.within(ageMs, this.#deps.clock.nowMs());
  }

  /** Why a write that needs room is refused; undefined while there is room. */
  get refusal(): Failure | undefined {
    if (this.#isLow)
      return failure(
        "no_space",
        "not_applied",
        "the leader's disk is nearly full; delete keys, or free space on it",
      );
    if (!this.#isFull) return undefined;
    return failure(
      "no_space",
      "not_applied",
      "the leader's quota is used up; delete keys, or raise disk.quota",
    );
  }

  /** Whether new files of so many bytes would leave the reserve free. */
  hasRoomFor(bytes: number): boolean {
    if (this.#seen === undefined) return true;
    return this.#unusedBytes - bytes >= this.#seen.reserveBytes;
  }

  /** Whether this node accepts no entries of other leaders any more. */
  get isExhausted(): boolean {
    return this.#isExhausted;
  }

  /** Whether it is time to look at the disk again. */
  get isDue(): boolean {
    return this.#deps.clock.nowMs() - this.#lookedMs >= LOOK_MS;
  }

  /** Looks at the disk. `used`: by this node's files. */
  look(used: UsedSpace): void {
    this.#lookedMs = this.#deps.clock.nowMs();
    this.#lookAtDisk(used);
    this.#lookAtQuota(used);
  }

  #lookAtDisk(used: UsedSpace): void {
    const { alarms, disk } = this.#deps;
    const space = disk();
    const { totalBytes } = space;
    const freeBytes = space.freeBytes + reusableBytes(space, used);
    const reserve = this.#limits.reserveBytes ?? Math.min(RESERVE_BYTES, totalBytes * RESERVE_PART);
    this.#seen = { freeBytes, totalBytes, reserveBytes: reserve };
    this.#unusedBytes = space.freeBytes;
    this.#trail.note(freeBytes, this.#lookedMs);
    this.#isLow = freeBytes < (this.#isLow ? reserve * CLEARANCE : reserve);
    const floor = reserve * EXHAUSTED_PART;
    this.#isExhausted = freeBytes < (this.#isExhausted ? floor * CLEARANCE : floor);
    if (!this.#isLow) return alarms.clear("disk");
    const what = this.#isExhausted
      ? "writes are refused, and this node accepts no more log entries"
      : "writes are refused while this node leads";
    // The text does not say how much is free now, since each change of it is a line in the log.
    alarms.raise("disk", `less than ${mebibytes(reserve)} are free on the disk: ${what}`);
  }

  #lookAtQuota({ logBytes, stateBytes }: UsedSpace): void {
    const { alarms } = this.#deps;
    const quota = this.#limits.quotaBytes;
    if (quota === undefined) return;
    const part = (logBytes + stateBytes) / quota;
    this.#isFull = part >= (this.#isFull ? QUOTA_CLEARANCE : 1);
    const warning = QUOTA_WARNINGS.find((least) => part >= least);
    if (this.#isFull)
      alarms.raise(
        "quota",
        `the quota of ${mebibytes(quota)} is used up: writes are refused while this node leads`,
      );
    else if (warning !== undefined)
      alarms.raise("quota", `more than ${warning * 100} % of the quota of ${mebibytes(quota)} is used`);
    else alarms.clear("quota");
  }
}

/** A write needs room in both files, so only what is free in each of them counts. */
function reusableBytes({ logFileBytes, stateFileBytes }: DiskSpace, used: UsedSpace): number {
  return Math.max(0, Math.min(logFileBytes - used.logBytes, stateFileBytes - used.stateBytes));
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`;
}

const STEP_MS = 5 * 60_000;
/** The notes of one day. */
const NOTES_MAX = (24 * 3_600_000) / STEP_MS + 1;

/** The free space at some time in the past. */
export interface PastSpace {
  readonly freeBytes: number;
  readonly ageMs: number;
}

interface Note {
  readonly freeBytes: number;
  readonly atMs: number;
}

/** The free space of a disk every five minutes of the last day, from which one sees how fast it fills. */
export class FreeSpaceTrail {
  /** Ascending by time. */
  readonly #notes: Note[] = [];

  /** Call whenever the free space is known; it keeps one note every five minutes. */
  note(freeBytes: number, nowMs: number): void {
    const last = this.#notes.at(-1);
    if (last !== undefined && nowMs - last.atMs < STEP_MS) return;
    this.#notes.push({ freeBytes, atMs: nowMs });
    if (this.#notes.length > NOTES_MAX) this.#notes.shift();
  }

  /** The oldest note that is not older than `ageMsMax`, if any. */
  within(ageMsMax: number, nowMs: number): PastSpace | undefined {
    const note = this.#notes.find(({ atMs }) => nowMs - atMs <= ageMsMax);
    return note && { freeBytes: note.freeBytes, ageMs: nowMs - note.atMs };
  }
}
