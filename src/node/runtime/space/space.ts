import { type Failure, failure } from "../../../core/base/errors.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Clock, DiskSpace } from "../../../core/base/seams.ts";
import type { QuorumSpace } from "../../../core/paxos/fitness.ts";
import type { SpaceReport } from "../../../core/wire/members/received.ts";
import type { SpaceLimits } from "../base/node-options.ts";
import type { Alarms } from "../metrics/alarms.ts";
import { FreeSpaceTrail, type PastSpace } from "./free-space-trail.ts";
import { LocalBackups } from "./local-backups.ts";
import {
  type Assessment,
  assess,
  EXHAUSTED_PART,
  hasGivenUp,
  isDiskFull,
  SHORT_PART,
  type SpaceAction,
  TIGHT_PART,
} from "./pressure.ts";
import { type GroupSpace, type Measurements, PAGE_FACTOR, pendingBytesOf, type SeenSpace } from "./room.ts";

const LOOK_MS = 1_000;
/** Other processes write too, so the node checks earlier if writes at this rate could exhaust its space first. */
const BYTES_PER_MS_MAX = 512 * 1024;
const LOOK_MS_MIN = 50;
/** An alarm is cleared only after this delay, to prevent flapping. A threshold in bytes might never be reached. */
const ALARM_LINGER_MS = 3_000;
/** Snapshots, file copies and startup each need a few inodes. */
const INODES_MIN = 100;
/** Some network file systems claim exabytes, and a message with a larger number is malformed. */
const REPORTED_BYTES_MAX = Number.MAX_SAFE_INTEGER;

/** The page overhead of an entry, even an empty one, in the log and the state. */
const COMMIT_BYTES = 64 * 1024;
/** An entry of this size takes no more pages than a promise, which a member stores however full its disk is. */
const TINY_ENTRY_BYTES = 512;

/** Deleting keys alone frees nothing, and there may be none to delete: old values stay in the history. */
export const RECLAIM_ADVICE =
  "discard deleted and overwritten values with kvadm compact --history now (delete any unneeded keys first)";
const DISK_FULL = failure(
  "no_space",
  "not_applied",
  `the leader's disk is nearly full; free space on it, or ${RECLAIM_ADVICE}`,
);
const QUORUM_FULL = failure(
  "no_space",
  "not_applied",
  `too few members have disk space left; free space on those listed by kvadm status, or ${RECLAIM_ADVICE}`,
);
const QUORUM_EXHAUSTED = failure(
  "no_space",
  "not_applied",
  "too few members have disk space left, even for deletes; add space on those listed by kvadm status",
);
const QUOTA_USED_UP = failure(
  "no_space",
  "not_applied",
  `the leader's quota is exhausted; raise disk.quota, or ${RECLAIM_ADVICE}`,
);
const TOO_LITTLE_ROOM = failure(
  "no_space",
  "not_applied",
  "the leader's disk has too little space for a request of this size; send smaller ones, or free space on the members",
);
export const FREEING = failure(
  "overloaded",
  "not_applied",
  "the leader is low on disk space and is reclaiming it; try again",
);

/** Monitors disk space, caches the latest assessment (`pressure.ts`) for other components, and raises alarms. */
export class Space {
  readonly backups: LocalBackups;
  readonly #limits: SpaceLimits;
  readonly #clock: Clock;
  readonly #alarms: Pick<Alarms, "raise" | "clear">;
  readonly #disk: () => DiskSpace;
  readonly #trail = new FreeSpaceTrail();
  #groups: () => readonly GroupSpace[] = () => [];
  /** Undefined before the first check. */
  #last: Assessment | undefined;
  #measuredGroups: readonly GroupSpace[] = [];
  #deletingBytes = 0;
  /** The space reserved for writes since the last check. */
  #promisedBytes = 0;
  readonly #admitted = { totalBytes: 0, appliedBytes: 0 };
  /** Whether a write waits for the next check. */
  #isAwaited = false;
  /** The space required by the last entries that did not fit. */
  #lackedBytes = 0;
  readonly #alarmUntilMs = { disk: Number.NEGATIVE_INFINITY, quota: Number.NEGATIVE_INFINITY };

