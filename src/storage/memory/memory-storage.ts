import { AssertionError, assert, present } from "../../base/assert.ts";
import { GROUP_ZERO, type GroupId, type Slot, slot } from "../../base/ids.ts";
import type { Crypto, Fatal, Random, Timers } from "../../base/seams.ts";
import type { LogReader, RecoveredLog } from "../../paxos/log/log-reader.ts";
import type { Membership } from "../../paxos/membership/membership.ts";
import { DataDirectoryError, RESTORE_ADVICE } from "../directory/data-directory-error.ts";
import type { SnapshotStorage } from "../snapshot.ts";
import { AbsentState } from "../state/absent-state.ts";
import { isAlone } from "../state/founding-state.ts";
import type { Identity, LogWrite, PeerRecord, StateStorage, Storage } from "../storage.ts";
import { type MemoryDisk, type MemoryLog, MemoryState, type Trimmed } from "./memory-disk.ts";
import { MemoryGroupState } from "./memory-group-state.ts";
import { MemorySnapshots } from "./memory-snapshots.ts";
import { restoreState } from "./memory-state-build.ts";

/** The environment that a commit writes to. */
export type Environment = "log" | "state" | "snapshot";

/**
 * Decides when a commit ends: calls `finish` once, in a turn of its own, or never. The commit is durable and
 * visible from then on. `refuse` says that none of it will ever be on disk.
 */
export type CommitScheduler = (what: Environment, finish: () => void, refuse: () => void) => void;

export interface MemoryStorageDeps {
  readonly schedule: CommitScheduler;
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  /** Ends the process when a damaged row of the state is found. */
  readonly fatal?: Fatal;
}

/** Options for the commits that are under way when the process dies. */
export interface CrashOptions {
  /** The disk wrote the log's commit out of order, so some of its entries are there but fail their checks. */
  readonly tears?: boolean;
  /** Called for each commit under way, with the slots that were torn. */
  readonly onFate?: (what: Environment, isKept: boolean, torn: readonly Slot[]) => void;
}

interface PendingCommit {
  readonly what: Environment;
  readonly apply: (disk: MemoryDisk) => void;
  /** The entries that this commit writes to the logs of groups. */
  readonly entries: readonly { readonly group: GroupId; readonly slot: Slot }[];
  isRefused: boolean;
}

/** A `Storage` over a disk in memory, which behaves in a crash as a real one does. Deterministic. */
export class MemoryStorage implements Storage {
  readonly identity: Identity;
  readonly #disk: MemoryDisk;
  readonly #deps: MemoryStorageDeps;
  /** Commits that have not ended, by name. */
  readonly #pending = new Map<string, PendingCommit>();
  readonly #states = new Map<GroupId, MemoryGroupState>();
  /** Groups whose state only other members can provide. */
  readonly #lost = new Set<GroupId>();
  readonly #snapshots = new Map<GroupId, MemorySnapshots>();
  #status: "open" | "closed" = "open";

  /**
   * Opening the disk counts as a start. `disk` belongs to this storage until `crash` or `close`. Throws
   * DataDirectoryError `damaged` when the state is not usable, cannot be rebuilt from this disk, and no other
   * member could provide one.
   */
  constructor(disk: MemoryDisk, deps: MemoryStorageDeps) {
    disk.unusedStates.clear();
    for (const group of disk.states.keys()) {
      if (isStateSound(disk, group) || makeState(disk, group, deps.crypto)) continue;
      if (isAlone(recoverLog(disk.log(group), disk.genesis(group)).membership.membership, disk.identity.node))
        throw unusableState();
      this.#lost.add(group);
    }
    for (const [group, { manifest }] of disk.received) {
      if (manifest.watermark <= disk.log(group).summary.learned) disk.received.delete(group);
    }
    for (const log of disk.logs.values()) log.unnoticed.clear();
    disk.startCount++;
    this.identity = { ...disk.identity, startCount: disk.startCount };
    this.#disk = disk;
    this.#deps = deps;
  }

