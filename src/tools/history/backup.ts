// The cluster's backup covers the time before the retained history. It has full backups and every change in between, but a change
// lacks the value that it replaced. So a reader starts at a full backup, and remembers the last value of each key.

import { tmpdir } from "node:os";
import type { RecordSource } from "../../client/options.ts";
import { nextRevisionOf, type WatchPosition } from "../../client/watches/watch-position.ts";
import { watchedInterval } from "../../client/watches/watches.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import type { Job } from "../../core/base/job.ts";
import { shareLineage } from "../../core/base/lineage.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { visibleRow } from "../../node/storage/format/visible-row.ts";
import { openSnapshotSource } from "../../node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../system/files/scratch.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { BackupDamage, BackupDirectory } from "../backup/format/backup-directory.ts";
import { type BackupRecord, continues } from "../backup/format/backup-record.ts";
import { blocksIn, type SavedChange } from "../backup/format/change-file.ts";
import { isSetBack } from "../backup/format/cycle-times.ts";
import { type Reading, withContent } from "../backup/format/file-content.ts";
import { marksOf } from "../backup/format/positions.ts";
import type { Series } from "../backup/format/series.ts";
import type { Chain } from "../backup/restore/contents.ts";
import { chooseSeries } from "../backup/restore/history-choice.ts";
import { ReplayedState } from "../backup/restore/replayed-state.ts";
import { planRestore, restorePointMsOf } from "../backup/restore/restore-plan.ts";
import { ScratchFile } from "../migration/snapshot/scratch-file.ts";
import {
  type Keys,
  type OldState,
  selectionOf,
  type Taker,
  valuesOf,
  type Window,
  type Write,
} from "./writes.ts";

/** Returns the private keys for decrypting a backup. */
export type AskIdentities = (path: string) => Promise<readonly string[]>;

/** Contiguous generations with non-decreasing timestamps. */
type Stretch = readonly Chain[];

/** Finds this cluster's newest backup in these directories, or returns the first directory's failure reason. */
export async function findBackup(
  cluster: Keys,
  paths: readonly string[],
  ask: AskIdentities,
): Promise<DirectoryBackup | string> {
  const found = await Promise.all(
    paths.map(async (path) => {
      const backup = openBackup(path, ask);
      if (typeof backup === "string") return backup;
      const relation = await backup.relationTo(cluster);
      if (relation === "restored")
        return `the backup in ${path} is from before a restore; name it to read it`;
      return relation === "own" ? backup : `the backup in ${path} belongs to another cluster`;
    }),
  );
  const backups = found
    .filter((one) => typeof one !== "string")
    .sort((left, right) => right.next - left.next);
  return backups[0] ?? found[0] ?? "there is no backup";
}

/** The backup in this directory, or why it has none. */
function openBackup(path: string, ask: AskIdentities): DirectoryBackup | string {
  try {
    return new DirectoryBackup(BackupDirectory.existing(path), ask);
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    const { code } = (error.cause ?? {}) as NodeJS.ErrnoException;
    if (code === "EACCES") return `no permission to read the backup in ${path}; try sudo`;
    return code === "ENOENT" || error.code === "not_a_backup"
      ? `there is no backup in ${path}`
      : error.message;
  }
}

/** A directory written by `kvadm backup run`. */
export class DirectoryBackup {
  readonly path: string;
  /** The point-in-time recovery window. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The times of its full backups, oldest first. Before `fromMs` it has gaps. */
  readonly copiesMs: readonly number[];
  /** The periods of which it has every change. */
  readonly spans: readonly { readonly fromMs: number; readonly untilMs: number }[];
  /** The first revision not in the backup: for the root group, and for every key. */
  readonly next: number;
  readonly marks: WatchPosition;
  readonly #clusterId: string;
  readonly #directory: BackupDirectory;
  readonly #stretches: readonly Stretch[];
  readonly #ask: AskIdentities;

