import type { Failure } from "../base/errors.ts";
import type { Ballot, GroupId, NodeId, Slot } from "../base/ids.ts";
import type { Result } from "../kv/command.ts";
import type { KeyEvent } from "../kv/event.ts";
import type { KeyRecord } from "../kv/key-record.ts";
import type { Role } from "../kv/principal.ts";
import type { CopyCursor } from "../kv/shards/page.ts";
import type { Scope } from "../kv/shards/shard.ts";
import type { ValueKind } from "../paxos/value.ts";
import type { ChangeMembersRequest, MembersView } from "./member-messages.ts";

/**
 * How fresh a read must be, and the least revision that it must see. `token` is an applied slot that the session has
 * seen. With `maxStalenessMs`, the read sees every write that was acknowledged at least that long ago.
 */
export type Consistency = (
  | { readonly level: "linearizable" }
  | { readonly level: "sequential"; readonly token: Slot }
  | { readonly level: "stale"; readonly maxStalenessMs?: number }
) & { readonly minRevision?: number };

export type ReadLevel = Consistency["level"];

/** The level that a read was given, which may be stronger than the one it asked for. */
export interface Freshness {
  readonly level: ReadLevel;
  /** For a read that may be stale: it saw every write acknowledged longer ago than this. Absent when unknown. */
  readonly ageMs?: number;
}

/** The client chooses `id`, unique for each link, and the reply repeats it. `timeoutMs` is how long it will wait. */
export type Request = Question & Routing;

/** The part of the store that a request is for. */
export interface Routing {
  /** Absent: home. */
  readonly group?: GroupId;
  /** Restricts a range or a watch to these shards. The group answers `moved` unless it has all of them. */
  readonly scope?: Scope;
}

/** A read about shards. It is always linearizable. */
interface ShardsRead {
  readonly id: number;
  readonly timeoutMs: number;
  readonly consistency: Consistency;
}

type Question =
  /** Asks home for the map, unless it still has the epoch `known`; 0: in any case. */
  | (ShardsRead & { readonly kind: "map"; readonly known: number })
  /** Asks the giver of the move `epoch` for the next page. */
  | (ShardsRead & { readonly kind: "copy-page"; readonly epoch: number; readonly cursor: CopyCursor })
  | {
      readonly kind: "mutate";
      readonly id: number;
      readonly timeoutMs: number /** An encoded command. */;
      readonly command: Uint8Array;
      readonly forwarded: boolean;
      /** The principal for which a member forwards the request. Absent: the request has all rights. */
      readonly principal?: string;
    }
  | {
      readonly kind: "get";
      readonly id: number;
      readonly timeoutMs: number;
      readonly key: Uint8Array;
      /** The record as it was after this revision; by default as it is now. */
      readonly revision?: number;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "range";
      readonly id: number;
      readonly timeoutMs: number;
      readonly start: Uint8Array;
      readonly end: Uint8Array | undefined;
      /** At most this many records and about this many bytes; `more` in the reply tells. */
      readonly limit: number;
      readonly bytesMax: number;
      readonly keysOnly: boolean;
      /** The interval as it was after this revision; by default as it is now. */
      readonly revision?: number;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "leases";
      readonly id: number;
      readonly timeoutMs: number;
      /** Lists leases from this id on, ascending, up to `limit`. */
      readonly from: number;
      readonly limit: number;
      /** So many keys are named at most, of all leases together. */
      readonly keysMax: number;
      readonly consistency: Consistency;
    }
  | WatchRequest
  | {
      readonly kind: "history";
      readonly id: number;
      readonly timeoutMs: number;
      readonly key: Uint8Array;
      /** Only changes below this revision; 0: all. */
      readonly before: number;
      /** Bounds the events exactly and the bytes roughly. The reply's `more` says whether any were left out. */
      readonly limit: number;
      readonly bytesMax: number;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "principals";
      readonly id: number;
      readonly timeoutMs: number;
      readonly consistency: Consistency;
    }
  | { readonly kind: "status"; readonly id: number }
  | { readonly kind: "ping"; readonly id: number }
  /** Asks the node to send some packets to each member, so that its figures of the paths are current. */
  | { readonly kind: "measure"; readonly id: number }
  /** The asker awaits no answer to the watch request `id` any more, and none to this. */
  | { readonly kind: "cancel"; readonly id: number }
  /** Asks the leader to hand over, to the named node or, when empty, to the best. */
  | { readonly kind: "hand-over"; readonly id: number; readonly timeoutMs: number; readonly to: string }
  /** Asks the leader for the members. */
  | { readonly kind: "members"; readonly id: number; readonly timeoutMs: number }
  | ChangeMembersRequest
  /** Asks the node to stand for election, because no leader answers. */
  | { readonly kind: "stand"; readonly id: number; readonly timeoutMs: number }
  /** Asks the node to drop of its log all but the last `keep` chosen slots, though members may lack them. */
  | { readonly kind: "shorten-log"; readonly id: number; readonly timeoutMs: number; readonly keep: number }
  /** Which revision is older than this, in cluster time? */
  | { readonly kind: "age"; readonly id: number; readonly timeoutMs: number; readonly ageMs: number }
  | LogRequest
  /** Has a fenced node fetch a state from another member; answered with a pong. */
  | { readonly kind: "refetch"; readonly id: number; readonly timeoutMs: number }
  | ChangeKeysRequest
  /** Which hash has the state at the watermark `at`; 0: at the one up to which all is applied. */
  | { readonly kind: "state-hash"; readonly id: number; readonly timeoutMs: number; readonly at: Slot }
  /** Asks for one page of what the node's recorder holds; answered with a chunk. */
  | { readonly kind: "recording"; readonly id: number; readonly timeoutMs: number; readonly page: number }
  | SnapshotRequest
  /** Asks for one chunk of the node's latest snapshot, which has this hash. */
  | {
      readonly kind: "chunk";
      readonly id: number;
      readonly timeoutMs: number;
      readonly hash: Uint8Array;
      readonly index: number;
    };

