import type { GroupId, NodeId, Slot } from "../../core/base/ids.ts";
import type { Principal } from "../../core/kv/access/principal.ts";
import type { FlushBatch } from "../../core/kv/memtable/flush-batch.ts";
import type { ExecutedRecord } from "../../core/kv/slot-effects.ts";
import type { AppliedState, ExpiryRows, MachineMeta, ReplacedRow } from "../../core/kv/state.ts";
import type { Write } from "../../core/paxos/effects.ts";
import type { LogReader, RecoveredLog } from "../../core/paxos/log/log-reader.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import type { Witness } from "../../core/wire/members/hello-messages.ts";
import type { SnapshotStorage } from "./snapshot.ts";

/** The identity of a data directory. `init` writes it once, and every startup increments `startCount`. */
export interface Identity {
  /** 32 bytes: the hash of the genesis record. */
  readonly clusterId: Uint8Array;
  readonly node: NodeId;
  /** 16 unique bytes made by `init`. */
  readonly incarnation: Uint8Array;
  /** Starts at 1. Each startup durably increments it before sending any packet. */
  readonly startCount: number;
  readonly genesis: Membership;
  /** For a node that joined later: the settled membership by which it was added. */
  readonly joined?: Membership;
}

/** A known peer. Used to detect a wiped or copied disk that appears under the same id. */
export interface PeerRecord {
  readonly node: NodeId;
  readonly incarnation: Uint8Array;
  readonly startCount: number;
  /** The nonce of the process that had this start count, and what was heard of its disk. Formats below 19 have neither. */
  readonly heard?: { readonly nonce: Uint8Array; readonly witnesses: readonly Witness[] };
  /** The URL of its etcd listener at that start. It is stored only with `heard`. */
  readonly doorUrl?: string;
}

/** A data directory's metadata, kept outside its log. */
export interface DirectoryMarks {
  /** The log file was replaced since the last startup, so it may be a stale copy. */
  readonly isCopy: boolean;
  /** From the next start on, the log's current file counts as the original. */
  acceptCopy(): void;
  /** Returns the reason that `markDisagreement` has stored. The group's log must then stay unchanged. */
  disagreementOf(group: GroupId): string | undefined;
  /** Durable when this returns. `reason` is one line. */
  markDisagreement(group: GroupId, reason: string): void;
}

/** One part of an atomic commit to the log environment. The parts are in order. */
export type LogWrite =
  | { readonly kind: "group"; readonly group: GroupId; readonly writes: readonly Write[] }
  | { readonly kind: "peer"; readonly peer: PeerRecord };

/** A flush batch, with the further fields that the state's mark needs. */
export interface MarkedBatch extends FlushBatch {
  /** Removals from the table of replaced records, which the storage adds itself. */
  readonly dropped?: readonly ReplacedRow[];
  /** The chain digest at the watermark. */
  readonly digest: number;
  /** The hash of the state at the watermark. */
  readonly stateHash: number;
  /** The membership after the slots below the watermark. */
  readonly membership: Membership;
}

export interface RecoveredState extends ExpiryRows {
  /** The state covers all slots below this one. 1 for a new state. */
  readonly watermark: Slot;
  readonly meta: MachineMeta;
  /** The chain digest at the watermark. */
  readonly digest: number;
  /** The hash of the state at the watermark. */
  readonly stateHash: number;
  /** The membership at the watermark. */
  readonly membership: Membership;
  /** The rows of the exactly-once table, sorted by slot. Consume them once, before the first flush. */
  executed(): Iterable<{ readonly slot: Slot; readonly records: readonly ExecutedRecord[] }>;
  principals(): Iterable<{ readonly id: string; readonly principal: Principal }>;
  /** The rows of the audit trail, sorted by id. */
  audit(): Iterable<{ readonly id: number; readonly body: Uint8Array }>;
  /** The rows of the side log, sorted by id. */
  side(): Iterable<{ readonly id: number; readonly body: Uint8Array }>;
}

/** Verifies the rows of a state that nothing else reads. It treats damage as a read does. */
export interface Scrub {
  /** Continues the slow background pass. */
  tick(nowMs: number): void;
  /** Starts an unthrottled pass, unless one is in progress. */
  hurry(): void;
  readonly isHurrying: boolean;
}

export interface StateSpace {
  /** Free bytes inside the state's file, which only this state can use. */
  readonly spareBytes: number;
  /** The old pages that one flush may replace. Deletes need that much space too. */
  readonly rewrittenBytes: number;
  /** Whether compacted changes are retained because there is no disk space to move their live values. */
  readonly isTrimWaiting?: boolean;
  /** Whether `dropReplaced` has work that it can do now. */
  readonly isDroppingReplaced?: boolean;
  /** The size of the changes on disk, which also hold many current values, and of the records that they have replaced. */
  readonly changeBytes?: number;
  readonly replacedBytes?: number;
}

/** Measures each commit of a state. A large flush takes several, with pauses between them. */
export interface CommitTimer {
  nowMs(): number;
  onCommit(elapsedMs: number): void;
}

