import type { KvdError } from "../core/base/errors.ts";
import type { Address } from "../core/base/seams.ts";
import type { Requester, RequestOptions } from "../core/calls/call.ts";
import type { ChosenIdentity, IdOptions } from "../core/calls/request-id.ts";
import type { Role } from "../core/kv/access/principal.ts";
import type { Usage } from "../core/kv/history/usage.ts";
import type { RangeItem } from "../core/wire/reply-messages.ts";

/** Keys and values; text is encoded as UTF-8. */
export type Bytes = Uint8Array | string;

export interface ClientOptions {
  /** At least one member of the cluster. The client discovers the others. */
  readonly endpoints: readonly Address[];
  /** The default request timeout; 5,000 ms if omitted. */
  readonly timeoutMs?: number;
  /**
   * How long after its first attempt a change can still be executed or retried by request id, in ms of
   * cluster time; at most 15 minutes. Defaults to the request's timeout plus ten seconds, capped at 14
   * minutes.
   */
  readonly repeatableMs?: number;
  /** Contacts only these endpoints, which forward requests as needed. */
  readonly onlyEndpoints?: boolean;
  /** Rejects keys under sharded prefixes with `bad_request`, so that all revisions this client sees are totally ordered. */
  readonly onlyUnsharded?: boolean;
  /** For an encrypted cluster: a principal's token `ID.SECRET`, as `kvadm key create` prints it. */
  readonly key?: string;
  /** A file that contains only the token. It must not be world-readable. */
  readonly keyFile?: string;
  /** For `https://` endpoints: a PEM file of the CAs to trust, in place of those of Node and of the system. */
  readonly caFile?: string;
}

/** Options of `openClient`. */
export interface OpenOptions extends Omit<ClientOptions, "endpoints"> {
  /**
   * Members of the cluster, as `{ host, port }`, `HOST` or `HOST:PORT`, or as one comma-separated string. Where
   * UDP cannot reach them, URLs of their HTTP ports or of a proxy, such as `https://kvd.example.com`. If omitted, the client uses
   * KVD_ENDPOINTS (or 127.0.0.1:7400), KVD_KEY_FILE and KVD_CA_FILE.
   */
  readonly endpoints?: string | readonly (Address | string)[];
}

export type { ChosenIdentity, Requester, RequestOptions };

export interface ChangeOptions extends RequestOptions, IdOptions {}

/** When a key expires, in cluster time. Without `ttlMs` or `leaseId` it never does. */
export interface LifetimeOptions {
  /** The time to live in milliseconds; an integer of at least 100. */
  readonly ttlMs?: number;
  /** Deletes the key when this lease ends. */
  readonly leaseId?: number;
  /** Keeps the TTL or lease of an existing key. `ttlMs` then applies only to a new key. */
  readonly keepTtl?: boolean;
}

/** Makes a write conditional on holding the lock with this key and token. */
export interface Fence {
  readonly key: Bytes;
  readonly token: number;
}

/** Options of every write. */
export interface FencedOptions extends ChangeOptions {
  /** Rejects with `fenced` if the lock is no longer held. */
  readonly fence?: Fence;
}

export interface LockOptions {
  /** The TTL of the lock's lease in milliseconds; an integer of at least 100, 15,000 by default. */
  readonly ttlMs?: number;
  /** A description of the holder that other clients can read. */
  readonly value?: Bytes;
  /** How long to wait for the lock; unlimited by default. */
  readonly timeoutMs?: number;
  /** Cancels the wait. */
  readonly signal?: AbortSignal;
}

/** Options of `claimLock`. */
export interface ClaimOptions extends RequestOptions {
  /** A description of the holder that other clients can read. */
  readonly value?: Bytes;
  /** How long to wait for the lock, in addition to `timeoutMs` for the requests; 0 by default. */
  readonly waitMs?: number;
}

export type CampaignOptions = Omit<LockOptions, "value">;

export interface PutOptions extends WriteOptions, LifetimeOptions {}

/** `timeoutMs` limits all attempts together. Without it, each request has the client's timeout. */
export type UpdateOptions = Pick<FencedOptions, "timeoutMs" | "signal" | "fence">;

export interface GrantOptions extends ChangeOptions {
  /** The TTL in milliseconds; an integer of at least 100. Each keep-alive resets it. */
  readonly ttlMs: number;
  /** A positive, unused ID. By default the cluster assigns a new one. */
  readonly leaseId?: number;
  /** Used by the etcd API: the 64-bit ID from which `leaseId` was derived. */
  readonly wideLeaseId?: string;
}

export interface CreatePrincipalOptions extends ChangeOptions {
  readonly role: Role;
  /** Restricts the principal to keys with this prefix. */
  readonly prefix?: Bytes;
  /** 32 bytes derived from the secret. The cluster never sees the secret itself. */
  readonly verifier: Uint8Array;
  /** Removes the principal after this many milliseconds. By default it never expires. */
  readonly ttlMs?: number;
}

