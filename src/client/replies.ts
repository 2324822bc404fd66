import type { StepAnswer } from "../core/kv/arguments/operation-parts.ts";
import type { Result } from "../core/kv/command.ts";
import type { Author } from "../core/kv/history/authors.ts";
import type { Usage } from "../core/kv/history/usage.ts";
import type { KeyRecord } from "../core/kv/key-record.ts";
import type { LeaseItem, PrincipalItem, RangeItem } from "../core/wire/reply-messages.ts";
import type { ReadLevel, Revisions } from "./options.ts";

/** The freshness of a read. */
export interface FreshAnswer {
  /** The level at which the read was served: the requested one or a stronger one. */
  readonly level: ReadLevel;
  /**
   * For reads below `linearizable`: the reply includes every change acknowledged more than this many ms
   * earlier. Undefined if the node does not know.
   */
  readonly stalenessMs: number | undefined;
}

/** Metadata common to all replies. */
export interface Answered {
  /** The store's revision at the time of the reply. For a change, the revision that it created. */
  readonly revision: number;
  /** The name of the responding node. */
  readonly servedBy: string;
  /** Set if the change was executed earlier and this is its stored reply. */
  readonly repeated?: true;
}

/** The reply type derived from an operation's declaration. */
export type ReplyOf<Kind extends Result["kind"]> = Answered & Omit<Extract<Result, { kind: Kind }>, "kind">;

export type PutReply = ReplyOf<"put">;
export type DeleteReply = ReplyOf<"delete">;
/** `count` is the number of keys written, all at one revision. */
export type PutAllReply = ReplyOf<"put-all">;
/** `changed` is false if `max`, `min` or `set-if-absent` was a no-op. */
export type ModifyReply = ReplyOf<"modify">;
/** `succeeded` indicates which branch ran. `answers` has one entry for each of its operations. */
export type TxnReply = ReplyOf<"txn">;
export type TxnAnswer = StepAnswer;

export interface DeleteRangeReply extends Answered {
  /** Total number of keys deleted. */
  readonly count: number;
  /** Whether `limit` left keys in the range. */
  readonly more: boolean;
  /** The state just before the first key was deleted. Groups that the delete did not reach are omitted. */
  readonly before: Revisions;
}

/** `touched` is false when there is no such key. */
export type TouchReply = ReplyOf<"touch">;
export type GrantReply = ReplyOf<"lease-grant">;
export type KeepAliveReply = ReplyOf<"lease-keep-alive">;
/** `count` keys were deleted immediately. If `more` is set, the following slots delete the rest. */
export type RevokeReply = ReplyOf<"lease-revoke">;

export type PrincipalReply = Answered;

export interface PrincipalsReply extends Answered, FreshAnswer {
  /** Sorted by ID. */
  readonly principals: readonly PrincipalItem[];
}

/** `compacted` is the highest discarded revision, possibly from an earlier request. */
export type CompactReply = ReplyOf<"compact">;

export interface FloorReply extends Answered, FreshAnswer {
  /** The compaction revision that etcd clients see. They cannot read below it. */
  readonly floor: number;
  /** The highest revision whose changes the store itself has discarded. */
  readonly compacted: number;
}

export interface GetReply extends Answered, FreshAnswer {
  readonly record: KeyRecord | undefined;
  /** The remaining TTL in ms of cluster time; undefined if the key does not expire. */
  readonly timeLeftMs: number | undefined;
}

export interface RevisionAtReply {
  /** The last revision at or before the time; 0 if nothing had been written. */
  readonly revision: number;
  /** The revision's timestamp, or the start of the history if that is later. */
  readonly time: Date;
}

/** Who made a change: a principal, an unauthenticated client, or the expiry of a TTL or lease. */
export type ChangeAuthor = Author;

/** A change to a key at a given revision. */
export type KeyChange = PutChange | DeleteChange;

interface ChangeAt {
  readonly key: Uint8Array;
  /** Shared by all changes of one request. */
  readonly revision: number;
  /** The revision of the key's previous put or delete; 0 if unknown. */
  readonly previousRevision: number;
  /** The leader's timestamp, which never decreases. Undefined for changes made before the upgrade to 0.3.0. */
  readonly time: Date | undefined;
  /** Undefined for changes made before the upgrade. */
  readonly author: ChangeAuthor | undefined;
}

export interface PutChange extends ChangeAt {
  readonly kind: "put";
  /** The record after the change. */
  readonly record: KeyRecord;
  /**
   * The remaining TTL of the key or its lease at the time of the put. Absent for permanent keys, and before the
   * upgrade to 0.3.0.
   */
  readonly timeLeftMs?: number;
}

/** The key was deleted or has expired. */
export interface DeleteChange extends ChangeAt {
  readonly kind: "delete";
  /**
   * A large range delete is reported over several revisions. In the later ones, this is the first revision, from
   * which reads no longer return the key.
   */
  readonly effective?: Pick<ChangeAt, "revision" | "time">;
}