  /** Throws a ProgramError if the directory has no backup, or histories that cannot be ordered. */
  constructor(directory: BackupDirectory, ask: AskIdentities) {
    const { path } = directory;
    this.path = path;
    this.#ask = ask;
    this.#directory = directory;
    this.#stretches = stretchesOf(chooseSeries(this.#directory, {}, () => undefined));
    const [first, last] = [this.#stretches.at(-1)?.[0]?.full, this.#stretches.at(-1)?.at(-1)?.last];
    if (first === undefined || last === undefined)
      throw new BackupDamage(path, "has no readable full backup");
    this.fromMs = first.until_ms;
    this.copiesMs = this.#stretches.flat().map(({ full }) => full.until_ms);
    this.untilMs = last.until_ms;
    this.next = typeof last.to === "number" ? last.to : last.revision + 1;
    this.marks = marksOf(last.to);
    this.spans = this.#stretches.map((stretch) => ({
      // Nothing precedes the full backup of a new cluster.
      fromMs: stretch[0]?.full.revision === 0 ? 0 : (stretch[0]?.full.until_ms ?? 0),
      untilMs: stretch.at(-1)?.last.until_ms ?? 0,
    }));
    this.#clusterId = last.cluster_id;
  }

  /**
   * `restored` if a restore lies between this backup and the cluster. The backup's cluster may have run on, so their changes can differ.
   * A backup that is ahead is of a later cluster, or of one that was recreated from its node files.
   */
  async relationTo(keys: Keys): Promise<"own" | "restored" | "foreign"> {
    const { client, root: prefix, signal } = keys;
    const revision = await client.revisions({ ...selectionOf(keys), signal });
    const next = nextRevisionOf(this.marks, watchedInterval({ prefix }).start);
    if (typeof revision === "number" && next > revision + 1) return "foreign";
    if (this.#clusterId === client.clusterId.toHex()) return "own";
    return shareLineage(Buffer.from(this.#clusterId, "hex"), client.clusterId) ? "restored" : "foreign";
  }

  /** Asks for the private keys now, if the changes since this time are encrypted. */
  async unlock(job: Job, sinceMs: number): Promise<void> {
    const records = this.#stretches
      .flat()
      .flatMap(({ full, last }) => (last.until_ms < sinceMs ? [] : [full, last]));
    await this.#reading(job, records);
  }

  /** The keys without a lease at a point in time, by default the latest. */
  async stateAt(cluster: Keys, atMs: number | undefined): Promise<OldState> {
    const clusterId = cluster.client.clusterId.toHex();
    const plan = await planRestore(this.#directory, { atMs, clusterId }, cluster);
    const reading = await this.#reading(cluster, [plan.full, ...plan.changes]);
    const interval = watchedInterval({ prefix: cluster.root });
    const state = await withScratch(undefined, (scratch) =>
      ReplayedState.of(plan, { ...reading, interval, scratch }),
    );
    async function* from(): ReturnType<RecordSource> {
      // In Kubernetes, only events and heartbeats have leases.
      for (const item of state.keys()) if (item.record.leaseId === 0) yield item;
    }
    const isForeign = plan.full.cluster_id !== clusterId;
    return { from, atMs: restorePointMsOf(plan), isForeign, close: () => state.close() };
  }

  /** Oldest first. Rejects with a ProgramError if a file is damaged, or cannot be decrypted. */
  async visit(cluster: Keys, window: Window, take: Taker): Promise<void> {
    const { sinceMs, untilMs = Number.POSITIVE_INFINITY } = window;
    for (const stretch of this.#stretches) {
      const generations = stretch.slice(
        Math.max(
          0,
          stretch.findLastIndex(({ full }) => full.until_ms <= sinceMs),
        ),
      );
      const [first, last] = [generations[0]?.full, generations.at(-1)?.last];
      if (first === undefined || last === undefined || first.until_ms > untilMs || last.until_ms < sinceMs)
        continue;
      const reading = await this.#reading(
        cluster,
        generations.flatMap(({ full, last }) => [full, last]),
      );
      await ScratchFile.during(tmpdir(), async (scratch) => {
        const replay = new Replay(reading, window, scratch);
        await replay.load(first);
        await replay.goThrough(generations, take);
      });
    }
  }

  async #reading(job: Job, records: readonly BackupRecord[]): Promise<Reading> {
    const isEncrypted = records.some(({ recipients }) => recipients.length > 0);
    return { directory: this.#directory, identities: isEncrypted ? await this.#ask(this.path) : [], job };
  }
}

/** Oldest first. */
function stretchesOf({ generations }: Series): readonly Stretch[] {
  const stretches: Chain[][] = [];
  for (const { first: full, last, count } of generations) {
    if (full?.index !== 0) continue;
    const generation = { full, last: last?.index === count - 1 ? last : full };
    const before = stretches.at(-1)?.at(-1)?.last;
    if (before !== undefined && continues(before, full) && !isSetBack(before, full.until_ms))
      stretches.at(-1)?.push(generation);
    else stretches.push([generation]);
  }
  return stretches;
}

/** Tracks the selected keys through a stretch. Only the keys are in memory; their latest values are in a temporary file. */
class Replay {
  readonly #reading: Reading;
  readonly #window: Window;
  readonly #scratch: ScratchFile;
  readonly #spans = new Map<string, readonly [offset: number, length: number, head: KeyRecord]>();
  #flushedBytes = 0;

  constructor(reading: Reading, window: Window, scratch: ScratchFile) {
    this.#reading = reading;
    this.#window = window;
    this.#scratch = scratch;
  }

  load(full: BackupRecord): Promise<void> {
    const { signal, onProgress } = this.#reading.job;
    const crypto = new SystemCrypto();
    return withContent(full, this.#reading, async (pieces) => {
      const source = await openSnapshotSource(crypto, pieces);
      let done = 0;
      for await (const page of source.rows()) {
        signal.throwIfAborted();
        onProgress(done++ / source.manifest.chunks, "reading the full backup");
        for (const stored of page) {
          const row =
            stored.table === "keys" ? visibleRow(crypto, source.manifest.machine, stored) : undefined;
          if (row?.table === "keys" && this.#window.wants(row.key)) await this.#set(row.key, row.record);
        }
      }
    });
  }

  async goThrough(generations: Stretch, take: Taker): Promise<void> {
    const { directory, job } = this.#reading;
    const total = generations.reduce((sum, { last }) => sum + last.index, 0);
    let done = 0;
    for (const { last } of generations)
      for (let index = 1; index <= last.index; index++) {
        const record = directory.record(last.folder, index);
        job.onProgress(done++ / total, `reading the backup of ${new Date(record.until_ms).toISOString()}`);
        await directory.check(record, job.signal);
        await withContent(record, this.#reading, async (pieces) => {
          for await (const { changes } of blocksIn(pieces)) await take(await this.#writesOf(changes));
        });
        if (record.until_ms > (this.#window.untilMs ?? record.until_ms)) return;
      }
  }

  async #writesOf(changes: readonly SavedChange[]): Promise<readonly Write[]> {
    const { sinceMs, untilMs = Number.POSITIVE_INFINITY, wants } = this.#window;
    const writes: Write[] = [];
    for (const { key, revision, timeMs, author, put } of changes.filter(({ key }) => wants(key))) {
      const [offset = 0, length = 0, head] = this.#spans.get(keyText(key)) ?? [];
      // The full backup includes changes made while it was being taken.
      if ((head?.modRevision ?? 0) >= revision) continue;
      const record = put && { ...put, modRevision: revision };
      if (timeMs >= sinceMs && timeMs <= untilMs) {
        const previous = head && { ...head, value: await this.#read(offset, length) };
        writes.push({ key, revision, time: new Date(timeMs), author, ...valuesOf(record, previous) });
      }
      await this.#set(key, record);
    }
    return writes;
  }

  async #read(offset: number, length: number): Promise<Uint8Array> {
    if (offset + length > this.#flushedBytes) {
      await this.#scratch.flush();
      this.#flushedBytes = this.#scratch.bytes;
    }
    return this.#scratch.read(offset, length);
  }

  async #set(key: Uint8Array, record: KeyRecord | undefined): Promise<void> {
    if (record === undefined) return void this.#spans.delete(keyText(key));
    const offset = await this.#scratch.append(new Uint8Array(record.value));
    this.#spans.set(keyText(key), [offset, record.value.length, { ...record, value: EMPTY_BYTES }]);
  }
}
