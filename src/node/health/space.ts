import { type Failure, failure } from "../../base/errors.ts";
import type { GroupId } from "../../base/ids.ts";
import type { Clock, DiskSpace } from "../../base/seams.ts";
import type { StateRoom } from "../../storage/storage.ts";
import type { Alarms } from "./alarms.ts";

const LOOK_MS = 1_000;
/** A follower admits nothing, so it looks sooner when writes at this rate could use up its room before that. */
const BYTES_PER_MS_MAX = 512 * 1024;
const LOOK_MS_MIN = 50;
/** A value takes up to twice its size in LMDB, since one just above half a page gets a whole page. */
const PAGE_FACTOR = 2;
/** Kept free on the disk by default, unless the disk is small. */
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
  /** Bytes of the disk to be kept free; undefined: a twentieth of the disk and room for a slice, at most 256 MiB. */
  readonly reserveBytes: number | undefined;
  /** Bytes that log and state may use together; undefined: no limit. */
  readonly quotaBytes: number | undefined;
}

/** What one group has on the disk, and what it is about to write. */
export interface GroupSpace extends StateRoom {
  readonly group: GroupId;
  /** Admitted, and not applied yet. */
  readonly proposedBytes: number;
  /** Applied, and not in the state's file yet. */
  readonly unflushedBytes: number;
  /** The rest of a snapshot that is being written. */
  readonly snapshotBytes: number;
}

/** Bytes in use in the files of a node. */
export interface UsedSpace {
  readonly logBytes: number;
  readonly stateBytes: number;
}

/** Room on the disk once all pending writes are done. Space that is free inside the files counts as free. */
export interface SeenSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** To be kept free. */
  readonly reserveBytes: number;
}

/**
 * Keeps room on the disk. Below the reserve, or above the quota, writes that need room are refused before they are
 * proposed, and deletes pass. Below a quarter of the reserve this node accepts no entry at all. It all ends by itself
 * when there is room again.
 */
export class Space {
  readonly #limits: SpaceLimits;
  readonly #clock: Clock;
  readonly #alarms: Alarms;
  /** The room on the disk with the data directory. */
  readonly #disk: () => DiskSpace;
  readonly #trail = new FreeSpaceTrail();
  #groups: () => readonly GroupSpace[] = () => [];
  #lookedMs = Number.NEGATIVE_INFINITY;
  #seen: SeenSpace | undefined;
  /** Free on the disk, not counting the space inside the files. */
  #unusedBytes = 0;
  /** Free inside the log's file, and inside that of each group's state. */
  #logSpareBytes = 0;
  #stateSpareBytes = new Map<GroupId, number>();
  /** The room that was promised to writes since the last look. */
  #admittedBytes = 0;
  #isLow = false;
  #isFull = false;
  #isExhausted = false;

  constructor(limits: SpaceLimits, clock: Clock, alarms: Alarms, disk: () => DiskSpace) {
    this.#limits = limits;
    this.#clock = clock;
    this.#alarms = alarms;
    this.#disk = disk;
  }

  /** Call before the first look. The groups are made after this object, because they use it. */
  watch(groups: () => readonly GroupSpace[]): void {
    this.#groups = groups;
  }

  /** The disk when it was last looked at; undefined before that. */
  get seen(): SeenSpace | undefined {
    return this.#seen;
  }

  /** The free space at this age, or at the greatest age that is remembered. */
  freeBefore(ageMs: number): PastSpace | undefined {
    return this.#trail.within(ageMs, this.#clock.nowMs());
  }

