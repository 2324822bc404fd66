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
  /** The default timeout of a request; 5,000 ms if omitted. */
  readonly timeoutMs?: number;
  /**
   * How long after its first attempt a change can still be executed or retried by request id, in ms of
   * cluster time; at most 15 minutes. Defaults to the request's timeout plus ten seconds, capped at 14
   * minutes.
   */
  readonly repeatableMs?: number;
  /** Contacts only these endpoints, which forward requests as needed. */
  readonly onlyEndpoints?: boolean;
  /** Refuses keys of sharded prefixes with `bad_request`, so that all revisions that this client sees have one order. */
  readonly onlyUnsharded?: boolean;
  /** For an encrypted cluster: a principal's token `ID.SECRET`, as `kvadm key create` prints it. */
  readonly key?: string;
  /** A file that contains only the token. It must not be world-readable. */
  readonly keyFile?: string;
}

/** Options of `openClient`. */
export interface OpenOptions extends Omit<ClientOptions, "endpoints"> {
  /**
   * Members of the cluster, as `{ host, port }`, `HOST` or `HOST:PORT`, or as one comma-separated string. If
   * omitted, the client uses KVD_ENDPOINTS (or 127.0.0.1:7400) and KVD_KEY_FILE.
   */
  readonly endpoints?: string | readonly (Address | string)[];
}

export type { ChosenIdentity, Requester, RequestOptions };

export interface ChangeOptions extends RequestOptions, IdOptions {}

/** When a key expires, in cluster time. Without `ttlMs` or `leaseId` it never does. */
export interface LifetimeOptions {
  /** The time to live in whole ms, at least 100. */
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
  /** Rejects with `fenced` when the lock is not held any more. */
  readonly fence?: Fence;
}

export interface LockOptions {
  /** How long the lock outlives a silent holder, in whole ms; at least 100, 15,000 by default. */
  readonly ttlMs?: number;
  /** A description of the holder that other clients can read. */
  readonly value?: Bytes;
  /** How long to wait for the lock; unlimited by default. */
  readonly timeoutMs?: number;
  /** Ends the wait. */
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
  /** Whole ms, at least 100. Each keep-alive restarts it. */
  readonly ttlMs: number;
  /** A positive, unused id. By default the cluster picks one that it has never picked before. */
  readonly leaseId?: number;
  /** For the etcd door: the 64-bit id from which it derived `leaseId`. */
  readonly wideLeaseId?: string;
}

export interface CreatePrincipalOptions extends ChangeOptions {
  readonly role: Role;
  /** Restricts the principal to keys with this prefix. */
  readonly prefix?: Bytes;
  /** 32 bytes derived from the secret. The cluster never sees the secret itself. */
  readonly verifier: Uint8Array;
}

export interface PrincipalsOptions extends ReadOptions {
  /** The node to ask; by default the one that suits the level. */
  readonly endpoint?: Address;
}

export interface RotatePrincipalOptions extends ChangeOptions {
  readonly verifier: Uint8Array;
  /** How long the previous secret stays valid; 0 by default. */
  readonly graceMs?: number;
}

/** One condition at most. A change whose condition does not hold rejects with `condition_failed`. */
export interface WriteOptions extends FencedOptions {
  /** Whether to return the record that the change replaced. */
  readonly previous?: boolean;
  /** Only if there is no record. */
  readonly ifAbsent?: boolean;
  /** Only if the key was last changed at this revision; 0 means that it does not exist. */
  readonly ifRevision?: number;
  /** Only if there is a record with exactly this value. */
  readonly ifValue?: Bytes;
}

