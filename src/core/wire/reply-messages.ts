import type { Failure } from "../base/errors.ts";
import type { Ballot, Slot } from "../base/ids.ts";
import type { KeyFormat } from "../base/verifier.ts";
import type { Grant } from "../kv/access/grants.ts";
import type { Role } from "../kv/access/principal.ts";
import type { Result } from "../kv/command.ts";
import type { Author } from "../kv/history/authors.ts";
import type { ChangeRecord } from "../kv/history/change-record.ts";
import type { UsageStep } from "../kv/history/usage.ts";
import type { KeyRecord } from "../kv/key-record.ts";
import type { ValueKind } from "../paxos/value.ts";
import type { HistoryReport } from "./history-report.ts";
import type { MembersView } from "./member-messages.ts";
import type { ReadLevel } from "./request-messages.ts";
import type { LeaderHint, NodeStatus } from "./status-messages.ts";

/** The consistency level that a read was served at, which may be stronger than requested. */
export interface Freshness {
  readonly level: ReadLevel;
  /** Staleness bound: the read reflects all writes acknowledged more than this long ago. Absent when unknown. */
  readonly ageMs?: number;
}

/**
 * A vote for a quorum read: the voter has promised no ballot above `ballot`. Nodes vote only where two voters are a
 * quorum, so the leader's vote and one that matches it confirm the read.
 */
export interface ReadVote {
  readonly ballot: Ballot;
  readonly epoch: number;
  /** The leader's chosen watermark. Followers omit it. */
  readonly index: Slot | undefined;
}

/** A page in etcd's encoding. */
export interface EtcdPage {
  /** The field `kvs` of a `RangeResponse`, with its tags. */
  readonly kvs: Uint8Array;
  readonly count: number;
  /** Empty if the page is empty. */
  readonly lastKey: Uint8Array;
}

export interface RangeItem {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
  /** Remaining TTL in ms, based on the node's estimate of cluster time. Absent for a permanent key. */
  readonly timeLeftMs?: number;
}

/** A key change in a reply. */
export interface EventItem extends Omit<ChangeRecord, "author" | "replacedExpiryMs"> {
  readonly author?: Author;
  /** The previous record, if it was requested and is still in the history. */
  readonly previous: KeyRecord | undefined;
  /** In a diff, how long `previous` would still live: Infinity if it had no TTL, and absent if that is unknown. */
  readonly previousLeftMs?: number;
}

/** A node's view of a lease. Times are in ms. */
export interface LeaseItem {
  readonly id: number;
  /** The id that etcd clients see, in decimal, if it differs. */
  readonly wideLeaseId?: string;
  readonly ttlMs: number;
  /** Remaining TTL in ms, based on the node's estimate of cluster time. */
  readonly timeLeftMs: number;
  /** The number of keys that are attached to the lease. */
  readonly keyCount: number;
  /** The first attached keys in sorted order, if requested. */
  readonly keys: readonly Uint8Array[];
  /** The principal that granted it, if that principal has a prefix. */
  readonly owner?: string;
}

/** A principal without its verifier. */
export interface PrincipalItem {
  readonly id: string;
  readonly role: Role;
  /** The key prefix that the role applies to. An empty prefix means all keys. */
  readonly prefix: Uint8Array;
  /** Remaining grace period of the previous secret, in ms. Undefined once that secret is no longer valid. */
  readonly graceLeftMs: number | undefined;
  /** The key format. */
  readonly format: KeyFormat;
  /** Identifies the key in client certificates. */
  readonly keyTag?: string;
  /** Permissions in addition to the role's. This field and the next two are omitted if empty. */
  readonly grants?: readonly Grant[];
  /** Its named roles, which etcd clients manage. */
  readonly roles?: readonly string[];
  /** An opaque tag that changes with the password. */
  readonly passwordTag?: string;
  /** When it expires, in Unix milliseconds, if it does. */
  readonly expiresMs?: number;
  /** The principal that created it. Unknown before 0.14.0, and in an unencrypted cluster. */
  readonly creator?: string;
}

