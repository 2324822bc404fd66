import type { GroupId, Slot } from "../base/ids.ts";
import type { LoadQuestion } from "../base/load-report.ts";
import type { AuditQuestion } from "../kv/audit/page.ts";
import type { UsageQuestion } from "../kv/history/usage.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import type { CopyCursor } from "../kv/shards/page.ts";
import type { Scope } from "../kv/shards/shard.ts";
import type { BackupUse } from "./backup-use.ts";
import type { ChangeMembersRequest } from "./member-messages.ts";

/**
 * How fresh a read must be, and the minimum revision that it must see. `token` is an applied slot that the session has
 * seen. With `maxStalenessMs`, the read sees every write that was acknowledged at least that long ago.
 */
export type Consistency = (
  | { readonly level: "linearizable" }
  | { readonly level: "sequential"; readonly token: Slot }
  | { readonly level: "stale"; readonly maxStalenessMs?: number }
) & { readonly minRevision?: number };

export const LINEARIZABLE = { level: "linearizable" } as const;
export const STALE = { level: "stale" } as const;

export type ReadLevel = Consistency["level"];

/** `id` is chosen by the client, unique per link, and echoed in the reply. `timeoutMs` is the client's timeout. */
export type Request = Question & Routing;

/** A request of one kind. */
export type RequestOf<Kind extends Request["kind"]> = Extract<Request, { readonly kind: Kind }>;

/** A request's routing information. */
export interface Routing {
  /** Defaults to the root group. */
  readonly group?: GroupId;
  /** Restricts a range or a watch to these shards. The group responds with `moved` unless it owns them all. */
  readonly scope?: Scope;
  /** The principal on whose behalf a gateway or member is reading. */
  readonly reader?: string;
  /** Identifies the secrets and role that the sending member has checked for the request's principal. Never 0. */
  readonly fingerprint?: number;
  /** A get or a range reads the store as of this wall-clock time, and a watch with `from: 0` starts after it. */
  readonly atMs?: number;
}

/** A shard query. It is always linearizable. */
interface ShardsRead {
  readonly id: number;
  readonly timeoutMs: number;
  readonly consistency: Consistency;
}

