// Storage offers no locks, and on some backends an interrupted upload leaves a truncated file. So a job first claims a
// generation, and writes to it only if a listing then shows no other claim: of two jobs that race, at least one sees the
// other. It uploads files in batches, and ends each with a commit. Readers ignore incomplete files after the last commit.
// A commit's name identifies its job and its last record, which exposes a directory that was copied or rolled back.
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Job } from "../../../core/base/job.ts";
import { localError, ProgramError } from "../../../core/base/program-error.ts";
import {
  asDamage,
  BackupDamage,
  BackupDirectory,
  dataName,
  orDamage,
  recordName,
} from "../format/backup-directory.ts";
import { type BackupRecord, encodeRecord } from "../format/backup-record.ts";
import { COPY_RECORDS, type Generation, indexOf } from "../format/series.ts";
import { claimName, commitName, committedBy, committedCount, isClaim } from "../format/upload-markers.ts";
import { byGeneration, type Listing, type Remote } from "./remote.ts";
import { withRemoteDisk } from "./remote-backup.ts";

const BATCH_RECORDS = 500;

export interface Uploading {
  readonly remote: Remote;
  /** Distinguishes this job from others that use the remote. */
  readonly owner: string;
  readonly local: BackupDirectory;
  readonly job: Job;
}

/** The remote has other files under this generation's name, so the job must start a new generation. */
export class GenerationTaken extends ProgramError {
  readonly generation: string;

  constructor({ name }: Remote, generation: string) {
    super(
      `${generation} on the remote '${name}' was written by another job, or from another copy of this directory`,
      {
        reason: "unsafe",
        code: "in_use",
      },
    );
    this.generation = generation;
  }
}

/** Uploads one local generation. */
export class GenerationUpload {
  readonly #context: Uploading;
  readonly #generation: Generation;

  constructor(context: Uploading, generation: Generation) {
    this.#context = context;
    this.#generation = generation;
  }

