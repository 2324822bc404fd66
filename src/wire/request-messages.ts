import type { GroupId, Slot } from "../base/ids.ts";
import type { CopyCursor } from "../kv/shards/page.ts";
import type { Scope } from "../kv/shards/shard.ts";
import type { ChangeMembersRequest } from "./member-messages.ts";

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
      readonly timeoutMs: number;
      /** An encoded command. */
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