/** An event of a watch. `kind` is put, delete or progress. */
export type WatchEvent =
  | (KeyChange & {
      /** The record that the change replaced or deleted, however old, if it was requested and the key existed. */
      readonly previous: KeyRecord | undefined;
      /**
       * Marks the last event of a revision, or of a key listing in a watch with `now`. A local cache can be published at
       * this point, and a watch that resumes at the next revision misses nothing.
       */
      readonly endsRevision: boolean;
      /** Set on the initial keys of a watch with `now`. */
      readonly initial?: true;
    })
  /** All changes up to and including `revision` have been reported. */
  | {
      readonly kind: "progress";
      readonly revision: number;
      /** Set once by a watch with `now`: all initial keys have been reported, even if there are none. */
      readonly ready?: true;
    };

export interface ChangesPage {
  /** In order. The page may be empty although later pages have changes. */
  readonly changes: readonly Exclude<WatchEvent, { kind: "progress" }>[];
  /** The next page starts at this revision. All changes below it have been reported. */
  readonly next: number;
  /** Number of changes at revision `next` to skip on the next page. */
  readonly skip: number;
}

/** A key whose value differs between two states. `revision`, `time` and `author` are those of its last change. */
export interface Difference {
  readonly kind: "created" | "changed" | "deleted";
  readonly key: Uint8Array;
  readonly before: KeyRecord | undefined;
  readonly after: KeyRecord | undefined;
  /** 0 if the key is not in the history. */
  readonly revision: number;
  readonly time: Date | undefined;
  readonly author: ChangeAuthor | undefined;
  /** The remaining TTL of `before`, if it had one. From the history, it counts from now, and is 0 once it has passed. */
  readonly timeLeftMs?: number;
  /** Set if the history shows that `before` had no TTL. */
  readonly hadNoTtl?: true;
  /** Set if `before` had a TTL in the history, and `after` was written with one. */
  readonly hasTtl?: true;
}

/** The restore action for a differing key. */
export type RestoreStep = { readonly difference: Difference } & (
  | { readonly action: "put" | "delete" }
  | { readonly action: "leave"; readonly reason: LeaveReason }
);

export type LeaveReason =
  /** The key has changed since the plan. */
  | "changed"
  /** Skipped because of `keepNew` or `ifAbsent`. */
  | "kept"
  /** The key's TTL has expired. */
  | "expired"
  /** The history lacks the key's TTL; see `assumeNoTtl`. */
  | "ttl_unknown"
  /** Its lease has ended, or it is the key of a lock that was released or lost. */
  | "lease_ended"
  /** The key has since been attached to a new lease. */
  | "leased";

export interface RangePage extends Answered, FreshAnswer {
  /** Sorted by key; may be empty. */
  readonly items: readonly RangeItem[];
  /** Whether more keys follow. The next page starts after the last key. */
  readonly more: boolean;
  /** Internal: the revision at which the list reads each group; a number if no key is sharded. Absent if the caller chose it. */
  readonly pins?: Revisions;
}

/**
 * The keys were counted at `revision`, unless the request specified one. For a range over several shards, it is
 * one shard's revision.
 */
export interface CountReply extends Answered, FreshAnswer {
  readonly count: number;
}

/** A prefix or a key. Its totals cover everything under it, including entries omitted from `children`. */
export interface UsageEntry extends Usage {
  /** The whole prefix or key. */
  readonly name: Uint8Array;
  /** Largest first, by the combined size of current data and history. */
  readonly children: readonly UsageEntry[];
}

export interface UsageReply extends UsageEntry, Answered, FreshAnswer {}

export interface LeasesPage extends Answered, FreshAnswer {
  /** Sorted by ID. Attached keys are omitted. */
  readonly leases: readonly LeaseItem[];
  /** Whether another page follows. It starts at the last id plus one. */
  readonly more: boolean;
}

export interface LeaseReply extends Answered, FreshAnswer {
  /** Includes the attached keys. Undefined if the lease does not exist. */
  readonly lease: LeaseItem | undefined;
}

/** The holder of a lock, or the leader of an election. */
export interface Holder {
  readonly key: Uint8Array;
  /** The fencing token, greater than that of every previous holder. */
  readonly token: number;
  /** Makes a write conditional on this lock still being held. */
  readonly fence: Pick<Holder, "key" | "token">;
  readonly leaseId: number;
  readonly value: Uint8Array;
}

/** A lock held through a lease that the caller keeps alive. */
export interface Claim {
  readonly key: Uint8Array;
  /** Greater than the token of every earlier holder. */
  readonly token: number;
  readonly leaseId: number;
  /** Makes a write conditional on this lock still being held. */
  readonly fence: Pick<Holder, "key" | "token">;
  /** A revision at which the lock was held. */
  readonly revision: number;
}

export interface LockReply {
  /** Undefined if the lock is free. */
  readonly holder: Holder | undefined;
  /** The number of waiters. */
  readonly waiters: number;
  /** The waiters, in the order in which they will get the lock. */
  readonly waiting: readonly Pick<Holder, "key" | "leaseId" | "value">[];
  /** The store's revision when it was read. */
  readonly revision: number;
}

export interface PingReply {
  readonly servedBy: string;
  /** The round-trip time, including the handshake if the link was not up yet. */
  readonly elapsedMs: number;
  /** Set if the client's key is restricted to a prefix. */
  readonly prefix?: Uint8Array;
}
