import { join } from "node:path";
import { assert, present } from "../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import { machineLimitOf } from "../../core/base/machine-limit.ts";
import type { Timer } from "../../core/base/seams.ts";
import type { MachineMeta } from "../../core/kv/state.ts";
import type { LogReader, RecoveredLog } from "../../core/paxos/log/log-reader.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { detached } from "./deps.ts";
import { FIRST_STATE, forgetInode } from "./directory/directory-contents.ts";
import type { Lock } from "./disk.ts";
import { encodePeer } from "./format/identity-record.ts";
import { RECORD_TYPE, type RowOperation } from "./format/record.ts";
import {
  DATA_FILE,
  FORMAT_VERSION_WRITTEN_MIN,
  formatOf,
  LOG_DIRECTORY,
  LOG_TABLES,
  peerKey,
} from "./format/schema.ts";
import { GroupDirectory, groupPath, makeGroupPath, type SharedParts } from "./group-directory.ts";
import { failStop } from "./lmdb/failed-commits.ts";
import { FileCopy } from "./lmdb/file-copy.ts";
import { HangGuard } from "./lmdb/hang-guard.ts";
import { verifyPages } from "./lmdb/live-census.ts";
import { JOURNAL_FILE, type JournalFile } from "./log/journal-file.ts";
import { JournaledLog } from "./log/journaled-log.ts";
import {
  formatOperation,
  logRemovalOperations,
  metaOperation,
  newLogOperations,
  pointerOperation,
} from "./log/log-directory.ts";
import { LogGroup, type LogGroupParts } from "./log/log-group.ts";
import { recoverGroup } from "./log/log-recovery.ts";
import type { SnapshotStorage } from "./snapshot.ts";
import { emptyState } from "./state/initial-state.ts";
import { createStateDirectory } from "./state/state-directory.ts";
import type {
  CensusProgress,
  DefragmentHooks,
  Identity,
  LogWrite,
  OpenFile,
  PeerRecord,
  StateStorage,
  Storage,
} from "./storage.ts";

/** Truncated rows are removed after this long without a commit. Otherwise they would stay on disk until the next one. */
const QUIET_MS = 100;

/** The parts of an opened data directory. The storage takes ownership of them. */
export interface LmdbStorageParts extends SharedParts {
  readonly lock: Lock;
  readonly directories: Map<GroupId, GroupDirectory>;
  readonly identity: Identity;
  readonly journal: JournalFile;
}

/** The `Storage` of a running node, over environments that are open and verified. */
export class LmdbStorage implements Storage {
  readonly identity: Identity;
  readonly #log: JournaledLog;
  readonly #parts: LmdbStorageParts;
  /** Resolves when the latest group addition or removal completes. */
  #regrouped: Promise<void> = Promise.resolve();
  readonly #groups = new Map<GroupId, LogGroup>();
  readonly #groupParts: LogGroupParts;
  readonly #guard: HangGuard;
  /** Runs only while there are rows to remove. */
  #sweeping: Timer | undefined;
  #swept: Promise<unknown> = Promise.resolve();
  #logCopy: { readonly copy: FileCopy; readonly ended: Promise<void> } | undefined;
  /** The groups whose pages are being verified. */
  readonly #censuses = new Map<GroupId, CensusProgress>();
  #isSweeping = false;
  #isClosing = false;
  #writing = false;
  #isQuiet = false;
  #format: number;
  /** Greater than `#format` while the new format's row is being written. */
  #plannedFormat: number;

  constructor(parts: LmdbStorageParts) {
    const { crypto, fatal, log } = parts;
    this.identity = parts.identity;
    this.#log = new JournaledLog({ ...parts, environment: log.environment, sizes: parts.disk.sizes });
    this.#parts = parts;
    this.#format = Math.max(log.format, FORMAT_VERSION_WRITTEN_MIN);
    this.#plannedFormat = this.#format;
    this.#groupParts = { log: this.#log.rows, crypto, fatal };
    this.#guard = new HangGuard(parts, "log");

    for (const [group, found] of log.groups) {
      this.#groups.set(group, new LogGroup(this.#groupParts, group, found));
    }
    this.#watchGarbage();
  }

  get format(): number {
    return this.#format;
  }