export interface PrincipalsOptions extends ReadOptions {
  /** The node to query; by default it depends on the consistency level. */
  readonly endpoint?: Address;
}

export interface RotatePrincipalOptions extends ChangeOptions {
  readonly verifier: Uint8Array;
  /** How long the previous secret stays valid; 0 by default. */
  readonly graceMs?: number;
}

/** At most one condition may be set. If it is not met, the write rejects with `condition_failed`. */
export interface WriteOptions extends FencedOptions {
  /** Whether to return the record that the change replaced. */
  readonly previous?: boolean;
  /** Only if the key does not exist. */
  readonly ifAbsent?: boolean;
  /** Only if the key was last changed at this revision; 0 means that it does not exist. */
  readonly ifRevision?: number;
  /** Only if there is a record with exactly this value. */
  readonly ifValue?: Bytes;
}

export interface ModifyOptions extends FencedOptions {
  readonly previous?: boolean;
  /** The TTL in milliseconds if this request creates the key; an integer of at least 100. An existing key keeps its TTL. */
  readonly ttlMs?: number;
  /**
   * Whether to return the new value; true by default. Replies above 4 KiB are not stored for retries, so pass
   * false for large values.
   */
  readonly value?: boolean;
}

/** Keys in [start, end), or keys that start with `prefix`. Defaults to all keys. */
export interface IntervalOptions {
  readonly prefix?: Bytes;
  readonly start?: Bytes;
  readonly end?: Bytes;
}

/** A range is required. The prefix "" matches every key. */
export interface DeleteRangeOptions extends FencedOptions, IntervalOptions {
  /** Deletes atomically, and only if the range has exactly this many keys; at most 10,000. */
  readonly expectedCount?: number;
  /** Deletes at most this many keys, from the start of the range. */
  readonly limit?: number;
  /** The maximum number of keys removed per revision; 100,000 by default and at most. Smaller batches delay other writes less. */
  readonly stepKeys?: number;
  /**
   * Internal: the revisions of a preview. A group deletes nothing if it has a key that was created since. This replaces
   * `expectedCount`, once the upgrade to 0.14.0 is finished.
   */
  readonly seen?: Revisions;
}

/**
 * `linearizable` sees every change acknowledged to any client before the read began. `sequential` sees at
 * least what this client has seen. `stale` sees the local state of one node. Any replica serves the last two,
 * even without a leader.
 */
export type ReadLevel = "linearizable" | "sequential" | "stale";

export interface ReadOptions extends RequestOptions {
  /** `linearizable` by default. */
  readonly consistency?: ReadLevel;
  /**
   * Only with `stale`: the read sees every change acknowledged at least this many ms before it began. A node
   * that cannot guarantee this asks the leader first.
   */
  readonly maxStalenessMs?: number;
  /** Waits until the node has reached this revision, at any consistency level. */
  readonly minRevision?: number;
}

/** An alternative to a revision. */
export interface AtOptions {
  /**
   * Reads the store as of this time; a watch starts after it. Rejects with `compacted` if the time is before the
   * retained history, and with `bad_request` if it is in the future.
   */
  readonly at?: Date;
}

/** Selects the keys whose revision to look up; by default the unsharded keys. */
export interface RevisionAtOptions extends RequestOptions, IntervalOptions {
  readonly key?: Bytes;
}

export interface GetOptions extends ReadOptions, AtOptions {
  /** Reads the record as of this revision, which must be within the retained history. */
  readonly revision?: number;
}

/** Watches one key or a range; all keys by default. */
export interface WatchOptions extends IntervalOptions, AtOptions {
  readonly key?: Bytes;
  /** The first revision to report; by default the next one. */
  readonly from?: number;
  /** Resumes a watch of the same keys exactly, from its `cursor` or the ID of a server-sent event. */
  readonly cursor?: string;
  /** How the current revision is read when `from` is omitted. `sequential` needs no leader. */
  readonly consistency?: "linearizable" | "sequential";
  /** Includes the previous record in each event. */
  readonly previous?: boolean;
  /** Adds progress events: one at the start, then one every few seconds while nothing changes. */
  readonly progress?: boolean;
  /** Internal: a poll that is this late counts as an outage. Its retries get `timeoutMs`, which a slow link may need. */
  readonly lateMs?: number;
  /** Internal: how long a node waits for a change before it reports progress. */
  readonly waitMs?: number;
  /** Timeout for the first response. After that, the watch retries indefinitely. */
  readonly timeoutMs?: number;
  /** Cancels the watch and ends the iteration. */
  readonly signal?: AbortSignal;
  /**
   * Called when no node with a leader has responded for five seconds plus `timeoutMs`, so the watch may be behind.
   * The watch keeps retrying unless this function throws, in which case the iteration throws the same error.
   */
  readonly onOutage?: (error: KvdError) => void;
}

export interface CurrentWatchOptions extends WatchOptions {
  /**
   * Starts with a put for each current key, and resynchronizes after a compaction. Cannot be combined with `from`,
   * `at` or `cursor`.
   */
  readonly now: boolean;
}

