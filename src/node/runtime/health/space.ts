import { type Failure, failure } from "../../../core/base/errors.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Clock, DiskSpace } from "../../../core/base/seams.ts";
import type { StateSpace } from "../../storage/storage.ts";
import type { Alarms } from "./alarms.ts";
import { FreeSpaceTrail, type PastSpace } from "./free-space-trail.ts";

const LOOK_MS = 1_000;
/** A follower admits nothing, so it looks sooner when writes at this rate could use up its space before that. */
const BYTES_PER_MS_MAX = 512 * 1024;
const LOOK_MS_MIN = 50;
/** A value takes up to twice its size in LMDB, since one just above half a page gets a whole page. */
const PAGE_FACTOR = 2;
/** Kept free on the disk by default, unless the disk is small. */
const RESERVE_BYTES = 256 * 1024 * 1024;
const RESERVE_PART = 1 / 20;
/** An alarm outlasts its cause by this time, so that it does not flap. A margin in bytes might never be reached. */
const ALARM_LINGER_MS = 3_000;
/** Bridges the pauses between the steps that free space: compaction, flush, snapshot and truncation. */
const FREEING_LINGER_MS = 1_000;
/** Space is short once log and state use this part of what they may. */
const SHORT_PART = 0.7;
/** Writes stop waiting for space if none was freed for this long. */
const FREEING_MS_MAX = 10_000;
/** Writes do not wait for a log or a flush that is smaller. */
export const FREED_BYTES_MIN = 256 * 1024;
/** Truncating the log may cost a snapshot, so the log must be at least this part of the quota. */
const LARGE_LOG_PART = 1 / 16;
/** Fetching a snapshot needs up to twice its size, so votes above a gap may take only this part of the free space. */
const OVERSIZED_PART = 1 / 3;
/** Below this part of the reserve no entry is accepted: the rest is for promises, truncation and flushes. */
const EXHAUSTED_PART = 1 / 4;
/** A node accepts entries again at this multiple of that part, so that it does not flap. */
const CLEARANCE = 1.25;
/**
 * A snapshot costs about as much as a log of this many times the state's size, because both ends write it.
 */
const SNAPSHOT_COST = 2;
/** Parts of the quota that raise an alarm. */
const QUOTA_WARNINGS = [0.85, SHORT_PART];

const DISK_FULL = failure(
  "no_space",
  "not_applied",
  "the leader's disk is nearly full; delete keys and compact, or free space on it",
);
const QUOTA_USED_UP = failure(
  "no_space",
  "not_applied",
  "the leader's quota is used up; delete keys and compact, or raise disk.quota",
);
const FREEING = failure(
  "overloaded",
  "not_applied",
  "the leader is short of space, and is freeing some; try again",
);

export interface SpaceLimits {
  /** Bytes of the disk to be kept free; undefined: a twentieth of the disk and space for a flush, at most 256 MiB. */
  readonly reserveBytes: number | undefined;
  /** Bytes that log and state may use together; undefined: no limit. */
  readonly quotaBytes: number | undefined;
}

/** What one group has on the disk, and what it is about to write. */
export interface GroupSpace extends StateSpace {
  readonly group: GroupId;
  /** Admitted, and not applied yet. */
  readonly proposedBytes: number;
  /** Applied, and not in the state's file yet. */
  readonly unflushedBytes: number;
  /** The rest of a snapshot that is being written. */
  readonly snapshotBytes: number;
  readonly reclaimer: { readonly canFree: boolean };
}

/** Bytes in use in the files of a node. */
export interface UsedSpace {
  readonly logBytes: number;
  readonly stateBytes: number;
}

/** Space on the disk once all pending writes are done. Space that is free inside the files counts as free. */
export interface SeenSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** To be kept free. */
  readonly reserveBytes: number;
}

/**
 * Keeps space on the disk. Below the reserve, or above the quota, writes that need space are refused before they are
 * proposed, and deletes pass. Below a quarter of the reserve this node accepts no entry at all. It all ends by itself
 * when there is space again. Clients do not retry `no_space`, so they get `overloaded` while the node can still free space.
 */
