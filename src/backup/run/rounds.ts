import { toHex } from "../../base/bytes.ts";
import { failure, KvdError } from "../../base/errors.ts";
import { EXIT_CODES } from "../../base/exit-codes.ts";
import type { Job } from "../../base/job.ts";
import { ProgramError, usageError } from "../../base/program-error.ts";
import {
  leaderOf,
  NODE_TIMEOUT_MS,
  type Surveyed,
  surveyMembers,
  whyNoLeader,
} from "../../monitor/survey.ts";
import {
  BackupDamage,
  BackupDirectory,
  dataName,
  folderName,
  recordName,
} from "../format/backup-directory.ts";
import { type BackupRecord, type Position, principalTag } from "../format/backup-record.ts";
import { endsOf } from "../restore/restore-plan.ts";
import type { Source } from "../snapshot/snapshot-fetch.ts";
import { saveWhole } from "../snapshot/whole-snapshot.ts";
import type { BackupWriter } from "./backup-writer.ts";
import { copyChanges, HistoryGap, hasReached, presentPosition, revisionBefore } from "./change-feed.ts";
import { believedMs, CLOCK_ERROR_MS } from "./clocks.ts";
import { type KeepRule, keptRecords } from "./thinning.ts";

/** While nothing changes, a run that follows writes a record only this often. */
const IDLE_MS = 60_000;
/** A run that follows waits this long after a full copy before new principals cause another. */
const FULL_COPY_PAUSE_MS = 5 * 60_000;
/** A restore must apply all changes of a folder. So they may not outgrow both this and twice the full copy. */
const CHANGES_BYTES_MIN = 256 * 2 ** 20;
const FIRST = "it is the first";

export interface BackupSettings {
  readonly recipients: readonly string[];
  readonly fullEveryMs: number;
  readonly keep: KeepRule;
}

export interface BackupContext extends Source {
  readonly job: Job;
  readonly writer: BackupWriter;
  readonly settings: BackupSettings;
}

/** What one round has written. */
export interface Round {
  /** The full copy, if it made one. */
  readonly full: BackupRecord | undefined;
  readonly last: BackupRecord;
  readonly changes: number;
}

/** The first and the last record of the newest folder. */
interface Chain {
  readonly full: BackupRecord;
  readonly last: BackupRecord;
}

/** The fields of a record that describe the cluster at one moment. */
type Facts = Pick<
  BackupRecord,
  "cluster_id" | "until_ms" | "cluster_time_ms" | "principals" | "leader_lease_ms"
>;

/** Brings a directory up to date with a cluster, round by round. */
export class Rounds {
  readonly #context: BackupContext;
  /** The directory's last readable record when the run began. */
  readonly #found: BackupRecord | undefined;
  /** What the next changes continue, or why they cannot. */
  #chain: Chain | string;
  #isFirstRound = true;
  /** The members that answered the last survey. */
  #answering: readonly Surveyed[] = [];
  /** The cluster's wall clock at the last survey. */
  #clockMs = 0;

