import { setMaxListeners } from "node:events";
import { toHex } from "../../../core/base/bytes.ts";
import { hasRule } from "../../../core/base/cluster-version.ts";
import { failure, KvdError } from "../../../core/base/errors.ts";
import type { Job } from "../../../core/base/job.ts";
import { metricOf, metricsIn } from "../../../core/base/metrics.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { EMPTY_MAP, type ShardMap } from "../../../core/kv/shards/map.ts";
import type { NodeMeasures } from "../../../core/wire/status-messages.ts";
import {
  awaitMembers,
  hasLeader,
  leaderOf,
  NODE_TIMEOUT_MS,
  noLeaderError,
  type PolledMember,
  pollMembers,
} from "../../monitor/poll.ts";
import { asDamage, type BackupDirectory, generationName } from "../format/backup-directory.ts";
import { type BackupRecord, markOf, type Position, principalTag } from "../format/backup-record.ts";
import { CLOCK_ERROR_MS, isSetBack } from "../format/cycle-times.ts";
import type { ByteOutput } from "../format/encryption.ts";
import { isUploaded } from "../format/series.ts";
import type { Chain } from "../restore/contents.ts";
import type { Source } from "../snapshot/snapshot-fetch.ts";
import { saveWhole } from "../snapshot/whole-snapshot.ts";
import type { BackupWriter } from "./backup-writer.ts";
import {
  copyChanges,
  HistoryGap,
  hasReached,
  passTime,
  presentPosition,
  revisionBefore,
} from "./change-feed.ts";
import { believedMs, CycleTimes, hasJumped } from "./clocks.ts";
import { type CopyReason, reasonText } from "./copy-reason.ts";
import { type DiskRoom, NoRoom, type Shortfall } from "./disk-room.ts";
import { areGroupsQuiet, copyGroupLogs, presentGroupLogs } from "./group-logs.ts";
import { HistoryHolds } from "./history-holds.ts";
import { copySideLog, isQuiet, presentSidePosition, sidePageAt } from "./side-feed.ts";
import { type KeepRule, keepRuleOf, keptRecords, withCopies } from "./thinning.ts";

// A backup is a sequence of generations. Each holds one full backup, and then files of the changes that followed it: a chain. A run
// works in cycles. Each cycle checks the newest chain, appends the changes that the cluster has acknowledged since its last
// record, and begins a new generation if a full backup is due. The record of a file says at which positions of the cluster's
// history the file begins and ends, and it is written last. So the directory is the only state, and a run may be killed
// at any time. A chain never skips a change: if it is damaged, or the history no longer continues it, the backup cycle ends it
// and makes a full backup after a gap.

/** While nothing changes, a continuous backup writes a record only at this interval. */
const IDLE_MS = 60_000;
/** A continuous backup waits this long after a full backup before new principals cause another. */
const FULL_COPY_PAUSE_MS = 5 * 60_000;
/** A restore must apply all changes of a generation. So they may not outgrow both this and twice the full backup. */
const CHANGES_BYTES_MIN = 256 * 2 ** 20;
/** A continuous backup spends at most this fraction of its time rechecking its files. */
const CHECK_SHARE = 0.02;
/** A check rereads the whole newest generation, which is expensive. It runs at this interval, or when a file is missing. */
const CYCLES_PER_CHECK = 10;

export interface BackupSettings {
  /** The cluster monitors the backup under this name. */
  readonly name?: string;
  readonly recipients: readonly string[];
  readonly fullEveryMs: number;
  /** The retention settings that this run overrides. The others are stored in the directory. */
  readonly keep: Partial<KeepRule>;
}

export interface BackupContext extends Source {
  /** A positive number that is the same for all runs on this directory. */
  readonly backupId: number;
  readonly job: Job;
  readonly clock: Clock;
  readonly writer: BackupWriter;
  readonly settings: BackupSettings;
  /** If absent, the backup may use all available disk space. */
  readonly room?: DiskRoom;
}

/** The output of one backup cycle. */
export interface Cycle {
  /** The full backup, if it made one. */
  readonly full: BackupRecord | undefined;
  readonly last: BackupRecord;
  readonly changes: number;
  /** The generations that it removed, and those that it reduced to their full backup. */
  readonly removed: readonly string[];
  readonly thinned: readonly string[];
  /** Nothing was removed, because neither the directory nor the run specifies a retention policy. */
  readonly lacksKeepRule: boolean;
}