export class Space {
  readonly #limits: SpaceLimits;
  readonly #clock: Clock;
  readonly #alarms: Alarms;
  /** The space on the disk with the data directory. */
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
  /** The space that was promised to writes since the last look. */
  #admittedBytes = 0;
  #isLow = false;
  #isExhausted = false;
  readonly #diskAlarm = new Lingering(ALARM_LINGER_MS);
  readonly #quotaAlarm = new Lingering(ALARM_LINGER_MS);
  readonly #freeing = new Lingering(FREEING_LINGER_MS);
  #isShort = false;
  #isAtLimit = false;
  #isLogLarge = false;
  #isLogCheap = false;
  #isLogOversized = false;
  #isFreeing = false;
  #usedBytes = 0;
  /** The last look at which the used space had fallen, or no write had to wait for that; and the peak since. */
  #progress: { atMs: number; usedBytes: number };

  constructor(limits: SpaceLimits, clock: Clock, alarms: Alarms, disk: () => DiskSpace) {
    this.#limits = limits;
    this.#clock = clock;
    this.#alarms = alarms;
    this.#disk = disk;
    this.#progress = { atMs: clock.nowMs(), usedBytes: 0 };
  }

  /** Call before the first look. The groups are made after this object, because they use it. */
  watch(groups: () => readonly GroupSpace[]): void {
    this.#groups = groups;
  }

  /** The disk when it was last looked at; undefined before that. */
  get seen(): SeenSpace | undefined {
    return this.#seen;
  }

  /** The bytes of log and state, and the number at which writes are refused. Undefined before the first look. */
  get usage(): { readonly usedBytes: number; readonly usableBytes: number } | undefined {
    const usedBytes = this.#usedBytes;
    return this.#seen && { usedBytes, usableBytes: Math.max(0, Math.floor(usedBytes + this.#marginBytes())) };
  }