  /** Why a write to this group that needs room is refused; undefined while there is room. */
  refusal(group: GroupId): Failure | undefined {
    // The free pages of another group may be all the room there is. This group may then use half of the reserve.
    const isShort = this.#roomOf(group) - this.#admittedBytes < this.#reserveBytes() / 2;
    if (this.#isLow || (isShort && this.#seen !== undefined))
      return failure(
        "no_space",
        "not_applied",
        "the leader's disk is nearly full; delete keys and compact, or free space on it",
      );
    if (!this.#isFull) return undefined;
    return failure(
      "no_space",
      "not_applied",
      "the leader's quota is used up; delete keys and compact, or raise disk.quota",
    );
  }

  /** Call with the size of each command that is admitted. It will be in the log and in the state. */
  onAdmitted(bytes: number): void {
    this.#admittedBytes += 2 * PAGE_FACTOR * bytes;
  }

  /**
   * Whether new files of so many bytes fit. Small ones may take a part of the reserve: files never shrink, so a disk that
   * was full once stays near its reserve.
   */
  hasRoomFor(bytes: number): boolean {
    if (this.#seen === undefined) return true;
    return bytes <= Math.max(this.#unusedBytes - this.#reserveBytes(), this.#unusedBytes * EXHAUSTED_PART);
  }

  /** Whether a snapshot may write so many bytes now, and still leave room for the pending writes. Asks the disk. */
  canSpare(bytes: number): boolean {
    const pendingBytes = sum(this.#groups(), ({ proposedBytes, unflushedBytes, spareBytes }) => {
      const stateBytes = PAGE_FACTOR * (proposedBytes + unflushedBytes) - spareBytes;
      return PAGE_FACTOR * proposedBytes + Math.max(0, stateBytes);
    });
    const leftBytes = this.#disk().freeBytes - pendingBytes;
    return bytes <= Math.max(leftBytes - this.#reserveBytes() * EXHAUSTED_PART, leftBytes * EXHAUSTED_PART);
  }

  /** Whether the log will soon have no room, unless it is truncated. */
  get isLogShort(): boolean {
    return this.#unusedBytes + this.#logSpareBytes < 2 * this.#reserveBytes() && this.#seen !== undefined;
  }

  /** Whether only the log lacks room, so that truncating it lets the writes to this group go on. */
  isLogInTheWay(group: GroupId): boolean {
    return this.isLogShort && (this.#stateSpareBytes.get(group) ?? 0) > this.#reserveBytes();
  }

  /** Whether this node accepts no entries of other leaders any more. */
  get isExhausted(): boolean {
    return this.#isExhausted;
  }

  /** Whether it is time to look at the disk again. */
  get isDue(): boolean {
    const marginBytes = (this.#seen?.freeBytes ?? 0) - this.#reserveBytes();
    const periodMs =
      marginBytes < 0 ? LOOK_MS : Math.min(LOOK_MS, LOOK_MS_MIN + marginBytes / BYTES_PER_MS_MAX);
    return (
      this.#clock.nowMs() - this.#lookedMs >= periodMs || this.#admittedBytes > Math.abs(marginBytes) / 2
    );
  }

  /** Looks at the disk. `used`: by this node's files. */
  look(used: UsedSpace): void {
    this.#lookedMs = this.#clock.nowMs();
    this.#lookAtDisk(used);
    this.#lookAtQuota(used);
  }

  #reserveBytes(): number {
    return this.#seen?.reserveBytes ?? 0;
  }

  /** A write needs room in the log too. The log is truncated as it grows, so it needs only half as much. */
  #roomOf(group: GroupId): number {
    const logBytes = 2 * this.#logSpareBytes + Math.max(0, this.#unusedBytes);
    return this.#unusedBytes + Math.min(this.#stateSpareBytes.get(group) ?? 0, logBytes);
  }

  /** Takes the pending writes from the free pages of their files, and the rest from the disk. */
  #subtractPending(
    { freeBytes, logFileBytes }: DiskSpace,
    logBytes: number,
    groups: readonly GroupSpace[],
  ): void {
    this.#admittedBytes = 0;
    this.#unusedBytes = freeBytes - sum(groups, ({ snapshotBytes }) => snapshotBytes);
    const spareAfter = (spareBytes: number, pendingBytes: number): number => {
      const left = spareBytes - PAGE_FACTOR * pendingBytes;
      this.#unusedBytes += Math.min(0, left);
      return Math.max(0, left);
    };
    this.#logSpareBytes = spareAfter(
      Math.max(0, logFileBytes - logBytes),
      sum(groups, (one) => one.proposedBytes),
    );
    this.#stateSpareBytes = new Map(
      groups.map((one) => [one.group, spareAfter(one.spareBytes, one.proposedBytes + one.unflushedBytes)]),
    );
  }

  #lookAtDisk(used: UsedSpace): void {
    const disk = this.#disk;
    const space = disk();
    const { totalBytes } = space;
    const groups = this.#groups();
    this.#subtractPending(space, used.logBytes, groups);
    const freeBytes = Math.max(0, ...groups.map(({ group }) => this.#roomOf(group)));
    const rewritten = sum(groups, ({ rewrittenBytes }) => rewrittenBytes);
    const reserve =
      this.#limits.reserveBytes ?? Math.min(RESERVE_BYTES, totalBytes * RESERVE_PART + rewritten);
    this.#seen = { freeBytes, totalBytes, reserveBytes: reserve };
    this.#trail.note(freeBytes, this.#lookedMs);
    this.#isLow = freeBytes < (this.#isLow ? reserve * CLEARANCE : reserve);
    const floor = reserve * EXHAUSTED_PART;
    this.#isExhausted = freeBytes < (this.#isExhausted ? floor * CLEARANCE : floor);
    if (!this.#isLow) return this.#alarms.clear("disk");
    const what = this.#isExhausted
      ? "writes are refused, and this node accepts no more log entries"
      : "writes are refused while this node leads";
    // The text does not say how much is free now, since each change of it is a line in the log.
    this.#alarms.raise("disk", `less than ${mebibytes(reserve)} are free on the disk: ${what}`);
  }

  #lookAtQuota({ logBytes, stateBytes }: UsedSpace): void {
    const quota = this.#limits.quotaBytes;
    if (quota === undefined) return;
    const part = (logBytes + stateBytes) / quota;
    this.#isFull = part >= (this.#isFull ? QUOTA_CLEARANCE : 1);
    const warning = QUOTA_WARNINGS.find((least) => part >= least);
    if (this.#isFull)
      this.#alarms.raise(
        "quota",
        `the quota of ${mebibytes(quota)} is used up: writes are refused while this node leads`,
      );
    else if (warning !== undefined)
      this.#alarms.raise("quota", `more than ${warning * 100} % of the quota of ${mebibytes(quota)} is used`);
    else this.#alarms.clear("quota");
  }
}

function sum(groups: readonly GroupSpace[], bytesOf: (group: GroupSpace) => number): number {
  return groups.reduce((bytes, group) => bytes + bytesOf(group), 0);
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