  constructor(
    limits: SpaceLimits,
    clock: Clock,
    alarms: Pick<Alarms, "raise" | "clear">,
    disk: () => DiskSpace,
  ) {
    this.backups = new LocalBackups(clock);
    this.#limits = limits;
    this.#clock = clock;
    this.#alarms = alarms;
    this.#disk = disk;
  }

  /** Call before the first check. The groups depend on this object, so they are created after it. */
  watch(groups: () => readonly GroupSpace[]): void {
    this.#groups = groups;
  }

  get fitness(): Assessment["fitness"] {
    return this.#last?.fitness ?? "fit";
  }

  /** Whether this action is due in this group. */
  callsFor(action: SpaceAction, group: GroupId): boolean {
    return this.#last?.due.get(group)?.[action] ?? false;
  }

  /** The disk that is nearest to its reserve. Undefined before the first check. */
  get seen(): SeenSpace | undefined {
    return this.#last?.room.tightest;
  }

  /** The combined log and state size, and the limit at which writes are rejected. Undefined before the first check. */
  get usage(): { readonly usedBytes: number; readonly usableBytes: number } | undefined {
    if (this.#last === undefined) return undefined;
    const { usedBytes, marginBytes } = this.#last.room;
    return { usedBytes, usableBytes: Math.max(0, Math.floor(usedBytes + marginBytes)) };
  }

  /** The space available for new files, excluding free pages inside existing files. */
  get availableBytes(): number {
    return Math.max(0, this.#last?.room.unusedBytes ?? 0);
  }

  /** The reserve of the disk that holds the states. */
  get reserveBytes(): number {
    return this.#last?.room.data.reserveBytes ?? 0;
  }

  /** The space for all commands that this node has admitted in any group, and for those that the last check saw applied. */
  get admitted(): { readonly totalBytes: number; readonly appliedBytes: number } {
    return this.#admitted;
  }

  /** The groups at this node, as of the last check. */
  get groupCount(): number {
    return this.#measuredGroups.length;
  }

  /** Brings the next check forward, because a write waits for it. */
  hurry(): void {
    this.#isAwaited = true;
  }

  /** The free space this long ago, or at the oldest sample. */
  freeBefore(ageMs: number): PastSpace | undefined {
    return this.#trail.within(ageMs, this.#clock.nowMs());
  }

  /** Why this group rejects writes that need space, or undefined if space is available. */
  refusal(group: GroupId, quorum: QuorumSpace = "enough"): Failure | undefined {
    const last = this.#last;
    if (last === undefined) return undefined;
    const { room, pressure } = last;
    // Such followers could not store a compaction either, so the leader discards no history for them.
    if (quorum === "exhausted" && pressure !== "freeing") return QUORUM_EXHAUSTED;
    const isQuorumFull = quorum !== "enough";
    const isOwnDiskFull = isDiskFull(room, group);
    if (!isOwnDiskFull && !isQuorumFull && room.quotaLeftBytes > 0)
      return isDiskFull(room, group, this.#promisedBytes) ? FREEING : undefined;
    if (pressure !== "full") return FREEING;
    // A client may have compacted since the last check.
    if (!hasGivenUp(last) && this.#groups().some(({ reclaimer }) => reclaimer.canFree)) return FREEING;
    if (isOwnDiskFull) return DISK_FULL;
    return isQuorumFull ? QUORUM_FULL : QUOTA_USED_UP;
  }

  /**
   * Why a command of this size is rejected, although smaller ones fit. On a small disk it can exceed the whole reserve. Followers
   * would drop it (`admitEntries`), and no later slot could be applied.
   */
  sizeRefusal(group: GroupId, bytes: number): Failure | undefined {
    const room = this.#last?.room;
    const neededBytes = storedBytesOf(bytes);
    if (room === undefined || !isDiskFull(room, group, this.#promisedBytes + neededBytes)) return undefined;
    return isDiskFull(room, group, neededBytes) ? TOO_LITTLE_ROOM : FREEING;
  }

  /** What this node tells the leader of a group. Undefined before the first check. */
  reportFor(group: GroupId): SpaceReport | undefined {
    if (this.#last === undefined) return undefined;
    const { groups, unusedBytes, data } = this.#last.room;
    const own = this.#measuredGroups.find((one) => one.group === group);
    const reserveBytes = Math.min(Math.ceil(data.reserveBytes), REPORTED_BYTES_MAX);
    // The leader accounts for the deletes of its own group. Those of others must not make this node seem exhausted.
    const othersBytes = this.#deletingBytes - (own?.deletingBytes ?? 0);
    const left = (bytes: number): number => {
      const ownBytes = Math.min(Math.max(0, bytes - this.#promisedBytes), REPORTED_BYTES_MAX);
      return Math.ceil(Math.max(ownBytes - othersBytes, Math.min(ownBytes, EXHAUSTED_PART * reserveBytes)));
    };
    return {
      freeBytes: left(groups.get(group)?.freeBytes ?? unusedBytes),
      unusedBytes: left(unusedBytes),
      reserveBytes,
      flushed: own?.flushed ?? 0,
    };
  }

  /** Call with the size of each command that is admitted. */
  onAdmitted(bytes: number): void {
    this.#promisedBytes += storedBytesOf(bytes);
    this.#admitted.totalBytes += storedBytesOf(bytes);
  }

  /**
   * Admits entries from another member, if they fit. Catch-up can fill the disk between two checks. Otherwise the node
   * counts as exhausted until it has that much space.
   */
  admitEntries(bytes: number): boolean {
    const { seen } = this;
    if (seen === undefined || bytes === 0) return true;
    const neededBytes = storedBytesOf(bytes);
    const fits = seen.freeBytes - this.#promisedBytes - neededBytes >= EXHAUSTED_PART * seen.reserveBytes;
    if (fits) this.#promisedBytes += neededBytes;
    else this.#lackedBytes = neededBytes;
    return fits;
  }

  /** Admits election entries even on an exhausted disk, provided that they are tiny, or most of the remaining space stays free. */
  admitForElection(bytes: number): boolean {
    if (bytes <= TINY_ENTRY_BYTES) return true;
    const neededBytes = storedBytesOf(bytes);
    const leftBytes = (this.seen?.freeBytes ?? 0) - this.#promisedBytes;
    const fits = neededBytes + COMMIT_BYTES <= EXHAUSTED_PART * leftBytes;
    if (fits) this.#promisedBytes += neededBytes;
    return fits;
  }

  /**
   * Whether new files of this size fit. Small ones may use part of the reserve, because a nearly full disk needs them to
   * reclaim space.
   */
  hasSpaceFor(bytes: number): boolean {
    if (this.#last === undefined) return true;
    const { unusedBytes, data } = this.#last.room;
    return bytes <= Math.max(unusedBytes - data.reserveBytes, unusedBytes * EXHAUSTED_PART);
  }

  /** Whether a snapshot or copy can write this many bytes and still leave space for pending writes. Queries the file system. */
  canSpare(bytes: number, place: "data" | "log" = "data"): boolean {
    const disk = this.#disk();
    const { freeBytes } = (place === "log" && disk.logDisk) || disk;
    // Entries behind a dropped one are not applied until there is space, so they must not block the copy that frees it.
    const groups = this.#groups().map((one) =>
      this.fitness === "exhausted" ? { ...one, proposedBytes: 0 } : one,
    );
    const leftBytes = freeBytes - pendingBytesOf(groups);
    const reserveBytes = this.#last?.room[place].reserveBytes ?? 0;
    return bytes <= Math.max(leftBytes - reserveBytes * EXHAUSTED_PART, leftBytes * EXHAUSTED_PART);
  }

  /** Whether the next disk check is due. */
  get isDue(): boolean {
    if (this.#last === undefined) return true;
    const { pressure, room, atMs } = this.#last;
    const marginBytes = pressure === "freeing" || pressure === "full" ? 0 : room.marginBytes;
    const periodMs = Math.min(LOOK_MS, LOOK_MS_MIN + (this.#isAwaited ? 0 : marginBytes) / BYTES_PER_MS_MAX);
    return this.#clock.nowMs() - atMs >= periodMs || this.#promisedBytes > marginBytes / 2;
  }

  look(used: Pick<Measurements, "logBytes" | "stateBytes">): void {
    const nowMs = this.#clock.nowMs();
    const disk = this.#disk();
    const measured = { ...used, nowMs, disk, groups: this.#groups(), lackedBytes: this.#lackedBytes };
    const last = assess(measured, this.#limits, this.#last);
    this.#last = last;
    this.#measuredGroups = measured.groups;
    this.#deletingBytes = measured.groups.reduce((sum, { deletingBytes = 0 }) => sum + deletingBytes, 0);
    this.#promisedBytes = 0;
    this.#isAwaited = false;
    const pendingBytes = measured.groups.reduce((sum, { admittedBytes = 0 }) => sum + admittedBytes, 0);
    this.#admitted.appliedBytes = this.#admitted.totalBytes - storedBytesOf(pendingBytes);
    if (last.fitness !== "exhausted") this.#lackedBytes = 0;
    this.#trail.note(last.room.tightest.freeBytes, nowMs);
    this.#reportDisk(last);
    this.#reportQuota(last);
    this.#reportInodes(disk);
    const { problem } = this.backups;
    if (problem === undefined) this.#alarms.clear("backup_paused");
    else this.#alarms.raise("backup_paused", problem);
  }

  /** Writes go to existing files, so a node that is out of inodes stays eligible. */
  #reportInodes(disk: DiskSpace): void {
    if ([disk, disk.logDisk].every((one) => (one?.freeInodes ?? INODES_MIN) >= INODES_MIN))
      return this.#alarms.clear("no_room", "inodes");
    this.#alarms.raise(
      "no_room",
      `the disk has no room for new files: fewer than ${INODES_MIN} inodes are free; delete other files on it`,
      "inodes",
    );
  }

  #reportDisk({ atMs, room, pressure, fitness }: Assessment): void {
    const { freeBytes, reserveBytes } = room.tightest;
    if (pressure === "full" && freeBytes < reserveBytes) this.#alarmUntilMs.disk = atMs + ALARM_LINGER_MS;
    if (atMs >= this.#alarmUntilMs.disk && fitness !== "exhausted") return this.#alarms.clear("disk_full");
    const which = room.tightest === room.log ? " of the log" : "";
    const what =
      fitness === "exhausted"
        ? "this node accepts no more log entries, so writes need a quorum of other members that have space"
        : "writes need a leader that has space";
    const { bytes } = this.backups;
    const backup = bytes > 0 ? `; the local backup uses ${mebibytes(bytes)}` : "";
    // The text omits the current free space, because every change to it is logged.
    this.#alarms.raise(
      "disk_full",
      `less than ${mebibytes(reserveBytes)} is free on the disk${which}: ${what}${backup}`,
    );
  }

  #reportQuota({ atMs, room, pressure }: Assessment): void {
    const { quotaBytes } = this.#limits;
    if (quotaBytes === undefined) return;
    const quota = mebibytes(quotaBytes);
    if (pressure === "full" && room.quotaLeftBytes <= 0) this.#alarmUntilMs.quota = atMs + ALARM_LINGER_MS;
    const isUsedUp = atMs < this.#alarmUntilMs.quota;
    if (isUsedUp)
      this.#alarms.raise(
        "quota_full",
        `the quota of ${quota} is exhausted: writes need a leader that is within its quota`,
      );
    else this.#alarms.clear("quota_full");
    const part = [TIGHT_PART, SHORT_PART].find((least) => room.usedBytes / quotaBytes >= least);
    if (isUsedUp || part === undefined) this.#alarms.clear("quota_low");
    else this.#alarms.raise("quota_low", `more than ${part * 100} % of the quota of ${quota} is used`);
  }
}

/** The disk space that a command may need. It is stored in both the log and the state. */
export function storedBytesOf(bytes: number): number {
  return 2 * PAGE_FACTOR * bytes;
}

export function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`;
}