  /** Throws if the run would add plain files to an encrypted backup. */
  constructor(context: BackupContext, directory: BackupDirectory) {
    this.#context = context;
    this.#found = directory.newestRecord(() => undefined);
    this.#chain = chainIn(directory, context.settings.recipients);
    if (context.settings.recipients.length === 0 && (this.#found?.recipients.length ?? 0) > 0)
      throw usageError(
        `the backup in '${directory.path}' is encrypted: pass --encrypt-to, or name another directory`,
      );
  }

  /** Saves every change that is acknowledged by now, and a full copy if one is due. */
  async next(): Promise<Round> {
    const saved = await this.#catchUp(this.#isFirstRound);
    const due = this.#reasonForCopy();
    this.#isFirstRound = false;
    if (typeof this.#chain === "string" && due !== FIRST)
      this.#context.job.onNote(`the backup has a gap, because ${due}`);
    const full = due === undefined ? undefined : await this.#copy(due);
    const changes = full === undefined ? saved : saved + (await this.#catchUp(true));
    if (typeof this.#chain !== "string") return this.#reported({ full, last: this.#chain.last, changes });
    const message = `a full copy is saved, but no later change, because ${this.#chain}: see the alert KvdBackupTooOld in TROUBLESHOOTING.md`;
    throw new ProgramError(message, { exitCode: EXIT_CODES.refused, code: "compacted" });
  }

  /** Tells the members how far the backup reaches. One that is down misses it, and the others make up for that. */
  async #reported(round: Round): Promise<Round> {
    const { client } = this.#context;
    const until = new Date(round.last.until_ms);
    const limits = { timeoutMs: NODE_TIMEOUT_MS };
    await Promise.allSettled(
      this.#answering.map(({ address }) => client.operator.reportBackup(address, until, limits)),
    );
    return round;
  }

  #reasonForCopy(): string | undefined {
    if (typeof this.#chain === "string") return this.#chain;
    const { full, last } = this.#chain;
    // The times within a folder never fall, so they would stay in the future.
    if (last.until_ms - this.#clockMs > CLOCK_ERROR_MS) return "the cluster's clocks were set back";
    const ageMs = last.until_ms - full.until_ms;
    if (ageMs >= this.#context.settings.fullEveryMs) return "the last one is older than --full-every";
    if (last.folder_bytes - full.bytes > Math.max(CHANGES_BYTES_MIN, 2 * full.bytes))
      return "the changes have outgrown the last one";
    // Only a full copy has the verifiers of the secrets.
    const hasNewKey = last.principals.some((tag) => !full.principals.includes(tag));
    if (hasNewKey && (this.#isFirstRound || ageMs >= FULL_COPY_PAUSE_MS))
      return "a principal is new, or has a new key";
    return undefined;
  }

  /** The position is taken before the snapshot, so the changes that follow overlap with it and none is missed. */
  async #copy(reason: string): Promise<BackupRecord> {
    const { client, job, writer, settings } = this.#context;
    const { facts: before } = await this.#survey();
    const position =
      typeof this.#chain === "string" ? await presentPosition(client, job.signal) : this.#chain.last.to;
    const { folders } = new BackupDirectory(writer.path);
    const existing = folders.filter(({ files }) => files.size > 0);
    // One clock that is far ahead must not make everything look old.
    const earlier = keptRecords(existing, settings.keep, Math.min(before.until_ms, Date.now()));
    const folder = folderName((folders.at(-1)?.number ?? 0) + 1, before.until_ms);
    const place = { folder, index: 0, recipients: [...settings.recipients], bytesBefore: 0 };
    const full = await writer.addFolder(place, async (write) => {
      const sink = { write, finish: async () => undefined, abandon: async () => undefined };
      const { manifest } = await saveWhole(sink, undefined, {
        ...this.#context,
        maxAgeMs: 0,
        needsQuorum: true,
      });
      const { revision, keyCount: keys } = manifest.machine;
      // A principal that was created meanwhile may be missing in the snapshot.
      const facts = { ...(await this.#survey()).facts, principals: before.principals };
      return { ...facts, from: position, to: position, revision, keys, folder_changes: 0, reason, earlier };
    });
    this.#chain = { full, last: full };
    await writer.thin(existing, earlier);
    return full;
  }

  /** Returns the number of changes that it has saved. A gap ends the chain. */
  async #catchUp(needsRecord: boolean): Promise<number> {
    if (typeof this.#chain === "string") return 0;
    const { client, job, writer } = this.#context;
    const { full, last } = this.#chain;
    const { facts: surveyed, leader } = await this.#survey();
    const facts = { ...surveyed, until_ms: Math.max(last.until_ms, surveyed.until_ms) };
    const { target, keys } = await this.#target(leader);
    const isIdle = hasReached(last.to, target) && facts.principals.join() === last.principals.join();
    if (isIdle && !needsRecord && facts.until_ms - last.until_ms < IDLE_MS) return 0;
    const { folder, recipients } = last;
    const place = { folder, index: last.index + 1, recipients, bytesBefore: last.folder_bytes };
    try {
      const record = await writer.addChanges(place, async (write) => {
        const wanted = { from: last.to, target, begunMs: facts.until_ms };
        const { to, count } = await copyChanges(client, wanted, write, job);
        const revision = Math.max(last.revision, revisionBefore(to));
        const counted = to === target && keys !== undefined && { keys };
        return {
          ...facts,
          from: last.to,
          to,
          revision,
          ...counted,
          folder_changes: last.folder_changes + count,
        };
      });
      this.#chain = { full, last: record };
      return record.folder_changes - last.folder_changes;
    } catch (error) {
      if (!(error instanceof HistoryGap)) throw error;
      this.#chain = error.message;
      return 0;
    }
  }

  /** Where a round ends. Without shards the leader also tells how many keys there are at that position. */
  async #target(leader: Surveyed): Promise<{ readonly target: Position; readonly keys?: number }> {
    const { client, job } = this.#context;
    const target = await presentPosition(client, job.signal);
    if (typeof target === "string") return { target };
    const { revision, keys, groups } = await client.status(leader.address, { signal: job.signal });
    return groups === undefined && revision + 1 >= target ? { target: revision + 1, keys } : { target };
  }

  async #survey(): Promise<{ readonly facts: Facts; readonly leader: Surveyed }> {
    const { client, timeoutMs, job, writer } = this.#context;
    // This request waits for an election to end.
    await client.operator.watermark({ signal: job.signal });
    const members = await surveyMembers(client, timeoutMs);
    this.#answering = members.filter((member) => member.status !== undefined);
    const leader = leaderOf(members);
    const status = leader?.status;
    if (leader === undefined || status?.measures === undefined)
      throw new KvdError(failure("no_leader", "not_applied", whyNoLeader(members)));
    const clusterId = toHex(status.clusterId);
    if (clusterId !== (this.#found?.cluster_id ?? clusterId)) {
      const message = `'${writer.path}' has the backup of another cluster, and a restored cluster counts as another: name a new directory`;
      throw new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "foreign_cluster" });
    }
    const { principals } = await client.principals({ signal: job.signal });
    const clocksMs = members.flatMap((member) => member.status?.measures?.wallMs ?? []);
    this.#clockMs = believedMs(status.measures.wallMs, clocksMs);
    const facts = {
      cluster_id: clusterId,
      until_ms: this.#clockMs,
      cluster_time_ms: Math.floor(status.timeMs),
      principals: principals.map(({ id, role, prefix, keyTag = "" }) =>
        principalTag(id, role, prefix, keyTag),
      ),
      leader_lease_ms: status.leaderLeaseMs,
    };
    return { facts, leader };
  }
}

/** The newest folder's records, or the reason why it cannot be continued. */
function chainIn(directory: BackupDirectory, recipients: readonly string[]): Chain | string {
  const folder = directory.folders.at(-1);
  if (folder === undefined) return FIRST;
  const ends = endsOf(directory, folder);
  if (ends instanceof BackupDamage) return `'${ends.file}' ${ends.flaw}`;
  if (recipients.join() !== ends.full.recipients.join()) return "the keys of --encrypt-to have changed";
  for (let index = 0; index < folder.count; index++) {
    const names = [recordName(index), dataName({ index, recipients: ends.full.recipients })];
    const missing = names.find((name) => !folder.files.has(name));
    if (missing !== undefined) return `'${folder.name}/${missing}' is missing`;
  }
  return ends;
}