/** A run without recipients would add unencrypted files to an encrypted backup. */
export class RecipientsNeeded extends Error {
  override readonly name = "RecipientsNeeded";
}

/** No chain can be continued, until the next full backup begins one. */
interface Break {
  readonly cause: CopyReason;
}

/** The fields of a record that describe the cluster at one point in time. */
type Facts = Pick<
  BackupRecord,
  | "cluster_id"
  | "until_ms"
  | "cluster_time_ms"
  | "principals"
  | "leader_lease_ms"
  | "backups"
  | "keep"
  | "shared_disk"
>;

/** Brings a directory up to date with a cluster, one backup cycle at a time. */
export class Cycles {
  #holds: HistoryHolds;
  #context: BackupContext;
  /** The directory's retention policy when the run began. */
  #storedKeep: KeepRule | undefined;
  /** The chain to append to, or the reason it cannot be continued. */
  #chain: Chain | Break = { cause: "first" };
  #isFirstCycle = true;
  /** When the files of the chain are checked next, by the monotonic clock. */
  #checkDueMs = Number.NEGATIVE_INFINITY;
  #uncheckedCycles = 0;
  /** The members that answered the last poll. */
  #answering: readonly PolledMember[] = [];
  /** The cluster's wall clock at the last poll. */
  #clockMs = 0;
  /** When the last poll began, by the monotonic clock. */
  #polledMs = 0;
  /** The latest change timestamp as of the last poll. */
  #changesMs = 0;
  /** Whether all members ran 0.4.0 or later at the last poll. */
  #hasSideLog = false;
  /** The shard map at the last poll, if the cluster has ever had groups and all members ran 0.5.0 or later. */
  #map: ShardMap | undefined;
  /** Whether the last file has changes from after its record's time. A restore stops at that time. */
  #hasLaterChanges = false;
  /** A generation that cannot be uploaded. */
  #taken: string | undefined;
  #reportedMs = 0;
  #shortfall: Shortfall | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
    this.#holds = holdsOf(context);
  }

  /**
   * Saves every change that is acknowledged by now, and a full backup if one is due. Rejects with HistoryGap if the
   * changes after that copy are lost, with NoRoom while the backup must pause, and with RecipientsNeeded.
   */
  async next(): Promise<Cycle> {
    const { room, job } = this.#context;
    if (this.#isFirstCycle) await this.#open();
    const cycle = await this.#cycle().catch(async (error: unknown) => {
      if (room !== undefined && !job.signal.aborted) await this.#afterFailure(room, error);
      throw error;
    });
    await room?.onCycle(this.#shortfall, cycle.full !== undefined);
    return cycle;
  }

  /** A full disk may be the cause, and may have left the cluster leaderless. Members still report the space they need. */
  async #afterFailure(room: DiskRoom, error: unknown): Promise<void> {
    // Another cluster's generations are not this job's to delete.
    if (error instanceof ProgramError && error.code === "foreign_cluster") return;
    if (error instanceof NoRoom) this.#shortfall = "paused";
    else
      await Promise.allSettled([
        pollMembers(this.#context.client, NODE_TIMEOUT_MS).then((all) => room.onPoll(all)),
      ]);
    await room.onCycle(this.#shortfall, false);
    if (error instanceof NoRoom && this.#hasSideLog) await this.#holds.giveUp(this.#map);
  }

  /** Finds the series to continue, and binds the job to its cluster. The client itself would continue with a restored one. */
  async #open(): Promise<void> {
    const { client, writer, settings, job } = this.#context;
    const { series } = writer.readAll();
    if (series.length > 1 && writer.clusterId === undefined) {
      await client.operator.watermark({ signal: job.signal });
      writer.clusterId = toHex(client.clusterId);
      job.onNote(
        `'${writer.path}' has generations of other jobs, which this one never removes; see kvadm backup ls`,
      );
    }
    const found = (writer.read().series[0] ?? series.at(-1))?.last;
    writer.clusterId = found?.cluster_id ?? writer.clusterId;
    this.#storedKeep = found?.keep;
    if (settings.recipients.length === 0 && (found?.recipients.length ?? 0) > 0)
      throw new RecipientsNeeded(`the backup in '${writer.path}' is encrypted`);
  }

  get #keep(): KeepRule {
    return keepRuleOf(this.#storedKeep, this.#context.settings.keep);
  }

  async #cycle(): Promise<Cycle> {
    const { job, writer } = this.#context;
    if (this.#isFirstCycle) await writer.removeUnfinished();
    await this.#checkFiles();
    const saved = await this.#catchUp(this.#isFirstCycle);
    const due = this.#reasonForCopy();
    const lacksKeepRule = due !== undefined && this.#lacksKeepRule();
    const older = due === undefined ? [] : writer.read().generations.map(({ name }) => name);
    const full =
      due === undefined
        ? undefined
        : await this.#copy(due, lacksKeepRule).catch((error: unknown) => this.#postpone(error));
    this.#shortfall = due !== undefined && full === undefined ? "no-copy" : undefined;
    const changes = full === undefined ? saved : saved + (await this.#catchUp(true));
    const removals = full === undefined ? { removed: [], thinned: [] } : await this.#thin(older, full);
    if (this.#isFirstCycle && !this.#hasSideLog)
      job.onNote(
        "until all members run 0.4.0, only full backups have the exact leases, principals and audit trail",
      );
    this.#isFirstCycle = false;
    if ("cause" in this.#chain) throw new HistoryGap(reasonText(this.#chain.cause));
    const { last } = this.#chain;
    await this.#report(last.until_ms);
    return { full, last, changes, lacksKeepRule, ...removals };
  }

  /**
   * The final backup cycle at shutdown. It has its own job, because the run's job is already aborted. It never starts a full
   * backup, so it returns undefined if there is no chain to continue.
   */
  async finish(job: Job): Promise<Cycle | undefined> {
    this.#context = { ...this.#context, job };
    this.#holds = holdsOf(this.#context);
    await this.#context.writer.removeUnfinished();
    const changes = await this.#catchUp(true);
    if ("cause" in this.#chain) return undefined;
    const { last } = this.#chain;
    await this.#report(last.until_ms);
    return { full: undefined, last, changes, lacksKeepRule: false, removed: [], thinned: [] };
  }

  /** Makes the next cycle take a full backup, unless a later generation has begun. */
  endGeneration(generation: string): void {
    this.#taken = generation;
  }

  /** Tells the cluster that this backup is alive. Call it every HOLD_RENEWAL_MS, also during a backup cycle. Never rejects. */
  async renewHolds(): Promise<void> {
    if (this.#hasSideLog) await this.#holds.renew();
  }

  /** Every later restore point needs all files of the newest generation, so a run builds only on files that it has checked. */
  async #checkFiles(): Promise<void> {
    const { clock, writer, settings, job } = this.#context;
    const startMs = clock.nowMs();
    const seemsWhole = "last" in this.#chain && writer.hasAllFiles(this.#chain.last);
    if ((seemsWhole && ++this.#uncheckedCycles < CYCLES_PER_CHECK) || startMs < this.#checkDueMs) return;
    this.#uncheckedCycles = 0;
    this.#chain = await chainIn(writer.read(), settings.recipients, job);
    this.#checkDueMs = startMs + (clock.nowMs() - startMs) / CHECK_SHARE;
  }

  /** Reports the backup's progress to the cluster. The backup is valid even if this fails. */
  async #report(untilMs: number): Promise<void> {
    if (untilMs === this.#reportedMs) return;
    this.#reportedMs = untilMs;
    const {
      client,
      job: { signal },
    } = this.#context;
    const until = new Date(untilMs);
    const limits = { timeoutMs: NODE_TIMEOUT_MS };
    await Promise.allSettled(
      this.#hasSideLog
        ? [client.operator.noteBackup(until, { signal }, this.#context.settings.name)]
        : this.#answering.map(({ address }) => client.operator.reportBackup(address, until, limits)),
    );
  }

  #reasonForCopy(): CopyReason | undefined {
    if ("cause" in this.#chain) return this.#chain.cause;
    const { full, last } = this.#chain;
    // The times within a generation never decrease, so they would stay in the future.
    if (isSetBack(last, this.#clockMs)) return "clocks";
    if (full.folder === this.#taken) return "taken";
    const ageMs = last.until_ms - full.until_ms;
    if (ageMs >= this.#context.settings.fullEveryMs) return "age";
    if (last.folder_bytes - full.bytes > Math.max(CHANGES_BYTES_MIN, 2 * full.bytes)) return "size";
    if (this.#context.room?.gainsByCopy(last)) return "room";
    if (this.#hasSideLog && last.side === undefined) return "upgrade";
    if (this.#map && !last.group_logs) return "shards";
    if (this.#hasSideLog) return undefined;
    // Without a side log, only a full backup has the verifiers of the secrets.
    const hasNewKey = last.principals.some((tag) => !full.principals.includes(tag));
    if (hasNewKey && (this.#isFirstCycle || ageMs >= FULL_COPY_PAUSE_MS)) return "principal";
    return undefined;
  }

  /** The positions are taken before the snapshot, so the changes that follow overlap with it and none is missed. */
  async #copy(due: CopyReason, keepsAll: boolean): Promise<BackupRecord> {
    const { client, clock, job, writer, settings, room } = this.#context;
    const { facts: before } = await this.#poll();
    const startMs = this.#polledMs;
    await room?.claimCopy(job.signal);
    if ("cause" in this.#chain && due !== "first")
      job.onNote(`the backup has a gap, because ${reasonText(due)}`);
    const last = "cause" in this.#chain ? undefined : this.#chain.last;
    const side = this.#hasSideLog && (last?.side?.to ?? (await presentSidePosition(this.#context)));
    const position = last?.to ?? (await presentPosition(client, job.signal));
    const logs = this.#map && (await presentGroupLogs(this.#map, this.#context));
    const start = {
      from: position,
      to: position,
      ...(side && { side: { from: side, to: side } }),
      ...(logs && { group_logs: logs }),
      after_gap: last === undefined,
    };
    const directory = writer.read();
    const filled = directory.generations.filter(({ files }) => files.size > 0);
    const highest = Math.max(0, ...writer.readAll().generations.map(({ number }) => number));
    const generation = generationName(highest + 1, before.until_ms);
    const file = { folder: generation, index: 0, recipients: [...settings.recipients], bytesBefore: 0 };
    const full = await writer.addGeneration(file, async (write) => {
      const sink = {
        write: this.#withinRoom(write),
        finish: async () => undefined,
        abandon: async () => undefined,
      };
      const { manifest } = await saveWhole(sink, undefined, {
        ...this.#context,
        maxAgeMs: 0,
        needsQuorum: true,
      });
      const { revision, keyCount: keys } = manifest.machine;
      // A principal that was created meanwhile may be missing in the snapshot.
      const facts = { ...(await this.#poll()).facts, principals: before.principals };
      const earlier = keepsAll
        ? Object.fromEntries(filled.map(({ name, count }) => [name, count]))
        : keptRecords(withCopies(directory, filled), this.#keep, { ...facts, revision });
      const jump = hasJumped(before, facts, clock.nowMs() - startMs) && { mistimed: true };
      return {
        ...facts,
        ...start,
        ...jump,
        revision,
        keys,
        folder_changes: 0,
        ...(settings.name !== undefined && { job: settings.name }),
        reason: reasonText(due),
        earlier,
      };
    });
    this.#chain = { full, last: full };
    return full;
  }

  /** If a full backup does not fit, the previous chain continues. Rethrows any other error. */
  #postpone(error: unknown): undefined {
    if (!(error instanceof NoRoom) || "cause" in this.#chain) throw error;
    if (this.#shortfall !== "no-copy") this.#context.job.onNote(error.message);
  }

  #withinRoom(write: ByteOutput["write"], completesCopy = false): ByteOutput["write"] {
    const { room, job } = this.#context;
    if (room === undefined) return write;
    return (piece) => room.claim(piece.length, job.signal, completesCopy).then(() => write(piece));
  }

  #lacksKeepRule(): boolean {
    const { writer, settings } = this.#context;
    const isKnown = this.#storedKeep !== undefined || Object.keys(settings.keep).length > 0;
    return !isKnown && this.#isFirstCycle && writer.read().generations.some(({ files }) => files.size > 0);
  }

  async #thin(
    names: readonly string[],
    { earlier = {} }: BackupRecord,
  ): Promise<Pick<Cycle, "removed" | "thinned">> {
    const { writer } = this.#context;
    const older = writer.readAll().generations.filter(({ name }) => names.includes(name));
    await writer.thin(older, earlier);
    return {
      removed: older.filter(({ name }) => earlier[name] === undefined).map(({ name }) => name),
      thinned: older.filter(({ name, count }) => (earlier[name] ?? count) < count).map(({ name }) => name),
    };
  }

  /** Returns the number of changes that it has saved. A gap ends the chain. */
  async #catchUp(needsRecord: boolean, mayRepeat = true): Promise<number> {
    if ("cause" in this.#chain) return 0;
    const { full, last } = this.#chain;
    const { facts: polled, leader } = await this.#poll();
    await this.#context.room?.claim(0, this.#context.job.signal, last.index === 0);
    // If the clock was set back, this cycle ends the generation. Its changes keep their timestamps from the old clock.
    const reachedMs = isSetBack(last, this.#clockMs) ? this.#changesMs : polled.until_ms;
    const facts = { ...polled, until_ms: Math.max(last.until_ms, reachedMs) };
    try {
      const hasChanged =
        (await this.#hasChangedSince(last)) || facts.principals.join() !== last.principals.join();
      const isDue = needsRecord || this.#hasLaterChanges || facts.until_ms - last.until_ms >= IDLE_MS;
      if (!hasChanged && !isDue) return 0;
      const start = this.#hasSideLog && (await this.#holds.begin(this.#map));
      const record = await this.#addChanges(last, facts, leader);
      this.#chain = { full, last: record };
      if (start) await this.#holds.release(start);
      const count = record.folder_changes - last.folder_changes;
      // The last write before a quiet period should not wait for the next cycle to become restorable.
      const repeats =
        mayRepeat && count > 0 && this.#hasLaterChanges && !(await this.#hasChangedSince(record));
      return repeats ? count + (await this.#catchUp(true, false)) : count;
    } catch (error) {
      if (!(error instanceof HistoryGap)) throw error;
      this.#chain = { cause: error };
      return 0;
    }
  }

  /** Rejects with HistoryGap unless the cluster continues the history of this record. */
  async #hasChangedSince({ side, group_logs, to, until_ms }: BackupRecord): Promise<boolean> {
    const { client, job } = this.#context;
    const now = await presentPosition(client, job.signal);
    if (side !== undefined && this.#hasSideLog)
      return (
        !isQuiet(await sidePageAt(side.to, this.#context)) ||
        !hasReached(to, now) ||
        !(await (group_logs && this.#map ? areGroupsQuiet(group_logs, this.#map, this.#context) : true))
      );
    // Without a position in the side log, check only that the history reaches back to the record's time. A new cluster's does not.
    if (side === undefined && hasReached(now, to) && (await passTime(client, until_ms, job.signal)))
      return !hasReached(to, now);
    throw new HistoryGap("the cluster's history does not reach back to the last backup");
  }

  async #addChanges(last: BackupRecord, facts: Facts, leader: PolledMember): Promise<BackupRecord> {
    const { client, clock, job, writer, backupId } = this.#context;
    const times = new CycleTimes(last, facts, this.#changesMs, () => clock.nowMs() - this.#polledMs);
    await passTime(client, facts.until_ms, job.signal);
    const { target, keys } = await this.#target(leader);
    // Never the record's recipients: anyone who can write to the directory can edit those.
    const recipients = [...this.#context.settings.recipients];
    const file = { folder: last.folder, index: last.index + 1, recipients, bytesBefore: last.folder_bytes };
    const added = await writer.addChanges(file, async (write) => {
      const feed = {
        client,
        job,
        backupId,
        write: this.#withinRoom(write, last.index === 0),
        corrected: times.corrected,
        onSideEntry: times.onSideEntry,
      };
      const { to, count } = await copyChanges(last.to, target, feed);
      const logs = last.group_logs && this.#map && (await copyGroupLogs(last.group_logs, this.#map, feed));
      const side = last.side && { from: last.side.to, to: await copySideLog(last.side.to, feed) };
      const record = {
        ...facts,
        from: last.to,
        to,
        ...(side && { side }),
        ...(logs && { group_logs: logs }),
        revision: Math.max(last.revision, revisionBefore(to)),
        ...(to === target && keys !== undefined && { keys }),
        folder_changes: last.folder_changes + count,
      };
      return { ...record, ...times.errors(markOf(record).wallMs) };
    });
    this.#hasLaterChanges = times.hasLaterChanges;
    return added;
  }

  /** Where a backup cycle ends. Without shards the leader also reports the key count at that position. */
  async #target(leader: PolledMember): Promise<{ readonly target: Position; readonly keys?: number }> {
    const { client, job } = this.#context;
    const target = await presentPosition(client, job.signal);
    if (typeof target === "string") return { target };
    const { revision, keys, groups } = await client.status(leader.address, { signal: job.signal });
    return groups === undefined && revision + 1 >= target ? { target: revision + 1, keys } : { target };
  }

  async #poll(): Promise<{ readonly facts: Facts; readonly leader: PolledMember }> {
    const { client, timeoutMs, job, writer, room } = this.#context;
    // This request waits for an election to end.
    await client.operator.watermark({ signal: job.signal });
    this.#polledMs = this.#context.clock.nowMs();
    const members = await awaitMembers(client, timeoutMs, hasLeader);
    this.#answering = members.filter((member) => member.status !== undefined);
    const leader = leaderOf(members);
    const status = leader?.status;
    if (leader === undefined || status?.measures === undefined)
      throw noLeaderError(members, (why) => new KvdError(failure("no_leader", "not_applied", why)));
    const clusterId = toHex(status.clusterId);
    writer.clusterId ??= clusterId;
    if (clusterId !== writer.clusterId) {
      const message = `'${writer.path}' has the backup of another cluster (a restored cluster has a new identity): specify a new directory`;
      throw new ProgramError(message, { reason: "unsafe", code: "foreign_cluster" });
    }
    room?.onPoll(members);
    const { principals } = await client.principals({ signal: job.signal });
    const clocksMs = members.flatMap((member) => member.status?.measures?.wallMs ?? []);
    this.#clockMs = believedMs(status.measures.wallMs, clocksMs);
    this.#hasSideLog = hasRule(status.clusterVersion, "side-log");
    const { map } = await client.shards.view({ signal: job.signal });
    const hasGroupLogs =
      map.nextGroup > EMPTY_MAP.nextGroup && hasRule(status.clusterVersion, "group-side-logs");
    this.#map = hasGroupLogs ? map : undefined;
    // An earlier leader, or another group's leader, may have stamped changes with a clock that is a little ahead.
    const changesMs = members.flatMap((member) => metricOf(member.status?.measures, "change_time_ms") ?? []);
    this.#changesMs = Math.max(0, ...changesMs);
    const facts = {
      cluster_id: clusterId,
      until_ms: Math.max(this.#clockMs, ...changesMs.filter((ms) => ms <= this.#clockMs + CLOCK_ERROR_MS)),
      cluster_time_ms: Math.floor(status.timeMs),
      principals: principals.map(({ id, role, prefix, keyTag = "", passwordTag = "" }) =>
        principalTag(id, role, prefix, keyTag + passwordTag),
      ),
      leader_lease_ms: status.leaderLeaseMs,
      ...(hasRule(status.clusterVersion, "expected-backups") && {
        backups: this.#backupNames(status.measures),
      }),
      keep: this.#keep,
      ...(room?.shared && { shared_disk: room.shared }),
    };
    return { facts, leader };
  }

  /** The backups that the cluster monitors, and this one, which may not have reported yet. */
  #backupNames(measures: NodeMeasures): string[] {
    const names = metricsIn(measures, "backup_until_ms:*").map(([name]) => name);
    return [...new Set(names.concat(this.#context.settings.name ?? []))].sort();
  }
}

function holdsOf(context: BackupContext): HistoryHolds {
  // Groups are queried concurrently. Each request adds a signal listener, and Node warns above ten.
  setMaxListeners(0, context.job.signal);
  return new HistoryHolds(context);
}

/** The newest generation's records, or the reason why it cannot be continued. */
async function chainIn(
  directory: BackupDirectory,
  recipients: readonly string[],
  job: Job,
): Promise<Chain | Break> {
  const generation = directory.generations.at(-1);
  if (generation === undefined) return { cause: "first" };
  // Damage to files that are added here would be mistaken for an interrupted upload.
  if (isUploaded(generation)) return { cause: "downloaded" };
  try {
    const full = directory.record(generation.name, 0);
    let last = full;
    for (last of directory.records(generation)) {
      if (recipients.join() !== last.recipients.join()) return { cause: "recipients" };
      job.onProgress(last.index / generation.count, `${last.index} of ${generation.count} files checked`);
      await directory.check(last, job.signal);
    }
    return { full, last };
  } catch (error) {
    return { cause: asDamage(error) };
  }
}