/** A step of a rotation; the same one made again changes nothing more, but for a new pair. */
export type KeyChange =
  /** The node makes a pair for itself, and goes on with the one that the membership has of it. */
  | { readonly kind: "new-pair" }
  /** The cluster's key, 32 bytes: one more is taken, it is used from now on, or no other is taken any more. */
  | {
      readonly kind: "add-cluster-key" | "use-cluster-key" | "keep-cluster-key";
      readonly key: Uint8Array;
    };

/** Changes the keys that one node proves itself with. */
export interface ChangeKeysRequest {
  readonly kind: "change-keys";
  readonly id: number;
  readonly timeoutMs: number;
  readonly change: KeyChange;
}

/** Asks for at most `limit` slots of the node's log. */
export interface LogRequest {
  readonly kind: "log";
  readonly id: number;
  readonly timeoutMs: number;
  readonly from: Slot;
  readonly limit: number;
}

/** Asks for the manifest of a snapshot; the node makes one unless it has one that will do. */
export interface SnapshotRequest {
  readonly kind: "snapshot";
  readonly id: number;
  readonly timeoutMs: number;
  /** Every slot below is in it. */
  readonly least: Slot;
  /** Or at least everything that is older than this, in cluster time; 0: that will not do. */
  readonly maxAgeMs: number;
}

/** Asks for the changes of an interval of keys, a page as soon as there are any. */
export interface WatchRequest extends Routing {
  readonly kind: "watch";
  readonly id: number;
  readonly timeoutMs: number;
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
  /** The first revision that is wanted; 0: none yet, only where the store stands, as `consistency` says. */
  readonly from: number;
  /** So many events of `from` in the interval were had before. */
  readonly skip: number;
  /** Whether events include the previous record. */
  readonly previous: boolean;
  /** Bounds the events exactly and the bytes roughly. */
  readonly limit: number;
  readonly bytesMax: number;
  /** How long to wait when there is nothing yet; then the reply has no events. */
  readonly waitMs: number;
  readonly consistency: Consistency;
}

export interface RangeItem {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
  /** The ms until the key expires, by the node's estimate of cluster time. Absent for a permanent key. */
  readonly timeLeftMs?: number;
}

/** A change of a key as a reply tells it. */
export interface EventItem extends KeyEvent {
  /** The previous record, if it was asked for and is still in the history. */
  readonly previous: KeyRecord | undefined;
}

/** A lease as a node sees it; times in ms. */
export interface LeaseItem {
  readonly id: number;
  readonly ttlMs: number;
  /** The ms until the lease expires without a keep-alive, by the node's estimate of cluster time. */
  readonly timeLeftMs: number;
  /** Keys that live as long as it. */
  readonly keyCount: number;
  /** The first of them, ascending, if they were asked for. */
  readonly keys: readonly Uint8Array[];
  /** The principal that granted it, if that principal has a prefix. */
  readonly owner?: string;
}

/** A principal without its verifier. */
export interface PrincipalItem {
  readonly id: string;
  readonly role: Role;
  /** All keys that it may touch start with this; empty: any. */
  readonly prefix: Uint8Array;
  /** For how long, in ms, the secret before the last rotation stays good; undefined: it does not. */
  readonly graceLeftMs: number | undefined;
}