  get peers(): readonly PeerRecord[] {
    return [...this.#parts.log.peers.values()];
  }

  get groups(): readonly GroupId[] {
    return [...this.#groups.keys()].filter((group) => group !== ROOT_GROUP);
  }

  addGroup(group: GroupId, membership: Membership, done: (limit?: string) => void): void {
    assert(!this.#groups.has(group), "a group is added once");
    this.#regroup(group, this.#add(group, membership), done);
  }

  removeGroup(group: GroupId, done: () => void): void {
    assert(group !== ROOT_GROUP, "home is never removed");
    this.#regroup(group, this.#remove(group), done);
  }

  recoverLog(group: GroupId): RecoveredLog {
    return this.#group(group).recovered;
  }

  logReader(group: GroupId): LogReader {
    return this.#group(group);
  }

  writeLog(writes: readonly LogWrite[], done: () => void): void {
    assert(!this.#writing, "one log commit at a time");
    assert(writes.length > 0, "a log commit writes something");
    const operations: RowOperation[] = [];
    const touched: LogGroup[] = [];
    const installs: Promise<() => void>[] = [];
    for (const write of writes) {
      if (write.kind === "peer") {
        operations.push(this.#planPeer(write.peer));
      } else {
        const group = this.#group(write.group);
        group.plan(write.writes, operations);
        if (group.hasMuchGarbage) this.#log.discard(group.planRemoval());
        touched.push(group);
        const install = write.writes.find((one) => one.kind === "install");
        if (install === undefined) continue;
        const directory = this.#directory(write.group);
        // Checkpoints are ordered, so the format is durable before the pointer.
        this.raiseFormat(directory.snapshots.builtMark.machine);
        installs.push(directory.prepareInstall(install.state));
        operations.push(pointerOperation(this.#parts.crypto, write.group, install.state));
      }
    }
    this.#writing = true;
    this.#isQuiet = false;
    this.#guard.begin();
    const finish = (replacements: readonly (() => void)[] = []): void => {
      this.#guard.end();
      this.#writing = false;
      for (const group of touched) group.onDurable();
      this.#watchGarbage();
      for (const replace of replacements) replace();
      done();
    };
    if (installs.length === 0) this.#log.append(operations, finish);
    else {
      const installed = Promise.all([this.#log.checkpoint(operations), ...installs]).then(
        ([, ...replacements]) => finish(replacements),
        (error: unknown) => failStop("log", this.#groupParts.fatal, error),
      );
      void detached(this.#parts, installed);
    }
  }

  raiseFormat(meta: Pick<MachineMeta, "clusterVersion">): boolean {
    const format = formatOf(meta);
    if (format > this.#plannedFormat) {
      this.#plannedFormat = format;
      const raised = this.#log.checkpoint([formatOperation(this.#parts.crypto, format)]).then(() => {
        this.#parts.onFormatRaised?.(this.#format, format);
        this.#format = format;
      });
      void detached(this.#parts, raised);
    }
    return format <= this.#format;
  }

  state(group: GroupId): StateStorage {
    return this.#directory(group).state;
  }

  snapshots(group: GroupId): SnapshotStorage {
    return this.#directory(group).snapshots;
  }

  unlearnedEntries(group: GroupId): number {
    return this.#group(group).unlearnedEntries;
  }

  isLogStalled(): boolean {
    return this.#guard.isStalled;
  }

  logBytes(): number {
    try {
      return this.#log.bytes();
    } catch (error) {
      return this.#groupParts.fatal("log: its size cannot be read", error);
    }
  }

  sweepLog(group: GroupId, below: Slot): boolean {
    const log = this.#group(group);
    if (log.sweptBelow >= below) return true;
    const hasWork = log.hasGarbage || log.garbageFrom > log.sweptBelow;
    if (hasWork && !this.#isSweeping && !this.#isClosing)
      this.#removeRows(log.hasGarbage ? log.planRemoval() : []);
    return false;
  }

  logSpareBytes(): number {
    const { environment } = this.#log;
    return environment.fileBytes() - environment.bytes();
  }

  defragmentLog(hooks: DefragmentHooks): void {
    assert(this.#logCopy === undefined, "one copy of the log at a time");
    const { root, disk } = this.#parts;
    const file = {
      path: join(root, LOG_DIRECTORY),
      tables: LOG_TABLES,
      beforeRename: () => forgetInode(root, disk),
    };
    const copy = new FileCopy(this.#parts, file, this.#log, hooks);
    const ended = copy.run().then(
      (outcome) => {
        this.#logCopy = undefined;
        if (outcome === "defragmented") this.#parts.onPath?.("log-shrunk");
        if (outcome !== "stopped") hooks.done(outcome);
      },
      (error: unknown) => failStop("log", this.#parts.fatal, error),
    );
    this.#logCopy = { copy, ended: detached(this.#parts, ended) };
  }

  defragmentState(group: GroupId, hooks: DefragmentHooks): void {
    this.#directory(group).defragment(hooks, (number) => this.#point(group, number));
  }

  verifyPages(group: GroupId): void {
    if (this.censusOf(group) === "running") return;
    this.#censuses.set(group, "running");
    const files = [this.#directory(group).verifyPages()];
    // A log being copied may change its file at any moment, and gets a new free list anyway.
    if (group === ROOT_GROUP && this.#logCopy === undefined)
      files.push(verifyPages(this.#parts, join(this.#parts.root, LOG_DIRECTORY), this.#log.environment));
    void detached(
      this.#parts,
      Promise.all(files).then((taken) =>
        this.#censuses.set(group, taken.includes(false) ? "failed" : "passed"),
      ),
    );
  }

  censusOf(group: GroupId): CensusProgress | undefined {
    return this.#censuses.get(group);
  }

  openFiles(): readonly OpenFile[] {
    const { root, journal, directories } = this.#parts;
    const log = { path: join(root, LOG_DIRECTORY, DATA_FILE), handle: this.#log.environment };
    return [
      ...(this.#logCopy === undefined ? [log] : []),
      { path: join(root, LOG_DIRECTORY, JOURNAL_FILE), handle: journal },
      ...[...directories.values()].flatMap(({ stateFile }) => stateFile ?? []),
    ];
  }

  async close(): Promise<void> {
    assert(!this.#writing, "nothing is under way at close");
    this.#sweeping?.cancel();
    this.#isClosing = true;
    this.#logCopy?.copy.stop();
    await this.#logCopy?.ended;
    await this.#swept;
    await this.#regrouped;
    for (const directory of this.#parts.directories.values()) await directory.close();
    this.#guard.stop();
    this.#parts.guard.stop();
    await this.#log.close();
    await this.#parts.lock.release();
  }

  #point(group: GroupId, number: number): Promise<void> {
    return this.#log.checkpoint([pointerOperation(this.#parts.crypto, group, number)]);
  }

  #watchGarbage(): void {
    for (const group of this.#groups.values())
      if (group.hasGarbage) this.#sweeping ??= this.#parts.timers.every(QUIET_MS, () => this.#sweep());
  }

  /** Removes garbage while no log write is in progress. */
  #sweep(): void {
    const wasQuiet = this.#isQuiet;
    this.#isQuiet = !this.#writing;
    if (!wasQuiet || this.#writing || this.#isSweeping || this.#isClosing) return;
    const operations = [...this.#groups.values()].flatMap((group) =>
      group.hasGarbage ? group.planRemoval() : [],
    );
    if (operations.length === 0) {
      this.#sweeping?.cancel();
      this.#sweeping = undefined;
      return;
    }
    this.#removeRows(operations);
  }

  /** The checkpoint also applies the removals that commits have deferred. */
  #removeRows(operations: readonly RowOperation[]): void {
    const planned = [...this.#groups.values()].map((group) => [group, group.garbageFrom] as const);
    this.#isSweeping = true;
    this.#swept = this.#log.checkpoint(operations).then(() => {
      for (const [group, below] of planned) group.sweptBelow = below;
      this.#isSweeping = false;
      this.#sweep();
    });
    void detached(this.#parts, this.#swept);
  }

  #planPeer(peer: PeerRecord): RowOperation {
    this.#parts.log.peers.set(peer.node, peer);
    const { crypto } = this.#groupParts;
    return metaOperation(crypto, RECORD_TYPE.peer, peerKey(peer.node), encodePeer(peer));
  }

  #regroup<Result>(group: GroupId, work: Promise<Result>, done: (result: Result) => void): void {
    this.#regrouped = work.then(done, (error: unknown) =>
      failStop(`group ${group}`, this.#parts.fatal, error),
    );
    void detached(this.#parts, this.#regrouped);
  }

  /** The group exists as soon as its log is committed, so create its state first. */
  async #add(group: GroupId, membership: Membership): Promise<string | undefined> {
    const { crypto, disk, log, root, directories } = this.#parts;
    const initialState = emptyState(membership);
    try {
      await createStateDirectory(
        await makeGroupPath(root, group, disk),
        FIRST_STATE,
        { crypto, disk, identity: log.identityBody },
        initialState,
      );
    } catch (error) {
      const limit = machineLimitOf(error);
      if (limit === undefined) throw error;
      return limit;
    }
    await this.#log.checkpoint(newLogOperations(crypto, group, initialState.mark));
    const added = new LogGroup(this.#groupParts, group, recoverGroup(this.#log.rows, crypto, group));
    directories.set(
      group,
      await GroupDirectory.open(group, this.#parts, {
        log: added.recovered,
        stateNumber: FIRST_STATE,
        point: (number) => this.#point(group, number),
      }),
    );
    this.#groups.set(group, added);
    return undefined;
  }

  async #remove(group: GroupId): Promise<void> {
    const directory = this.#directory(group);
    this.#groups.delete(group);
    this.#parts.directories.delete(group);
    await directory.close();
    await this.#log.checkpoint(logRemovalOperations(this.#log.rows, group));
    await this.#parts.disk.removeInBackground(groupPath(this.#parts.root, group));
  }

  #group(group: GroupId): LogGroup {
    return present(this.#groups.get(group), "a group is added before it is used");
  }

  #directory(group: GroupId): GroupDirectory {
    return present(this.#parts.directories.get(group), "a group is added before it is used");
  }
}