export interface ChangesOptions extends RequestOptions, IntervalOptions, AtOptions {
  /** The first revision to report. Without it the page is empty, and `next` follows the current revision, or that of `at`. */
  readonly from?: number;
  /** The number of changes at revision `from` that earlier pages already returned. */
  readonly skip?: number;
  /** Includes the previous record in each change. */
  readonly previous?: boolean;
  /** How long to wait for a first change, in addition to `timeoutMs`; 0 by default, and at most a minute. */
  readonly waitMs?: number;
}

export type ObserveOptions = Pick<WatchOptions, "signal" | "onOutage">;

export interface HistoryOptions extends ReadOptions, AtOptions {
  /** Returns at most this many changes, newest first. */
  readonly limit?: number;
  /** Returns only changes below this revision. */
  readonly before?: number;
}

export interface LeasesOptions extends ReadOptions {
  /** The lowest lease ID to return. */
  readonly from?: number;
  /** Leases per page. The default is 1,000. */
  readonly limit?: number;
  /** Includes the attached keys, up to 1,000 per page. */
  readonly keys?: boolean;
}

export interface CountOptions extends ReadOptions, IntervalOptions, AtOptions {
  /** Counts the keys as of this revision; by default the current one. */
  readonly revision?: number;
}

export interface UsageOptions extends ReadOptions, Pick<IntervalOptions, "prefix"> {
  /** The number of levels below the prefix, at most 16; 2 by default. */
  readonly depth?: number | undefined;
  /** The single-byte separator between levels; `/` by default. */
  readonly separator?: Bytes | undefined;
  /** How many of each folder's largest entries to list, at most 1,000; 10 by default. */
  readonly limit?: number | undefined;
  /** Lists single keys as well as folders. */
  readonly keys?: boolean;
  /** Called with the running totals after each batch. They restart at zero if a second pass is needed. */
  readonly onProgress?: (sums: Usage) => void;
}

export interface RangeOptions extends ReadOptions, IntervalOptions, AtOptions {
  /** Keys per page, at most 10,000; 1,000 by default. */
  readonly limit?: number;
  /** The approximate size limit of a page, in bytes of keys and values; 1 MiB by default. */
  readonly bytesMax?: number;
  readonly keysOnly?: boolean;
  /** Reads the range as of this revision; by default the current one. */
  readonly revision?: number;
  /** Internal: continues the list after the page that had these `pins`. */
  readonly pins?: Revisions;
  /** Internal: of a lock's keys, only the holder and those around this token are needed. */
  readonly queue?: { readonly token: number; readonly isEtcd: boolean };
}

/** One key or a range; all keys by default. */
export interface KeysOptions extends IntervalOptions {
  readonly key?: Bytes;
}

/** A single revision or, for keys that span shard groups, one revision per group number. */
export type Revisions = number | Readonly<Record<number, number>>;

/** The state at a time, or after a revision. */
export type PastPoint = Date | Revisions;

/**
 * An external state, such as a backup. Each call must yield the same records in key order. It must throw if it
 * cannot finish, because an omitted key is treated as absent.
 */
export type RecordSource = () => AsyncIterable<RangeItem>;

export interface RevisionsOptions extends RequestOptions, KeysOptions, AtOptions {}

/** `timeoutMs` applies to each underlying request. */
export interface CompareOptions extends RequestOptions, KeysOptions {
  /** The earlier state. */
  readonly from: PastPoint | RecordSource;
  /** Called periodically with the key that the scan has reached, even if it finds no differences. */
  readonly onProgress?: (key: Uint8Array) => void;
}

export interface DiffOptions extends CompareOptions {
  /** The later state; by default the current one. */
  readonly to?: PastPoint;
  /** Allows values to be omitted, which is faster. */
  readonly keysOnly?: boolean;
  /** Differences per page. The default and maximum is 1,000. */
  readonly limit?: number;
}

/** A key or range is required. The prefix "" matches every key. */
export interface RestoreOptions extends CompareOptions {
  /** The `seen` of an earlier plan; by default the current state. Keys changed since then are skipped. */
  readonly seen?: Revisions;
  /** Restores only the keys whose last change has one of these revisions, such as "42-45,47": another restore's `written`. */
  readonly only?: string;
  /** When the record source was saved. This lets the restore detect TTLs that were shortened or removed since. */
  readonly savedAt?: Date;
  /** Keeps the keys that were created since `from`, instead of deleting them. */
  readonly keepNew?: boolean;
  /** Restores only deleted keys, and leaves existing keys unchanged. */
  readonly ifAbsent?: boolean;
  /** The TTL for recreated keys. By default, each gets the rest of its own. */
  readonly ttlMs?: number;
  /** Recreates a key as permanent if the history lacks its TTL, as it may before `kvadm upgrade finish`. */
  readonly assumeNoTtl?: boolean;
}

export interface CompactOptions extends ChangeOptions {
  /** Also discards the changes that a live backup has not saved yet. That backup then has a gap. */
  readonly force?: boolean;
}