export type ReplyBody =
  /** `repeated`: the stored answer to a request that was executed before. */
  | { readonly kind: "result"; readonly result: Result; readonly repeated?: true }
  /** `timeLeftMs` is the remaining lifetime of an expiring key. */
  | { readonly kind: "record"; readonly record: KeyRecord | undefined; readonly timeLeftMs?: number }
  | { readonly kind: "leases"; readonly leases: readonly LeaseItem[]; readonly more: boolean }
  /** Ascending by id. */
  | { readonly kind: "principals"; readonly principals: readonly PrincipalItem[] }
  /** `nextKey`: where a range with a scope goes on. Such a page may be empty although there is more. */
  | {
      readonly kind: "range";
      readonly items: readonly RangeItem[];
      readonly more: boolean;
      readonly nextKey?: Uint8Array;
    }
  /** An encoded `ShardView` or `CopyPage`; empty when there is nothing to tell. */
  | { readonly kind: "shards"; readonly content: Uint8Array }
  /** In the order in which they were made. The next request names `next` as `from`, and `skip`. */
  | {
      readonly kind: "events";
      readonly events: readonly EventItem[];
      readonly next: number;
      readonly skip: number;
    }
  /** Newest first. */
  | { readonly kind: "history"; readonly events: readonly EventItem[]; readonly more: boolean }
  | { readonly kind: "status"; readonly status: NodeStatus }
  | { readonly kind: "pong" }
  | { readonly kind: "handed-over"; readonly to: string }
  /** The node drops the slots below this one as soon as its state on disk covers them. */
  | { readonly kind: "shortening"; readonly below: Slot }
  /** The last revision that is surely so old; 0: none is known to be. */
  | { readonly kind: "age"; readonly last: number }
  | ({ readonly kind: "log" } & LogPage)
  | ({ readonly kind: "state-hash" } & HashAnswer)
  /** Undefined: it is being made, ask again. */
  | { readonly kind: "snapshot"; readonly offered: OfferedSnapshot | undefined }
  /** `content` undefined: there is no such snapshot any more. */
  | { readonly kind: "chunk"; readonly content: Uint8Array | undefined }
  | { readonly kind: "members"; readonly view: MembersView }
  /** The public half of the node's newest pair. */
  | { readonly kind: "keys-changed"; readonly publicKey: Uint8Array }
  | { readonly kind: "failure"; readonly failure: Failure };

/** The hash of a node's state. */
export interface HashAnswer {
  /** Up to which all is applied. */
  readonly watermark: Slot;
  /** The watermark that was asked for. */
  readonly at: Slot;
  /** There; undefined when it is not reached yet, or too long ago. */
  readonly state: { readonly hash: number; readonly keys: number } | undefined;
}

/** A part of a node's log. */
export interface LogPage {
  /** The first slot that the log keeps. */
  readonly firstKept: Slot;
  /** Every slot below is known to be chosen. Later slots are only accepted, or empty. */
  readonly chosen: Slot;
  /** One past the last slot that was accepted. */
  readonly end: Slot;
  /** The first slot of the next page; `end` after the last page. */
  readonly next: Slot;
  /** Ascending; empty slots are left out. */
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
  /** The number of commands of each kind of operation. */
  readonly operations: ReadonlyMap<string, number>;
}

/** A snapshot that a node hands out. */
export interface OfferedSnapshot {
  /** In the encoding of the storage. */
  readonly manifest: Uint8Array;
  /** The hash of the manifest. Requests for chunks name it. */
  readonly hash: Uint8Array;
  readonly chunks: number;
}

export interface LeaderHint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Reply {
  readonly id: number;
  readonly body: ReplyBody;
  /** The replica's applied watermark when it answered: the session's next token. 0 from groups besides home. */
  readonly applied: Slot;
  /** The store's revision when it answered. */
  readonly revision: number;
  /** The leader, as far as the answering node knows. */
  readonly leader: LeaderHint | undefined;
  /** The name of the node that answered the client. */
  readonly servedBy: string;
  /** Only answers to reads have this. */
  readonly freshness?: Freshness | undefined;
}

export interface PeerStatus {
  readonly name: string;
  readonly up: boolean;
  readonly rttMs: number;
  /** 0..1 */
  readonly loss: number;
  /** Absent while the link is down, and from older nodes. */
  readonly path?: PathStatus;
}

/** A node's measurements of the path to a member since their link came up. */
export interface PathStatus {
  /** The largest datagram that is sent there. */
  readonly datagramBytes: number;
  /** Packets that arrived, and that were taken for lost. */
  readonly acked: number;
  readonly lost: number;
  /** Large packets lost since one of them arrived. */
  readonly largeLost: number;
  /** The bytes that may be in flight, and those that wait to be sent. */
  readonly windowBytes: number;
  readonly queuedBytes: number;
  /** How long the link's present keys have been in use; a plain link has none, and older nodes do not tell. */
  readonly keysAgeMs?: number;
}