type Question =
  /** Asks the root group for the map. The response is empty if its epoch is still `known`; 0 always gets the map. */
  | (ShardsRead & { readonly kind: "map"; readonly known: number })
  /** Asks the source group of the move `epoch` for the next page. */
  | (ShardsRead & { readonly kind: "copy-page"; readonly epoch: number; readonly cursor: CopyCursor })
  | {
      readonly kind: "mutate";
      readonly id: number;
      readonly timeoutMs: number;
      /** An encoded command. */
      readonly command: Uint8Array;
      readonly forwarded: boolean;
      /** The principal on whose behalf a member or gateway sends the request. If absent, it is unrestricted. */
      readonly principal?: string;
      /** The address of the originating client. */
      readonly source?: string;
      /** The id of the link on which the forwarding node received the request. */
      readonly clientLink?: number;
    }
  | {
      readonly kind: "get";
      readonly id: number;
      readonly timeoutMs: number;
      readonly key: Uint8Array;
      /** Reads the record at this revision. Defaults to the current revision. */
      readonly revision?: number;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "range";
      readonly id: number;
      readonly timeoutMs: number;
      readonly start: Uint8Array;
      readonly end: Uint8Array | undefined;
      /** An exact limit on records and an approximate limit on bytes. The reply sets `more` if it was truncated. */
      readonly limit: number;
      readonly bytesMax: number;
      readonly keysOnly: boolean;
      /** Requests only the key count. */
      readonly counts?: true;
      /** If the page is truncated, also counts the keys in this interval at the page's revision. */
      readonly alsoCounts?: KeyInterval;
      /** With `alsoCounts` or `revision`: asks for the items in etcd's encoding. */
      readonly forEtcd?: true;
      /**
       * With `revision`: requests a diff against this revision, where 0 is the empty store. The response is a
       * `history`.
       */
      readonly since?: number;
      /** With `since` 0: the reply may omit times, authors and deleted keys, which saves a history lookup for each key. */
      readonly recordsOnly?: true;
      /** With `recordsOnly`: requests an ordinary page at `revision`, also of several tags. */
      readonly pinned?: true;
      /** For the keys of a lock: the node may omit all but those that `QueueIndex` finds around this token. */
      readonly queue?: { readonly token: number; readonly isEtcd: boolean };
      /** With `counts`: requests one page of space usage by folder instead of a single count. */
      readonly usage?: UsageQuestion;
      /** Reads the interval at this revision. Defaults to the current revision. */
      readonly revision?: number;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "leases";
      readonly id: number;
      readonly timeoutMs: number;
      /** Lists up to `limit` leases in ID order, starting at this ID. */
      readonly from: number;
      readonly limit: number;
      /** Maximum total number of keys to list. */
      readonly keysMax: number;
      /** Lists only the keys above this one. */
      readonly keysAfter?: Uint8Array;
      readonly consistency: Consistency;
    }
  | WatchRequest
  | {
      readonly kind: "history";
      readonly id: number;
      readonly timeoutMs: number;
      readonly key: Uint8Array;
      /** Returns only changes below this revision. 0 means no limit. */
      readonly before: number;
      /** An exact limit on events and an approximate limit on bytes. The reply sets `more` if it was truncated. */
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
  | {
      readonly kind: "floor";
      readonly id: number;
      readonly timeoutMs: number;
      readonly consistency: Consistency;
    }
  /** Asks the root group for a page of the side log. */
  | {
      readonly kind: "side-log";
      readonly id: number;
      readonly timeoutMs: number;
      readonly question: { readonly from: number };
      readonly withFacts: boolean;
      readonly consistency: Consistency;
    }
  /** Asks the root group for a page of the audit trail. */
  | {
      readonly kind: "audit";
      readonly id: number;
      readonly timeoutMs: number;
      readonly question: AuditQuestion;
      /** Clients up to 0.13.0 cannot read the facts of entries. */
      readonly withFacts: boolean;
      readonly consistency: Consistency;
    }
  | {
      readonly kind: "load";
      readonly id: number;
      readonly timeoutMs: number;
      readonly question: LoadQuestion;
    }
  | { readonly kind: "status"; readonly id: number; readonly checksHealth?: true }
  | {
      readonly kind: "ping";
      readonly id: number;
      readonly wantsVote?: true;
      /** Set when requests queue too long at the client. Names the heaviest sender, or is empty for the client itself. */
      readonly overloadedBy?: string;
    }
  /** Asks the node to probe each member to refresh its path measurements. */
  | { readonly kind: "measure"; readonly id: number }
  /** Cancels request `id` if it is a watch or is still queued. The client expects no response to either request. */
  | { readonly kind: "cancel"; readonly id: number }
  /** Requests a leadership transfer to the named node, or to the best candidate if the name is empty. */
  | { readonly kind: "hand-over"; readonly id: number; readonly timeoutMs: number; readonly to: string }
  /** Requests the member list from the leader. */
  | { readonly kind: "members"; readonly id: number; readonly timeoutMs: number }
  | ChangeMembersRequest
  /** Asks the node to start an election, because no leader is responding. */
  | { readonly kind: "stand"; readonly id: number; readonly timeoutMs: number }
  /** Asks the node to truncate its log to the last `keep` chosen slots, even if members still need earlier ones. */
  | {
      readonly kind: "shorten-log";
      readonly id: number;
      readonly timeoutMs: number;
      readonly keep: number;
      readonly shrink?: true;
      /**
       * Also frees the values that the changes at the floor have replaced, which no etcd client can read. The reply is sent
       * once defragmentation is complete.
       */
      readonly defragment?: true;
    }
  /** Requests the last revision that is older than `ageMs` of cluster time. */
  | { readonly kind: "age"; readonly id: number; readonly timeoutMs: number; readonly ageMs: number }
  | LogRequest
  /** Tells a quarantined node to fetch a state from another member; answered with a pong. */
  /** Reports that a backup is complete up to this wall-clock time. With `use`, reports only disk usage. */
  | { readonly kind: "backup"; readonly id: number; readonly untilMs: number; readonly use?: BackupUse }
  | { readonly kind: "refetch"; readonly id: number; readonly timeoutMs: number }
  | ChangeKeysRequest
  /** Requests the hash of the state at the watermark `at`; 0 means the applied watermark. */
  | {
      readonly kind: "state-hash";
      readonly id: number;
      readonly timeoutMs: number;
      readonly at: Slot;
      readonly scrub?: true;
    }
  /** Requests one page of the node's recording. The response is a chunk. */
  | { readonly kind: "recording"; readonly id: number; readonly timeoutMs: number; readonly page: number }
  | SnapshotRequest
  /** Requests one chunk of the node's latest snapshot, which has this hash. */
  | {
      readonly kind: "chunk";
      readonly id: number;
      readonly timeoutMs: number;
      readonly hash: Uint8Array;
      readonly index: number;
    };

/** A step of a key rotation. All steps except `new-pair` are idempotent. */
export type KeyChange =
  /** The node generates a key pair, but keeps using the one registered in the membership. */
  | { readonly kind: "new-pair" }
  /** For a cluster key of 32 bytes: `add` accepts it too, `use` switches to it, and `keep` drops all others. */
  | {
      readonly kind: "add-cluster-key" | "use-cluster-key" | "keep-cluster-key";
      readonly key: Uint8Array;
    };

/** Changes a node's authentication keys. */
export interface ChangeKeysRequest {
  readonly kind: "change-keys";
  readonly id: number;
  readonly timeoutMs: number;
  readonly change:
    | KeyChange
    /** Installs a TLS key with its certificates, as PEM. An empty string only queries the current ones. */
    | { readonly kind: "certificate"; readonly text: string }
    /** Approves the unknown peer that has this public key. */
    | { readonly kind: "trust-peer"; readonly key: Uint8Array }
    /** Makes an unencrypted node refuse new users until it has its keys, except the one that this hash identifies. */
    | { readonly kind: "seal-users"; readonly key: Uint8Array };
}

/** Requests at most `limit` slots of the node's log. */
export interface LogRequest {
  readonly kind: "log";
  readonly id: number;
  readonly timeoutMs: number;
  readonly from: Slot;
  readonly limit: number;
}

/** Requests a snapshot manifest. The node creates a snapshot unless it has a sufficiently recent one. */
export interface SnapshotRequest {
  readonly kind: "snapshot";
  readonly id: number;
  readonly timeoutMs: number;
  /** The snapshot must cover every slot below this one. */
  readonly least: Slot;
  /** Also accepts a snapshot that has every change older than this, in cluster time. 0 turns this off. */
  readonly maxAgeMs: number;
}

/** Requests the changes in a key range. The node responds as soon as any are available. */
export interface WatchRequest extends Routing {
  readonly kind: "watch";
  readonly id: number;
  readonly timeoutMs: number;
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
  /** The first revision to return. With 0, returns only the current revision, as fresh as `consistency` demands. */
  readonly from: number;
  /** The number of matching events of revision `from` that the client already has. */
  readonly skip: number;
  /** For the etcd listener: the node may push each new change as a part of the page, until the page is full or the wait is over. */
  readonly inParts?: true;
  /** With `atMs`: asks for the group's revision, also if it does not serve these keys, or did not then. */
  readonly ofGroup?: true;
  /** Whether events include the previous record, and what is left of its TTL. */
  readonly previous: boolean;
  readonly previousTtl?: true;
  /** An exact limit on events and an approximate limit on bytes. */
  readonly limit: number;
  readonly bytesMax: number;
  /** How long to wait for events before returning an empty reply. */
  readonly waitMs: number;
  readonly consistency: Consistency;
}