/** The applied state of one group on disk. */
export interface StateStorage extends AppliedState {
  /**
   * There is no state, and neither the log nor a snapshot on this disk can make one. This object looks like a
   * new state, but must be neither read nor flushed.
   */
  readonly isLost: boolean;
  /**
   * Why an existing state counts as lost, because its content is wrong. Undefined when there is no such
   * reason.
   */
  readonly quarantine: string | undefined;
  readonly recovered: RecoveredState;
  /**
   * Writes one batch at a time, durably and atomically. `batch.from` must continue the last batch. `done` runs in a later
   * callback. From then on, and not earlier, reads of this object see the batch. The writing leaves most of the disk's
   * time to the log, unless `isBehind` says that the next batch is waiting.
   */
  flush(batch: MarkedBatch, done: () => void, isBehind?: () => boolean, timer?: CommitTimer): void;
  /**
   * A flush removes only some of the compacted changes. This removes more of them, and counts as a flush until `done`.
   * False, and `done` never runs, when none are left, or while the disk has no space for that.
   */
  trim?(done: () => void): boolean;
  /** Once all earlier changes are compacted, flushes and trims remove the records that this revision has replaced. */
  dropReplaced?(revision: number): void;
  /** Sets the disk space that trims must leave for the log and for flushes. */
  keepFree?(bytes: number): void;
  /** The fraction of the current flush that is on disk, from 0 to 1, if known. */
  readonly flushedPart?: number;
  /** Whether a write has been pending for seconds. */
  readonly isStalled?: boolean;
  /**
   * A hint that these keys are about to be read, in this order. A state that has left the page cache then fetches
   * several of their pages at once. Any other state does not call `keys`.
   */
  prefetch?(keys: () => readonly Uint8Array[]): void;
  readonly scrub?: Scrub;
  readonly space?: StateSpace;
  /** Bytes in use, for reporting and quotas. */
  bytes(): number;
  /** The space that a snapshot of this state may need. */
  snapshotBytesMax(): number;
}

/**
 * `damaged` means that not all rows could be read from the old file. The old file then stays in use, as it does when space
 * runs out, or when the process is `limited` by descriptors or memory.
 */
export type ShrinkOutcome = "shrunk" | "no-space" | "limited" | "damaged";

/** The caller's side of a defragmentation, which moves the rows of a file into a new one, and deletes the old one. */
export interface Shrink {
  /** Called before each commit to the new file. */
  fits(bytes: number): boolean;
  /** Reports the number of additional bytes copied. */
  onCopied(bytes: number): void;
  /** Runs in a later callback, once only one of the two files is left. It does not run after a close or a removal. */
  done(outcome: ShrinkOutcome): void;
}

/**
 * A node's disk. No method returns an error: when a write fails, hangs or does something unexpected, the injected
 * `fatal` terminates the process, so that it sends no further messages.
 */
export interface Storage {
  readonly identity: Identity;
  /** The on-disk format. Releases that do not support it reject the directory. */
  readonly format: number;
  readonly peers: readonly PeerRecord[];
  /** The groups on this disk other than the root group. The methods below take only these, and the root group. */
  readonly groups: readonly GroupId[];
  /**
   * Creates an empty log and state. `done` runs in a later callback once they are on disk, or with the resource limit
   * that has prevented it. One at a time.
   */
  addGroup(group: GroupId, membership: Membership, done: (limit?: string) => void): void;
  /** Deletes a group's data. Must not overlap with its log commits or flushes, or with `addGroup`. */
  removeGroup(group: GroupId, done: () => void): void;
  recoverLog(group: GroupId): RecoveredLog;
  logReader(group: GroupId): LogReader;
  /**
   * Makes one durable atomic commit. `done` runs in a later callback once it is on disk. At most one is in progress, and the
   * caller collects writes while it waits (group commit). No flush may be in progress during a commit with an `install`.
   */
  writeLog(writes: readonly LogWrite[], done: () => void): void;
  /**
   * Whether the directory's format covers a state with this meta. If not, this begins to raise it, so that earlier
   * releases refuse the directory. Such a state must not be flushed until then. An install raises the format itself.
   */
  raiseFormat(meta: Pick<MachineMeta, "clusterVersion">): boolean;
  /** Returns a new object once an `install` is durable. The previous one must no longer be used. */
  state(group: GroupId): StateStorage;
  snapshots(group: GroupId): SnapshotStorage;
  /** Bytes in use in the log environment. */
  logBytes(): number;
  /**
   * Whether the rows of the slots below `below` have left the log's file. If not, it removes more of those that are
   * truncated, without waiting for a quiet moment.
   */
  sweepLog(group: GroupId, below: Slot): boolean;
  /** Free bytes inside the log's file. */
  logSpareBytes(): number;
  /** Whether a commit of the log has been pending for seconds. */
  isLogStalled(): boolean;
  /** One at a time. Commits and reads continue. The new file has another inode, so call `acceptCopy` afterwards. */
  shrinkLog(shrink: Shrink): void;
  /**
   * Flushes and reads continue, and `state` returns the same object afterwards. The state must exist. No snapshot of it may
   * be written meanwhile, and none installed.
   */
  shrinkState(group: GroupId, shrink: Shrink): void;
  /** Starts checking the pages of a group's state, and of the log for the root group, unless a check is already running. */
  verifyPages?(group: GroupId): void;
  censusOf?(group: GroupId): CensusProgress | undefined;
  /** The entries that the group's log holds at and above its learned watermark. */
  unlearnedEntries(group: GroupId): number;
  /** Closes the storage cleanly. Nothing may be in progress. */
  close(): Promise<void>;
}

/** `failed` means that the check could not run. A check that finds damage terminates the process instead. */
export type CensusProgress = "running" | "passed" | "failed";