/** A node's measurements of itself and of its machine. */
export interface NodeMeasures {
  /** Its wall clock when it answered, ms since 1970. */
  readonly wallMs: number;
  /** Names end in their unit: `disk_free_bytes`, `uptime_ms`. */
  readonly figures: ReadonlyMap<string, number>;
  /** Settings that all members should have alike, by the names of the configuration. */
  readonly settings: ReadonlyMap<string, string>;
  /** Latency histograms for each request kind and for the log's commits, in the buckets of `base/time-buckets.ts`. */
  readonly timings: ReadonlyMap<string, readonly number[]>;
}

/** The status of one node, as `kvadm status` shows it. */
export interface NodeStatus {
  readonly id: NodeId;
  readonly name: string;
  readonly endpoint: string;
  readonly clusterId: Uint8Array;
  readonly role: "follower" | "candidate" | "leader";
  readonly serving: boolean;
  /** `ROUND.NODE` */
  readonly ballot: string;
  readonly leader: LeaderHint | undefined;
  readonly chosen: Slot;
  readonly applied: Slot;
  readonly stateDurable: Slot;
  readonly firstKept: Slot;
  readonly end: Slot;
  readonly digest: number;
  /** The hash of the state at `applied`. */
  readonly stateHash: number;
  readonly revision: number;
  readonly keys: number;
  readonly timeMs: number;
  /** The cluster's setting, as of `applied`: how long the leader's lease is, ms; 0: off. */
  readonly leaderLeaseMs: number;
  /** Whether it leads under a lease. */
  readonly leased: boolean;
  readonly logBytes: number;
  readonly stateBytes: number;
  readonly startCount: number;
  readonly damaged: number;
  readonly version: string;
  readonly alarms: readonly string[];
  /** Names of the members that have a vote, as far as the node knows. */
  readonly voters: readonly string[];
  readonly peers: readonly PeerStatus[];
  /** Counters by name: datagrams dropped by reason and the like. */
  readonly counters: ReadonlyMap<string, number>;
  /** Absent: an older node, which does not tell. */
  readonly measures?: NodeMeasures;
  /** The groups at this node, home first. Absent in a cluster that has only home. */
  readonly groups?: readonly GroupStatus[];
}

/** One group as one of its members sees it. Asking for it wakes no group. */
export interface GroupStatus {
  readonly id: GroupId;
  /** The leader's name; empty when none is known. A resting group names its last leader. */
  readonly leader: string;
  readonly resting: boolean;
  readonly chosen: number;
  readonly applied: number;
  /** With the keys of a move that the group does not serve yet, or any more. */
  readonly keys: number;
  readonly stateBytes: number;
  /** The reads and writes that this member has taken since it started. */
  readonly requests: number;
  /** The keys that the group has taken in the move under way. */
  readonly copiedKeys: number;
}

/** The first thing that a member says to another; the reply says the same of the answerer. */
export interface PeerHello {
  readonly kind: "peer";
  readonly clusterId: Uint8Array;
  readonly node: NodeId;
  readonly incarnation: Uint8Array;
  readonly startCount: number;
  /** 8 random bytes of the process: an equal startCount with another nonce is a clone. */
  readonly nonce: Uint8Array;
  /** The highest promise and accepted ballot that the sender ever had from the recipient, 0 when none (witness). */
  readonly witnessPromised: number;
  readonly witnessAccepted: number;
  /** One past the highest slot that the recipient ever told the sender is on its disk, 0 when none. */
  readonly witnessEnd: number;
}

/** A client's first word. `clusterId` empty: any. */
export interface ClientHello {
  readonly kind: "client";
  readonly clusterId: Uint8Array;
}

export type Hello = PeerHello | ClientHello;

export type HelloReply =
  | PeerHello
  | {
      readonly kind: "welcome";
      readonly clusterId: Uint8Array;
      readonly node: string;
      /** Cluster time now: deadlines count in it. */
      readonly timeMs: number;
      readonly leader: LeaderHint | undefined;
      readonly members: readonly LeaderHint[];
    }
  | { readonly kind: "refused"; readonly code: RefusalCode; readonly message: string };

/** Why a handshake was refused. `amnesia`, `clone`, `removed` and `foreign` are final for a member: it must stop. */
export type RefusalCode =
  | "foreign"
  | "unknown_node"
  | "removed"
  | "amnesia"
  | "clone"
  | "stale_start"
  | "version"
  | "busy";