  /** The generation's files on the remote. */
  async list(): Promise<Listing> {
    const { remote, job } = this.#context;
    return (
      byGeneration(await remote.list(this.#generation.name, job.signal)).get(this.#generation.name) ??
      new Map()
    );
  }

  /** Uploads whatever is missing or truncated in the listing. Rejects with GenerationTaken or BackupDamage. */
  async complete(listing: Listing): Promise<void> {
    const found = listing.size > 0 ? listing : await this.#claim();
    if (!(await this.isOwn(found))) throw new GenerationTaken(this.#context.remote, this.#generation.name);
    await this.#send(0, found);
  }

  /** Uploads those listed files again whose content has changed on the remote. Rejects with BackupDamage if the local one has. */
  async repair(listing: Listing): Promise<void> {
    const { remote, local, job } = this.#context;
    const paths = [...listing.keys()].filter((file) => indexOf(file) >= 0).map((file) => this.#pathOf(file));
    const damaged = await remote.differing(paths, job.signal);
    if (damaged.length === 0) return;
    for (const path of damaged) await local.check(this.#record(indexOf(basename(path))), job.signal);
    await remote.upload(damaged, job.signal);
    job.onNote(`${damaged.join(", ")} was damaged on '${remote.name}', and has been uploaded again`);
  }

  /** Appends without a listing. Returns false unless the remote still ends with this job's commit of `count` records. */
  async append(count: number): Promise<boolean> {
    const { remote, owner, job } = this.#context;
    if (count >= this.#generation.count) return count === this.#generation.count;
    const commit = this.#pathOf(commitName(owner, this.#record(count - 1)));
    const found = await remote.find([commit, this.#pathOf(recordName(count))], job.signal);
    if (!found.has(commit) || found.size > 1) return false;
    await this.#send(count, new Map());
    return true;
  }

  /** Whether this job has written all of the listed files, from the files that it has now. */
  async isOwn(listing: Listing): Promise<boolean> {
    const { remote, owner, job } = this.#context;
    const { name, count } = this.#generation;
    const files = [...listing.keys()];
    if (files.some((file) => indexOf(file) >= count || committedBy(file) > count)) return false;
    const committed = committedCount(files);
    const claim = claimName(owner, this.#record(0));
    const isOwnCommit = (file: string) => file === commitName(owner, this.#record(committedBy(file) - 1));
    // A job that lost the race leaves its claim behind.
    const isForeign = (file: string) =>
      committed === 0 ? isClaim(file) && file !== claim : committedBy(file) > 0 && !isOwnCommit(file);
    if (!listing.has(claim) || files.some(isForeign)) return false;
    const uncommitted = files
      .map(indexOf)
      .filter((index) => index >= committed && listing.has(recordName(index)));
    if (uncommitted.length === 0) return true;
    return withRemoteDisk({ remote, job, generations: new Map([[name, listing]]) }, async (disk) => {
      const directory = new BackupDirectory(remote.name, disk);
      for (const cause of directory.unreadable.values()) throw cause;
      return uncommitted.every((index) => {
        const record = orDamage(() => directory.record(name, index));
        return record instanceof BackupDamage || isDeepStrictEqual(record, this.#record(index));
      });
    });
  }

  async #claim(): Promise<Listing> {
    const { remote, owner, job } = this.#context;
    const claim = claimName(owner, this.#record(0));
    await remote.touch(this.#pathOf(claim), job.signal);
    const listing = await this.list();
    if (listing.has(claim)) return listing;
    throw localError(
      "remote",
      `the remote '${remote.name}' does not list a file that was just uploaded: use storage with consistent listings`,
    );
  }

  async #send(from: number, listing: Listing): Promise<void> {
    const { remote, owner, job } = this.#context;
    const { name, count } = this.#generation;
    const committed = committedCount(listing.keys());
    for (let start = from, end = 0; start < count; start = end) {
      job.onProgress(start / count, `${name}: ${start} of ${count} files uploaded`);
      // The full backup gets a commit of its own, which remains when its later changes are pruned.
      end = Math.min(count, start === 0 ? COPY_RECORDS : start + BATCH_RECORDS);
      const { records, damage } = await this.#lacking(start, end, listing);
      await this.#put(records, listing);
      if (damage !== undefined) throw damage;
      if (end > committed)
        await remote.touch(this.#pathOf(commitName(owner, this.#record(end - 1))), job.signal);
    }
  }

  /** The records in this range that the remote lacks, up to the first whose local files are damaged. */
  async #lacking(start: number, end: number, listing: Listing) {
    const { local, job } = this.#context;
    const records: BackupRecord[] = [];
    try {
      for (let index = start; index < end; index++) {
        const record = this.#record(index);
        const hasRecord = (listing.get(recordName(index)) ?? 0) >= encodeRecord(record).length;
        if (hasRecord && listing.get(dataName(record)) === record.bytes) continue;
        await local.check(record, job.signal);
        records.push(record);
      }
      return { records };
    } catch (error) {
      return { records, damage: asDamage(error) };
    }
  }

  async #put(records: readonly BackupRecord[], listing: Listing): Promise<void> {
    const { remote, local, job } = this.#context;
    const data = records.map(dataName);
    // A leftover may have the right size and other content, so it is replaced before a record vouches for it.
    const leftovers = data.filter((file) => listing.has(file));
    const others = [
      ...data.filter((file) => !listing.has(file)),
      ...records.map(({ index }) => recordName(index)),
    ];
    for (const files of [leftovers, others])
      if (files.length > 0)
        await remote.upload(
          files.map((file) => this.#pathOf(file)),
          job.signal,
        );
    // An upload silently skips files that were pruned in the meantime.
    for (const { index } of records) local.checkSize(this.#record(index));
  }

  #record(index: number): BackupRecord {
    return this.#context.local.record(this.#generation.name, index);
  }

  #pathOf(file: string): string {
    return `${this.#generation.name}/${file}`;
  }
}