  get peers(): readonly PeerRecord[] {
    return [...this.#disk.peers.values()].sort((left, right) => left.node - right.node);
  }

  get groups(): readonly GroupId[] {
    return [...this.#disk.groups.keys()];
  }

  addGroup(group: GroupId, membership: Membership, done: () => void): void {
    assert(group !== GROUP_ZERO && !this.#disk.groups.has(group), "a group is added once");
    this.#commit(
      "groups",
      newCommit("state", (disk) => disk.groups.set(group, membership), []),
      done,
    );
  }

  removeGroup(group: GroupId, done: () => void): void {
    assert(group !== GROUP_ZERO, "home is never removed");
    this.#snapshots.get(group)?.close();
    for (const name of this.#pending.keys()) if (name.endsWith(` ${group}`)) this.#pending.delete(name);
    for (const table of [this.#snapshots, this.#states, this.#lost]) table.delete(group);
    this.#commit(
      "groups",
      newCommit("state", (disk) => disk.removeGroup(group), []),
      done,
    );
  }

  recoverLog(group: GroupId): RecoveredLog {
    return recoverLog(this.#disk.log(group), this.#disk.genesis(group));
  }

  logReader(group: GroupId): LogReader {
    const log = this.#disk.log(group);
    return {
      read: (slot) => (log.damaged.has(slot) ? "damaged" : log.entries.get(slot)),
    };
  }

  writeLog(writes: readonly LogWrite[], done: () => void): void {
    assert(writes.length > 0, "a log commit writes something");
    // Refuse a write that breaks an invariant at the call, as LmdbStorage does.
    for (const write of writes) {
      if (write.kind === "group") checkWrites(this.#disk, writes, write.group);
    }
    const installs = installsOf(writes);
    for (const { group, state } of installs) this.#checkInstall(group, state);
    const commit = newCommit("log", (disk) => applyLog(disk, writes), entriesOf(writes));
    this.#commit("log", commit, () => {
      for (const { group } of installs) {
        this.#states.delete(group);
        this.#lost.delete(group);
        this.#groupSnapshots(group).onInstalled();
      }
      done();
    });
  }

  state(group: GroupId): StateStorage {
    return this.#lost.has(group) ? new AbsentState(this.#disk.genesis(group)) : this.#groupState(group);
  }

  snapshots(group: GroupId): SnapshotStorage {
    return this.#groupSnapshots(group);
  }

  logBytes(): number {
    let bytes = 0;
    for (const log of this.#disk.logs.values()) bytes += log.bytes;
    return bytes;
  }

  /** Snapshots that are being written are given up or kept, as in a crash. */
  async close(): Promise<void> {
    const isQuiet = [...this.#pending.values()].every(({ what }) => what === "snapshot");
    assert(isQuiet, "nothing is under way at close");
    for (const snapshots of this.#snapshots.values()) snapshots.close();
    this.#status = "closed";
  }

  /**
   * Returns what the disk holds after a crash at this moment: every commit that ended, and of those under way
   * a random choice, each wholly or not at all. This storage is dead afterwards, and none of its commits
   * completes any more.
   */
  crash(random: Random, options: CrashOptions = {}): MemoryDisk {
    const disk = this.#disk.copy();
    for (const commit of this.#pending.values()) {
      const tears = options.tears === true && commit.entries.length > 0;
      const isKept = !commit.isRefused && (random.below(2) === 1 || tears);
      if (isKept) commit.apply(disk);
      const torn = isKept && tears ? tear(disk, commit, random) : [];
      options.onFate?.(commit.what, isKept, torn);
    }
    this.#pending.clear();
    this.#status = "closed";
    return disk;
  }

  /** From here on the slot's record, if there is one, fails its checks. */
  damage(group: GroupId, slot: Slot): void {
    this.#disk.damage(group, slot);
  }

  #groupState(group: GroupId): MemoryGroupState {
    assert(!this.#lost.has(group), "I18: a lost state is never used");
    const known = this.#states.get(group);
    if (known !== undefined) return known;
    let trimmed: Trimmed = { events: [], tombstones: [], replaced: [] };
    const state = new MemoryGroupState({
      group,
      state: this.#disk.state(group),
      genesis: this.#disk.genesis(group),
      crypto: this.#deps.crypto,
      fatal: this.#deps.fatal ?? failedAssertion,
      writer: () => this.#snapshots.get(group)?.writer,
      commit: (slice, done) => {
        const apply = (disk: MemoryDisk): void => {
          trimmed = disk.state(group).apply(slice);
        };
        this.#commit(`state ${group}`, newCommit("state", apply, []), () => done(trimmed));
      },
    });
    this.#states.set(group, state);
    return state;
  }

  #groupSnapshots(group: GroupId): MemorySnapshots {
    const known = this.#snapshots.get(group);
    if (known !== undefined) return known;
    const { crypto, timers } = this.#deps;
    const snapshots = new MemorySnapshots({
      disk: this.#disk,
      group,
      crypto,
      timers,
      state: () => this.#groupState(group),
      commit: (name, apply, done) =>
        this.#commit(`${name} ${group}`, newCommit("snapshot", apply, []), () => {
          if (this.#status === "open") done();
        }),
    });
    this.#snapshots.set(group, snapshots);
    return snapshots;
  }

  #checkInstall(group: GroupId, state: number): void {
    assert(
      this.#states.get(group)?.isFlushing !== true,
      "I19: nothing is flushed while a state is installed",
    );
    this.#groupSnapshots(group).checkInstall(state);
  }

  #commit(name: string, commit: PendingCommit, done: () => void): void {
    assert(this.#status === "open", "the storage is open");
    assert(!this.#pending.has(name), `one ${name} commit at a time`);
    this.#pending.set(name, commit);
    const finish = (): void => {
      // The storage crashed before the commit ended.
      if (this.#pending.get(name) !== commit) return;
      assert(!commit.isRefused, "a refused commit never completes");
      this.#pending.delete(name);
      commit.apply(this.#disk);
      done();
    };
    this.#deps.schedule(commit.what, finish, () => {
      commit.isRefused = true;
    });
  }
}

function newCommit(
  what: Environment,
  apply: PendingCommit["apply"],
  entries: PendingCommit["entries"],
): PendingCommit {
  return { what, apply, entries, isRefused: false };
}

function entriesOf(writes: readonly LogWrite[]): PendingCommit["entries"] {
  const entries: { group: GroupId; slot: Slot }[] = [];
  for (const part of writes) {
    if (part.kind !== "group") continue;
    for (const write of part.writes) {
      if (write.kind === "entry") entries.push({ group: part.group, slot: write.entry.slot });
    }
  }
  return entries;
}

/** Damages some of the commit's entries, at least one of those that are still in the log. */
function tear(disk: MemoryDisk, { entries }: PendingCommit, random: Random): readonly Slot[] {
  const there = entries.filter(({ group, slot }) => disk.log(group).entries.has(slot));
  const always = random.below(Math.max(1, there.length));
  const torn = there.filter((_, index) => index === always || random.below(2) === 1);
  for (const { group, slot } of torn) disk.log(group).damage(slot);
  return torn.map(({ slot }) => slot);
}

function isStateSound(disk: MemoryDisk, group: GroupId): boolean {
  const { isCondemned, watermark } = disk.state(group);
  const { firstKept, learned } = disk.log(group).summary;
  return !isCondemned && watermark >= firstKept && watermark <= learned;
}

/**
 * Rebuilds the state from the whole log, or else from the snapshot and the log above it. False when neither
 * is possible.
 */
function makeState(disk: MemoryDisk, group: GroupId, crypto: Crypto): boolean {
  const log = disk.log(group);
  if (log.isWhole(slot(1))) {
    disk.states.set(group, new MemoryState());
    return true;
  }
  const snapshot = disk.snapshots.get(group);
  const restored = snapshot && log.isWhole(snapshot.manifest.watermark) && restoreState(crypto, snapshot);
  if (!restored) return false;
  disk.states.set(group, restored);
  return true;
}

function unusableState(): DataDirectoryError {
  const message = `the state is not usable, and the log no longer has all slots needed to rebuild it: ${RESTORE_ADVICE}`;
  return new DataDirectoryError("damaged", message);
}

function failedAssertion(reason: string): never {
  throw new AssertionError(reason);
}

function applyLog(disk: MemoryDisk, writes: readonly LogWrite[]): void {
  for (const write of writes) {
    if (write.kind === "peer") disk.peers.set(write.peer.node, write.peer);
    else disk.log(write.group).apply(write.writes);
  }
  for (const { group, state } of installsOf(writes)) {
    disk.states.set(
      group,
      present(disk.unusedStates.get(`${group}/${state}`), "I19: a state is built before it is installed"),
    );
    disk.unusedStates.delete(`${group}/${state}`);
  }
}

function installsOf(writes: readonly LogWrite[]): { readonly group: GroupId; readonly state: number }[] {
  const installs: { group: GroupId; state: number }[] = [];
  for (const part of writes) {
    if (part.kind !== "group") continue;
    for (const write of part.writes) {
      if (write.kind === "install") installs.push({ group: part.group, state: write.state });
    }
  }
  return installs;
}

/** Throws when a write would break an invariant; changes nothing. */
function checkWrites(disk: MemoryDisk, writes: readonly LogWrite[], group: GroupId): void {
  const log = disk.log(group);
  const summary = log.summary.copy();
  const written = new Set<Slot>();
  for (const write of writes) {
    if (write.kind === "peer" || write.group !== group) continue;
    for (const one of write.writes) {
      if (one.kind === "promised") summary.onPromised(one.ballot);
      else if (one.kind === "truncate") summary.onTruncate(one.below);
      else if (one.kind === "install") summary.onInstall(one.watermark, one.digest);
      else if (one.kind === "membership") summary.onMembership(one);
      else if (one.kind === "learned") {
        summary.onLearned(one.watermark, one.digest, (at) => written.has(at) || log.holds(at));
      } else {
        summary.onEntry(one.entry);
        written.add(one.entry.slot);
      }
    }
    for (const one of write.writes) if (one.kind === "entry") summary.assertAccepted(one.entry);
    summary.assertMembership();
  }
}

function recoverLog(log: MemoryLog, genesis: Membership): RecoveredLog {
  const { promised, acceptedMax, firstKept, learned, digest, end } = log.summary;
  const ascending = [...log.entries.values()].sort((left, right) => left.slot - right.slot);
  const accepted = ascending.filter((entry) => entry.slot >= learned);
  const damaged = [...log.damaged].sort((left, right) => left - right);
  const membership = log.summary.membership ?? { since: slot(1), membership: genesis };
  return { promised, acceptedMax, firstKept, learned, digest, end, membership, accepted, damaged };
}