export type ReplyBody =
  /** `repeated` marks the stored result of an earlier execution. */
  | { readonly kind: "result"; readonly result: Result; readonly repeated?: true }
  /** `timeLeftMs` is the remaining lifetime of an expiring key. */
  | { readonly kind: "record"; readonly record: KeyRecord | undefined; readonly timeLeftMs?: number }
  | { readonly kind: "floor"; readonly floor: number; readonly compacted: number }
  /** A node sends the leases as `encoded`, and its clients decode them as `leases`. */
  | {
      readonly kind: "leases";
      readonly leases: readonly LeaseItem[];
      readonly more: boolean;
      readonly encoded?: Uint8Array;
    }
  /** Sorted by id. */
  | { readonly kind: "principals"; readonly principals: readonly PrincipalItem[] }
  /** `nextKey` is the start of the next page of a scoped range. Such a page may be empty even if more keys follow. */
  | {
      readonly kind: "range";
      readonly items: readonly RangeItem[];
      readonly more: boolean;
      readonly nextKey?: Uint8Array;
      /**
       * For count requests: the number of keys up to `nextKey` at this revision. With `alsoCounts`, `oldest` is the
       * first revision that etcd clients may read, and a revision that they may not read gets an empty page.
       */
      readonly counted?: { readonly keys: number; readonly revision: number; readonly oldest?: number };
      /** Replaces the items if the request set `forEtcd`. */
      readonly etcdPage?: EtcdPage;
      /** Replaces the items in the reply to a usage request. */
      readonly usage?: UsageStep;
    }
  /** An encoded `ShardView` or `CopyPage`; empty if the client's map is current, or there is no page. */
  | { readonly kind: "shards"; readonly content: Uint8Array }
  /** An encoded `AuditAnswer` or `LoadReport`. */
  | { readonly kind: "report"; readonly content: Uint8Array }
  /** In revision order. To continue, send `next` as `from`, together with `skip`. */
  | {
      readonly kind: "events";
      readonly events: readonly EventItem[];
      readonly next: number;
      readonly skip: number;
      /** For a request with `atMs`: the time of the revision before `next`. */
      readonly wallMs?: number;
      /** A range delete may have been in progress at a revision of this page. */
      readonly midDelete?: true;
      /** Another reply to the same request follows. Only the gateway's port carries this. */
      readonly isPart?: true;
    }
  /**
   * A key's changes, newest first. For a range with `since`: the last change of each key that differs, ascending, with the
   * record at `since` as its previous one. The next page of that starts at `nextKey`.
   */
  | {
      readonly kind: "history";
      readonly events: readonly EventItem[];
      readonly more: boolean;
      readonly nextKey?: Uint8Array;
    }
  | { readonly kind: "status"; readonly status: NodeStatus }
  /** `prefix` is the requesting principal's key prefix, if any. */
  | {
      readonly kind: "pong";
      readonly vote?: ReadVote;
      readonly prefix?: Uint8Array;
      /** The cluster time, from the root group's leader to a member. */
      readonly timeMs?: number;
      /** The node is still processing this link's requests starting at this id, so the client should not resend them. */
      readonly heldFrom?: number;
      /** Estimated queueing delay for requests on this link. The node sends it unsolicited. */
      readonly waitMs?: number;
    }
  | { readonly kind: "handed-over"; readonly to: string }
  /** The node drops the slots below this one as soon as its state on disk covers them. */
  | { readonly kind: "shortening"; readonly below: Slot }
  /** The newest revision known to have at least the requested age, or 0 if there is none. */
  | { readonly kind: "age"; readonly last: number; readonly history?: HistoryReport }
  | ({ readonly kind: "log" } & LogPage)
  | ({ readonly kind: "state-hash" } & HashAnswer)
  /** `offered` is undefined while the snapshot is being created, and the client should retry. */
  | { readonly kind: "snapshot"; readonly offered: OfferedSnapshot | undefined }
  /** `content` is undefined if the snapshot no longer exists. */
  | { readonly kind: "chunk"; readonly content: Uint8Array | undefined }
  | { readonly kind: "members"; readonly view: MembersView }
  /** The node's newest public key or, for a `certificate` change, the node and CA certificates. */
  | { readonly kind: "keys-changed"; readonly publicKey: Uint8Array; readonly certificates?: string }
  | { readonly kind: "failure"; readonly failure: Failure };

/** The reply body for a given kind. */
export type AnswerOf<Kind extends ReplyBody["kind"]> = Extract<ReplyBody, { readonly kind: Kind }>;

/** The hash of a node's state. */
export interface HashAnswer {
  /** The node's applied watermark. */
  readonly watermark: Slot;
  /** The watermark that was requested. */
  readonly at: Slot;
  /** The state at `at`, or undefined if the node has not reached it or no longer retains it. */
  readonly state: { readonly hash: number; readonly keys: number } | undefined;
  /** The verification requested by `scrub` is still running. */
  readonly isScrubbing?: true;
  /** The last `scrub` could not verify the pages of a file. The cause is in the node's log. */
  readonly isUnverified?: true;
}

/** One page of a node's log. */
export interface LogPage {
  /** The first retained slot. */
  readonly firstKept: Slot;
  /** Every slot below is known to be chosen. Later slots are only accepted, or empty. */
  readonly chosen: Slot;
  /** One past the last slot that was accepted. */
  readonly end: Slot;
  /** The first slot of the next page; `end` after the last page. */
  readonly next: Slot;
  /** In ascending order. Empty slots are omitted. */
  readonly slots: readonly SlotItem[];
}

/** A summary of one slot of the log, without keys or values. */
export interface SlotItem {
  readonly slot: Slot;
  /** The ballot of the slot's proposal; zero when the slot is damaged. */
  readonly ballot: Ballot;
  readonly kind: ValueKind | "damaged";
  readonly bytes: number;
  /** Commands in a batch. */
  readonly commands: number;
  /** Command counts by operation kind. */
  readonly operations: ReadonlyMap<string, number>;
}

/** A snapshot offered by a node. */
export interface OfferedSnapshot {
  /** In the storage encoding. */
  readonly manifest: Uint8Array;
  /** The manifest hash, which identifies the snapshot in chunk requests. */
  readonly hash: Uint8Array;
  readonly chunks: number;
}

export interface Reply {
  readonly id: number;
  readonly body: ReplyBody;
  /** The replica's applied watermark at response time, used as the next session token. 0 for non-root groups. */
  readonly applied: Slot;
  /** The store revision at the time of the response. */
  readonly revision: number;
  /** The leader according to the responding node. */
  readonly leader: LeaderHint | undefined;
  /** The name of the responding node. */
  readonly servedBy: string;
  /** Present only in read responses. */
  readonly freshness?: Freshness | undefined;
}