  /** What new files can take, which the free pages of others are no part of. */
  get availableBytes(): number {
    return Math.max(0, this.#unusedBytes);
  }

  /** Trims must leave this much space free. With a little less, the node would accept no entries, not even deletes. */
  get untouchedBytes(): number {
    return this.#reserveBytes() / 3;
  }

  /** The free space at this age, or at the greatest age that is remembered. */
  freeBefore(ageMs: number): PastSpace | undefined {
    return this.#trail.within(ageMs, this.#clock.nowMs());
  }

  /** Why a write to this group that needs space is refused; undefined while there is space. */
  refusal(group: GroupId): Failure | undefined {
    const isDiskFull = this.#isLow || this.#lacksSpace(group);
    if (!isDiskFull && this.#quotaLeftBytes() > 0)
      return this.#lacksSpace(group, this.#admittedBytes) ? FREEING : undefined;
    // A client may have compacted since the last look.
    if (this.#isFreeing || (!this.#hasStalled() && this.#canFreeHistory())) return FREEING;
    return isDiskFull ? DISK_FULL : QUOTA_USED_UP;
  }

  /** Whether the limit is so near that expendable history should go. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** Whether some group has no space for writes. */
  get isAtLimit(): boolean {
    return this.#isAtLimit;
  }

  /** Whether the node is at its limit, and expects to get space back by itself. */
  get isFreeing(): boolean {
    return this.#isFreeing;
  }

  /** Whether the log takes more of the quota than is left, so that it should be truncated. */
  get isLogLarge(): boolean {
    return this.#isLogLarge;
  }

  /** Whether the log may grow for a member that is behind: there is space, and replaying it is cheaper than a snapshot. */
  get isLogCheap(): boolean {
    return this.#isLogCheap;
  }

  /** Whether the log takes so much of the disk that a snapshot might not fit if it grew further. */
  get isLogOversized(): boolean {
    return this.#isLogOversized;
  }

  /** Call with the size of each command that is admitted. It will be in the log and in the state. */
  onAdmitted(bytes: number): void {
    this.#admittedBytes += 2 * PAGE_FACTOR * bytes;
  }

  /**
   * Whether new files of so many bytes fit. Small ones may take a part of the reserve, because a disk that is nearly
   * full needs them to return space.
   */
  hasSpaceFor(bytes: number): boolean {
    if (this.#seen === undefined) return true;
    return bytes <= Math.max(this.#unusedBytes - this.#reserveBytes(), this.#unusedBytes * EXHAUSTED_PART);
  }

  /** Whether a snapshot or a copy may write so many bytes now, and still leave space for the pending writes. Asks the disk. */
  canSpare(bytes: number): boolean {
    const pendingBytes = sum(this.#groups(), ({ proposedBytes, unflushedBytes, spareBytes }) => {
      const stateBytes = PAGE_FACTOR * (proposedBytes + unflushedBytes) - spareBytes;
      return PAGE_FACTOR * proposedBytes + Math.max(0, stateBytes);
    });
    const leftBytes = this.#disk().freeBytes - pendingBytes;
    return bytes <= Math.max(leftBytes - this.#reserveBytes() * EXHAUSTED_PART, leftBytes * EXHAUSTED_PART);
  }

  /** Whether the log will soon have no space, unless it is truncated. */
  get isLogShort(): boolean {
    return this.#unusedBytes + this.#logSpareBytes < 2 * this.#reserveBytes() && this.#seen !== undefined;
  }

  /** Whether only the log lacks space, so that truncating it lets the writes to this group go on. */
  isLogInTheWay(group: GroupId): boolean {
    return this.isLogShort && (this.#stateSpareBytes.get(group) ?? 0) > this.#reserveBytes();
  }

  /** Whether this node accepts no entries of other leaders any more. */
  get isExhausted(): boolean {
    return this.#isExhausted;
  }

  /** Whether it is time to look at the disk again. */
  get isDue(): boolean {
    const marginBytes = this.#isAtLimit ? 0 : this.#marginBytes();
    const periodMs = Math.min(LOOK_MS, LOOK_MS_MIN + marginBytes / BYTES_PER_MS_MAX);
    return this.#clock.nowMs() - this.#lookedMs >= periodMs || this.#admittedBytes > marginBytes / 2;
  }

  /** Looks at the disk. `used`: by this node's files. */
  look(used: UsedSpace): void {
    this.#lookedMs = this.#clock.nowMs();
    const wasRefusing = this.#isAtLimit && !this.#isFreeing;
    this.#lookAtDisk(used);
    this.#lookAtLimits(used);
    this.#lookAtFreeing(used, wasRefusing);
    this.#reportDisk();
    this.#reportQuota();
  }

  /** The free pages of another group may be all the space there is. This group may then use half of the reserve. */
  #lacksSpace(group: GroupId, admittedBytes = 0): boolean {
    return this.#seen !== undefined && this.#spaceOf(group) - admittedBytes < this.#reserveBytes() / 2;
  }

  #canFreeHistory(): boolean {
    return this.#groups().some(({ reclaimer }) => reclaimer.canFree);
  }

  #hasStalled(): boolean {
    return this.#lookedMs - this.#progress.atMs >= FREEING_MS_MAX;
  }

  #reserveBytes(): number {
    return this.#seen?.reserveBytes ?? 0;
  }

  /** The bytes that are left until the reserve or the quota is reached. */
  #marginBytes(): number {
    return Math.min((this.#seen?.freeBytes ?? 0) - this.#reserveBytes(), this.#quotaLeftBytes());
  }

  #quotaLeftBytes(): number {
    return (this.#limits.quotaBytes ?? Number.POSITIVE_INFINITY) - this.#usedBytes;
  }

  /** A write needs space in the log too. The log is truncated as it grows, so it needs only half as much. */
  #spaceOf(group: GroupId): number {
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
    const freeBytes = Math.max(0, ...groups.map(({ group }) => this.#spaceOf(group)));
    const rewritten = sum(groups, ({ rewrittenBytes }) => rewrittenBytes);
    const reserve =
      this.#limits.reserveBytes ?? Math.min(RESERVE_BYTES, totalBytes * RESERVE_PART + rewritten);
    this.#seen = { freeBytes, totalBytes, reserveBytes: reserve };
    this.#trail.note(freeBytes, this.#lookedMs);
    this.#isLow = freeBytes < reserve;
    this.#isLogOversized = used.logBytes > OVERSIZED_PART * freeBytes;
    const floor = reserve * EXHAUSTED_PART;
    this.#isExhausted = freeBytes < (this.#isExhausted ? floor * CLEARANCE : floor);
  }

  #lookAtLimits({ logBytes, stateBytes }: UsedSpace): void {
    const usedBytes = logBytes + stateBytes;
    this.#usedBytes = usedBytes;
    const leftBytes = this.#quotaLeftBytes();
    this.#isAtLimit =
      this.#isLow ||
      leftBytes <= 0 ||
      [...this.#stateSpareBytes.keys()].some((group) => this.#lacksSpace(group));
    this.#isShort = this.#isAtLimit || usedBytes >= SHORT_PART * (usedBytes + this.#marginBytes());
    this.#isLogLarge =
      logBytes > Math.max(leftBytes, (this.#limits.quotaBytes ?? 0) * LARGE_LOG_PART, FREED_BYTES_MIN);
    this.#isLogCheap =
      logBytes <= SNAPSHOT_COST * stateBytes && !this.#isShort && !this.#isLogLarge && !this.isLogShort;
  }

  /** Once writes are refused, only a compaction makes them wait again, since flushes and snapshots go on all the time. */
  #lookAtFreeing({ logBytes }: UsedSpace, wasRefusing: boolean): void {
    const canFree =
      this.#isAtLimit && (this.#canFreeHistory() || (!wasRefusing && this.#canFreeFiles(logBytes)));
    this.#freeing.note(canFree, this.#lookedMs);
    const isWaiting = this.#isAtLimit && this.#freeing.isOn;
    if (!isWaiting || this.#usedBytes < this.#progress.usedBytes - FREED_BYTES_MIN)
      this.#progress = { atMs: this.#lookedMs, usedBytes: this.#usedBytes };
    this.#progress.usedBytes = Math.max(this.#progress.usedBytes, this.#usedBytes);
    this.#isFreeing = isWaiting && !this.#hasStalled();
  }

  /**
   * Pending writes count with more than they will take, a new snapshot replaces the old one, and the log can be
   * truncated.
   */
  #canFreeFiles(logBytes: number): boolean {
    if (this.#quotaLeftBytes() <= 0) return this.#isLogLarge;
    return this.#groups().some(({ group, proposedBytes, unflushedBytes, snapshotBytes }) => {
      const truncatedBytes = this.isLogInTheWay(group) ? logBytes : 0;
      return snapshotBytes > 0 || proposedBytes + unflushedBytes + truncatedBytes > FREED_BYTES_MIN;
    });
  }

  #reportDisk(): void {
    this.#diskAlarm.note(this.#isLow && !this.#isFreeing, this.#lookedMs);
    if (!this.#diskAlarm.isOn && !this.isExhausted) return this.#alarms.clear("disk_full");
    const what = this.isExhausted
      ? "writes are refused, and this node accepts no more log entries"
      : "writes are refused while this node leads";
    // The text does not say how much is free now, since each change of it is a line in the log.
    this.#alarms.raise(
      "disk_full",
      `less than ${mebibytes(this.#reserveBytes())} are free on the disk: ${what}`,
    );
  }

  #reportQuota(): void {
    const quota = this.#limits.quotaBytes;
    if (quota === undefined) return;
    const part = this.#usedBytes / quota;
    this.#quotaAlarm.note(part >= 1 && !this.#isFreeing, this.#lookedMs);
    const warning = QUOTA_WARNINGS.find((least) => part >= least);
    if (this.#quotaAlarm.isOn)
      this.#alarms.raise(
        "quota_full",
        `the quota of ${mebibytes(quota)} is used up: writes are refused while this node leads`,
      );
    else this.#alarms.clear("quota_full");
    if (warning !== undefined && !this.#quotaAlarm.isOn)
      this.#alarms.raise(
        "quota_low",
        `more than ${warning * 100} % of the quota of ${mebibytes(quota)} is used`,
      );
    else this.#alarms.clear("quota_low");
  }
}

/** A condition that stays on for some time after it last held. */
class Lingering {
  isOn = false;
  #heldMs = Number.NEGATIVE_INFINITY;
  readonly #lingerMs: number;

  constructor(lingerMs: number) {
    this.#lingerMs = lingerMs;
  }

  note(holds: boolean, nowMs: number): void {
    if (holds) this.#heldMs = nowMs;
    this.isOn = nowMs - this.#heldMs < this.#lingerMs;
  }
}

function sum(groups: readonly GroupSpace[], bytesOf: (group: GroupSpace) => number): number {
  return groups.reduce((bytes, group) => bytes + bytesOf(group), 0);
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`;
}