export interface ModifyOptions extends FencedOptions {
  readonly previous?: boolean;
  /** The TTL if this call creates the key, in whole ms; at least 100. An existing key keeps its own. */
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

/** A range must be named: the prefix "" is every key. */
export interface DeleteRangeOptions extends FencedOptions, IntervalOptions {
  /** Deletes atomically, and only if the range has exactly this many keys; at most 10,000. */
  readonly expectedCount?: number;
  /** Deletes at most this many keys, from the start of the range. */
  readonly limit?: number;
  /** The most keys that one revision removes; 100,000 by default and at most. Other writes wait less for smaller steps. */
  readonly stepKeys?: number;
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
  /** The read waits until the node has this revision of the store; any level. */
  readonly minRevision?: number;
}

/** An alternative to a revision. */
export interface AtOptions {
  /**
   * Reads the store as it was at this time; a watch starts after it. Rejects with `compacted` if the history does not
   * reach back so far, and with `bad_request` for a time in the future.
   */
  readonly at?: Date;
}

/** The keys whose order of revisions is meant; by default those that are not sharded. */
export interface RevisionAtOptions extends RequestOptions, IntervalOptions {
  readonly key?: Bytes;
}

export interface GetOptions extends ReadOptions, AtOptions {
  /** The record as it was after this revision, which must be in the retained window. */
  readonly revision?: number;
}

/** Watches one key or a range; all keys by default. */
export interface WatchOptions extends IntervalOptions, AtOptions {
  readonly key?: Bytes;
  /** The first revision to report; by default the next one. */
  readonly from?: number;
  /** Resumes a watch of the same keys from its `cursor`. A watch over a sharded prefix needs it instead of `from`. */
  readonly cursor?: string;
  /** How the current revision is read when `from` is omitted. `sequential` needs no leader. */
  readonly consistency?: "linearizable" | "sequential";
  /** Includes the previous record in each event. */
  readonly previous?: boolean;
  /** Adds progress events: one at the start, then one every few seconds while nothing changes. */
  readonly progress?: boolean;
  /** The timeout of the first reply. After that, the watch retries indefinitely. */
  readonly timeoutMs?: number;
  /** Ends the watch, and the iteration. */
  readonly signal?: AbortSignal;
  /**
   * Called when no node that is in touch with a leader has answered for five seconds plus `timeoutMs`, so that changes may
   * be waiting. The watch goes on trying, unless this function throws: then the iteration throws the same.
   */
  readonly onOutage?: (error: KvdError) => void;
}

export interface CurrentWatchOptions extends WatchOptions {
  /** Begins with a put for each current key, and catches up by itself after a compaction. Excludes `from`, `at` and `cursor`. */
  readonly now: boolean;
}

export interface ChangesOptions extends RequestOptions, IntervalOptions, AtOptions {
  /** The first revision to report. Without it the page is empty, and `next` follows the current revision, or that of `at`. */
  readonly from?: number;
  /** How many changes of the revision `from` the pages before have reported. */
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
  /** Leases with this id and greater ones. */
  readonly from?: number;
  /** Leases per page, 1,000 at most and by default. */
  readonly limit?: number;
  /** Also lists the names of their keys, 1,000 at most for the whole page. */
  readonly keys?: boolean;
}

export interface CountOptions extends ReadOptions, IntervalOptions, AtOptions {
  /** The number of keys after this revision; by default the current one. */
  readonly revision?: number;
}

export interface UsageOptions extends ReadOptions, Pick<IntervalOptions, "prefix"> {
  /** The levels of folders below the prefix, at most 16; 2 by default. */
  readonly depth?: number | undefined;
  /** The byte that ends the name of a folder; `/` by default. */
  readonly separator?: Bytes | undefined;
  /** How many of each folder's largest entries to list, at most 1,000; 10 by default. */
  readonly limit?: number | undefined;
  /** Lists single keys as well as folders. */
  readonly keys?: boolean;
  /** Gets the sums so far after each step. They begin again at zero if the keys must be read a second time. */
  readonly onProgress?: (sums: Usage) => void;
}

export interface RangeOptions extends ReadOptions, IntervalOptions, AtOptions {
  /** Keys per page, at most 10,000; 1,000 by default. */
  readonly limit?: number;
  /** About how many bytes of keys and values a page holds; 1 MiB by default. */
  readonly bytesMax?: number;
  readonly keysOnly?: boolean;
  /** The keys and records as they were after this revision; by default as they are now. */
  readonly revision?: number;
}

/** One key or a range; all keys by default. */
export interface KeysOptions extends IntervalOptions {
  readonly key?: Bytes;
}

/** A revision; for keys in several groups of a sharded prefix, the revision of each group by its number. */
export type Revisions = number | Readonly<Record<number, number>>;

/** The state at a time, or after a revision. */
export type PastPoint = Date | Revisions;

/**
 * A state that is kept elsewhere, such as a backup. Each call yields the same records, ascending by key. It must throw if
 * it cannot reach its end, because a key that it leaves out counts as absent.
 */
export type RecordSource = () => AsyncIterable<RangeItem>;

export interface RevisionsOptions extends RequestOptions, KeysOptions, AtOptions {}

/** `timeoutMs` applies to each of the many requests. */
export interface CompareOptions extends RequestOptions, KeysOptions {
  /** The earlier state. */
  readonly from: PastPoint | RecordSource;
  /** Called now and then with the key that the walk has reached, even while it finds no differences. */
  readonly onProgress?: (key: Uint8Array) => void;
}

export interface DiffOptions extends CompareOptions {
  /** The later state; by default the current one. */
  readonly to?: PastPoint;
  /** Lets the records come without their values, which is faster. */
  readonly keysOnly?: boolean;
  /** Differences per page, 1,000 at most and by default. */
  readonly limit?: number;
}

/** The keys must be named: the prefix "" is every key. */
export interface RestoreOptions extends CompareOptions {
  /** The `seen` of an earlier plan; by default the current state. A key that has changed since then is left. */
  readonly seen?: Revisions;
  /** Restores only the keys whose last change has one of these revisions, such as "42-45,47": another restore's `written`. */
  readonly only?: string;
  /** When a source of records was saved. With it, a restore notices a TTL that has been shortened or removed since. */
  readonly savedAt?: Date;
  /** Keeps the keys that were created since `from`, instead of deleting them. */
  readonly keepNew?: boolean;
  /** Only brings back deleted keys, and leaves all that exist. */
  readonly ifAbsent?: boolean;
  /** The time to live of the keys that are brought back. The history has none, so by default they never expire. */
  readonly ttlMs?: number;
}

export interface CompactOptions extends ChangeOptions {
  /** Also discards the changes that a live backup has not saved yet. That backup then has a gap. */
  readonly force?: boolean;
}
