import { setMaxListeners } from "node:events";
import { present } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { NODE_TIMEOUT_MS, pollMembers } from "../../monitor/poll.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { isSetBack } from "../format/cycle-times.ts";
import type { Chain } from "../restore/contents.ts";
import type { BackupContext } from "./backup-context.ts";
import { type Break, ChainChecks } from "./chain-checks.ts";
import { HistoryGap } from "./change-feed.ts";
import { type ClusterPoll, pollCluster } from "./cluster-poll.ts";
import { type CopyReason, reasonText } from "./copy-reason.ts";
import { type DiskRoom, NoRoom, type Shortfall } from "./disk-room.ts";
import { addFullBackup } from "./full-backup.ts";
import { followsAllGroups } from "./group-logs.ts";
import { HistoryHolds } from "./history-holds.ts";
import { addIncrementalBackup, hasChangedSince, nextRecordMs } from "./incremental-backup.ts";
import { type KeepRule, keepRuleOf } from "./thinning.ts";

// A backup is a sequence of generations. Each holds one full backup, and then files of the changes that followed it: a chain. A run
// works in cycles. Each cycle checks the newest chain, appends the changes that the cluster has acknowledged since its last
// record, and begins a new generation if a full backup is due. The record of a file says at which positions of the cluster's
// history the file begins and ends, and it is written last. So the directory is the only state, and a run may be killed
// at any time. A chain never skips a change: if it is damaged, or the history no longer continues it, the backup cycle ends it
// and makes a full backup after a gap.

/** While nothing changes, a continuous backup writes a record only at this interval. */
const IDLE_MS = 60_000;
/** A restore must apply all changes of a generation. So they may not outgrow both this and twice the full backup. */
const CHANGES_BYTES_MIN = 256 * 2 ** 20;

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

/** Brings a directory up to date with a cluster, one backup cycle at a time. */
export class Cycles {
  readonly #checks = new ChainChecks();
  #holds: HistoryHolds;
  #context: BackupContext;
  /** The directory's retention policy when the run began. */
  #storedKeep: KeepRule | undefined;
  /** The chain to append to, or the reason it cannot be continued. */
  #chain: Chain | Break = { cause: "first" };
  #isFirstCycle = true;
  #lastPoll: ClusterPoll | undefined;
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
    if (error instanceof NoRoom && this.#lastPoll) await this.#holds.giveUp(this.#lastPoll.map);
  }

  /** Finds the series to continue, and binds the job to its cluster. The client itself would continue with a restored one. */
  async #open(): Promise<void> {
    const { client, writer, settings, job } = this.#context;
    const { series } = writer.readAll();
    if (series.length > 1 && writer.clusterId === undefined) {
      await client.operator.watermark({ signal: job.signal });
      writer.clusterId = client.clusterId.toHex();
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

  async #poll(): Promise<ClusterPoll> {
    this.#lastPoll = await pollCluster(this.#context, this.#keep);
    return this.#lastPoll;
  }

  get #cluster(): ClusterPoll {
    return present(this.#lastPoll, "a backup cycle has polled the cluster");
  }

  async #cycle(): Promise<Cycle> {
    const { writer } = this.#context;
    if (this.#isFirstCycle) await writer.removeUnfinished();
    this.#chain = await this.#checks.refresh(this.#chain, this.#context);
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
    if (this.#lastPoll) await this.#holds.renew();
  }

  /** Reports the backup's progress to the cluster. The backup is valid even if this fails. */
  async #report(untilMs: number): Promise<void> {
    if (untilMs === this.#reportedMs) return;
    this.#reportedMs = untilMs;
    const { client, job, settings } = this.#context;
    await Promise.allSettled([
      client.operator.noteBackup(new Date(untilMs), { signal: job.signal }, settings.name),
    ]);
  }

  #reasonForCopy(): CopyReason | undefined {
    if ("cause" in this.#chain) return this.#chain.cause;
    const { full, last } = this.#chain;
    const { clockMs, map } = this.#cluster;
    // The times within a generation never decrease, so they would stay in the future.
    if (isSetBack(last, clockMs)) return "clocks";
    if (full.folder === this.#taken) return "taken";
    const ageMs = last.until_ms - full.until_ms;
    if (ageMs >= this.#context.settings.fullEveryMs) return "age";
    if (last.folder_bytes - full.bytes > Math.max(CHANGES_BYTES_MIN, 2 * full.bytes)) return "size";
    if (this.#context.room?.gainsByCopy(last)) return "room";
    if (last.side === undefined) return "upgrade";
    return map && !followsAllGroups(last.group_logs) ? "shards" : undefined;
  }

  async #copy(reason: CopyReason, keepsAll: boolean): Promise<BackupRecord> {
    const last = "cause" in this.#chain ? undefined : this.#chain.last;
    const keep = keepsAll ? undefined : this.#keep;
    const full = await addFullBackup(this.#context, { reason, last, keep }, () => this.#poll());
    this.#chain = { full, last: full };
    return full;
  }

  /** If a full backup does not fit, the previous chain continues. Rethrows any other error. */
  #postpone(error: unknown): undefined {
    if (!(error instanceof NoRoom) || "cause" in this.#chain) throw error;
    if (this.#shortfall !== "no-copy") this.#context.job.onNote(error.message);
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
    const context = this.#context;
    const poll = await this.#poll();
    await context.room?.claim(0, context.job.signal, last.index === 0);
    try {
      const hasChanged =
        (await hasChangedSince(context, poll, last)) ||
        poll.facts.principals.join() !== last.principals.join();
      const isDue =
        needsRecord || this.#hasLaterChanges || nextRecordMs(poll, last) - last.until_ms >= IDLE_MS;
      if (!hasChanged && !isDue) return 0;
      const start = await this.#holds.begin(poll.map);
      const { record, hasLaterChanges } = await addIncrementalBackup(context, poll, last);
      this.#chain = { full, last: record };
      this.#hasLaterChanges = hasLaterChanges;
      await this.#holds.release(start);
      const count = record.folder_changes - last.folder_changes;
      // The last write before a quiet period should not wait for the next cycle to become restorable.
      const repeats =
        mayRepeat && count > 0 && hasLaterChanges && !(await hasChangedSince(context, poll, record));
      return repeats ? count + (await this.#catchUp(true, false)) : count;
    } catch (error) {
      if (!(error instanceof HistoryGap)) throw error;
      this.#chain = { cause: error };
      return 0;
    }
  }
}

function holdsOf(context: BackupContext): HistoryHolds {
  // Groups are queried concurrently. Each request adds a signal listener, and Node warns above ten.
  setMaxListeners(0, context.job.signal);
  return new HistoryHolds(context);
}
