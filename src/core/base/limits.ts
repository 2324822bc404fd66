import { assert } from "./assert.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** An LMDB key holds 1,978 bytes; kvd's own prefixes take the rest. */
export const KEY_BYTES_MAX = 1920;
/** Matches etcd's request size limit. */
export const VALUE_BYTES_MAX = 1536 * KIB;
/** The limit in a log from before the rule `large-values`. */
export const VALUE_BYTES_MAX_BEFORE_UPGRADE = MIB;
/** Maximum total size of the keys and values in a request or its response. */
export const TXN_BYTES_MAX = 4 * MIB;
/** Overhead counted for each key or value. It is at least the size of the wire framing. */
export const ITEM_BYTES = 16;
/** Maximum total number of compares and operations in a transaction. */
export const TXN_OPERATIONS_MAX = 1000;
/** Maximum nesting depth of transactions. */
export const TXN_DEPTH_MAX = 16;
/** The highest revision that a request may jump to. At a million writes per second, revisions stay safe integers for 270 years. */
export const ADVANCED_REVISION_MAX = 2 ** 48;
/**
 * Maximum number of keys that one slot may change. Reads and later slots wait for it, and its rows go to disk in one flush.
 */
export const SLOT_KEYS_MAX = 10_000;
/** Maximum memory for the values that one slot reads, returns and writes. See `operations/value-cost.ts`. */
export const SLOT_BYTES_MAX = 96 * MIB;
/**
 * Maximum keys that a revision with range deletes may change. Its changes are buffered and flushed together, so the
 * total size of the deleted keys has the same limit as in any other slot.
 */
export const TXN_KEYS_MAX = 100_000;
export const TXN_DELETED_BYTES_MAX = SLOT_KEYS_MAX * KEY_BYTES_MAX;
/**
 * Maximum value bytes that one slot may delete by range or expiry. Each value is read and verified first, which takes
 * about 100 ms at this limit.
 */
export const RANGE_READ_BYTES_MAX = 64 * MIB;
/** Minimum TTL of a key or lease. Expiry is checked about every 100 ms, so a shorter TTL would have no effect. */
export const TTL_MS_MIN = 100;
export const TTL_MS_MAX = 10 * 365 * 24 * 3_600_000;
/** Maximum keys per lease. They are deleted at one revision. */
export const LEASE_KEYS_MAX = 100_000;
/** Maximum total number of leases and expiring keys on a node, in all of its groups. They are held in memory. */
export const EXPIRIES_MAX = 1_000_000;
/** Each counts as this much memory, plus the bytes of a key's name beyond `SHORT_NAME_BYTES`. */
export const EXPIRY_BYTES = 160;
export const SHORT_NAME_BYTES = 32;
export const EXPIRIES_BYTES_MAX = EXPIRIES_MAX * EXPIRY_BYTES;
/** The number of leases in a page, unless the caller wants the whole list. */
export const LEASES_PAGE_MAX = 1000;
/** Maximum number of leases, and of attached keys, in one reply. It also ends at `RANGE_PAGE_BYTES_MAX`. */
export const LEASES_REPLY_MAX = LEASE_KEYS_MAX;
/** All principals are held in memory and listed in a single response. */
export const PRINCIPALS_MAX = 1000;
/** Maximum total size of all grants and named roles, which are also held in memory and listed in one response. */
export const GRANTS_BYTES_MAX = 512 * KIB;
/** Maximum author names per group. Must exceed twice PRINCIPALS_MAX, or newly assigned numbers would evict each other. */
export const AUTHORS_MAX = 4096;
/** Bounds for the `audit` setting. The audit trail is held in memory, at about 400 bytes per entry plus keys. */
export const AUDIT_ENTRIES_MIN = 100;
export const AUDIT_ENTRIES_DEFAULT = 10_000;
export const AUDIT_ENTRIES_MAX = 50_000;
/** The longest IPv6 address with its zone. */
export const SOURCE_CHARACTERS_MAX = 64;
/** Maximum audit entries per response. */
export const AUDIT_PAGE_MAX = 1000;
/** Maximum rows in a load report, and maximum depth of its prefixes. */
export const LOAD_ROWS_MAX = 1000;
export const LOAD_DEPTH_MAX = 32;
/** Length of the verifier that is stored instead of a principal's secret. */
export const VERIFIER_BYTES = 32;
/** Maximum time that the old secret stays valid after a rotation. */
export const ROTATION_GRACE_MS_MAX = 30 * 24 * 3_600_000;
/** Maximum events and bytes per watch or history response. A client buffers this much for each watch. */
export const EVENTS_PAGE_MAX = 1000;
export const EVENTS_PAGE_BYTES_MAX = MIB;
/** Limits per log page: slots, including skipped ones, and decoded bytes. The last entry may exceed the byte limit. */
export const LOG_PAGE_SLOTS_MAX = 256;
export const LOG_PAGE_BYTES_MAX = MIB;
/** Maximum keys per range response, and the approximate byte limit for its keys and values. */
export const RANGE_PAGE_KEYS_MAX = 10_000;
export const RANGE_PAGE_BYTES_MAX = TXN_BYTES_MAX;
/** Maximum depth of a space usage tree, and maximum entries per folder. A larger tree would be unreadable. */
export const USAGE_DEPTH_MAX = 16;
export const USAGE_LIMIT_MAX = 1_000;
/** Maximum time that a watch request stays open. The node then responds with its position, even without events. */
export const WATCH_WAIT_MS_MAX = 60_000;
/** The largest transport message: a full transaction and its envelope. */
export const MESSAGE_BYTES_MAX = TXN_BYTES_MAX + 64 * KIB;
/** Maximum size of an encoded command. It leaves room for the enclosing batch and Accept message. */
export const COMMAND_BYTES_MAX = MESSAGE_BYTES_MAX - 32 * KIB;

/** A batch is closed at this size. A larger command gets a batch of its own. */
export const BATCH_BYTES_MAX = 256 * KIB;
export const BATCH_COMMANDS_MAX = 1024;

/** Maximum cluster size, including learners. The leader replicates to every member. */
export const MEMBERS_MAX = 30;

/** Maximum number of groups besides the root group. Each uses a few file descriptors and memory maps per member. */
export const GROUPS_MAX = 256;
/** Maximum number of sharded prefixes. Every write is checked against all of them. */
export const PREFIXES_MAX = 16;
export const PREFIX_BYTES_MAX = 256;
/** Number of completed shard moves to retain, so that a watch can follow a shard. Older changes count as compacted. */
export const PAST_MOVES_MAX = 256;
/** Maximum interval between root group timestamps while shard groups exist. */
export const ROOT_STAMP_MS = 5_000;
/**
 * Maximum root group staleness at which a node still serves shards. The limit bounds how long a revoked principal is
 * served, and how far a group's time is ahead of the root group's after a restart of all nodes.
 */
export const ROOT_AGE_MS_MAX = 10_000;

/** Maximum slots and bytes proposed but not yet chosen, per group. */
export const IN_FLIGHT_SLOTS_MAX = 64;
export const IN_FLIGHT_BYTES_MAX = 16 * MIB;
/**
 * Maximum slots and bytes held in memory above the learned watermark. Further accepted entries stay on disk, and a
 * candidate recovers one window at a time.
 */
export const WINDOW_SLOTS = 4 * IN_FLIGHT_SLOTS_MAX;
export const WINDOW_BYTES = 2 * IN_FLIGHT_BYTES_MAX;
/** Maximum entries above a member's learned watermark. Each uses about 100 bytes of memory. */
export const UNLEARNED_ENTRIES_MAX = 1_000_000;

/**
 * A log value, or the remainder after its long rows, is split into rows of this size, because LMDB keeps such rows inside a leaf
 * page (measured: 3.5 to 5 times faster).
 */
export const LOG_ROW_BYTES_MAX = 2000;

/**
 * The changes of one slot share rows of at most this size, for the same reason. A larger change gets a row of
 * its own.
 */
export const EVENT_ROW_BYTES_MAX = 1900;

/**
 * A flush is atomic, and is sealed at the first slot boundary past either limit. Flushes are large because a row that
 * is overwritten before its flush closes is never written: with flushes of a thousand rows, random writes to ten
 * thousand keys were measured to dirty twenty times the pages.
 */
export const FLUSH_ROWS_MAX = 16_384;
/** A busy node holds four flushes in memory: open, sealed, copied for the state thread, and last written. */
export const FLUSH_BYTES_MAX = 8 * MIB;
/**
 * Maximum size of applied but unflushed changes. At the limit, a node stops applying and a leader rejects new requests.
 */
export const OVERLAY_BYTES_MAX = 64 * MIB;

/** Trims and range deletes leave `reserve / UNTOUCHED_DIVISOR` bytes free. With much less, a node stores no entry, not even a delete. */
export const UNTOUCHED_DIVISOR = 3;

/** A commit copies the pages that it changes. A key that is far from the others has a page of its own in about two tables. */
export const REWRITTEN_KEY_BYTES = 8 * KIB;

/** Minimum interval between timeout checks. All intervals below are multiples of it. */
export const TICK_MS = 10;

/** A client with at most this many unacknowledged writes releases old results as fast as it adds new ones. */
export const UNACKNOWLEDGED_MAX = 1024;
/** The heartbeat interval of a busy leader, and the maximum interval of an idle one; see `heartbeat-pace.ts`. */
export const HEARTBEAT_MS = 50;
export const HEARTBEAT_MS_MAX = 200;
export const HEARTBEATS_PER_LEASE = 3;
/** The default `election_timeout`: how long a member may be unresponsive before it is suspected. */
export const ELECTION_TIMEOUT_MS = 1_000;
/** The minimum value of `election_timeout`. */
export const ELECTION_TIMEOUT_MS_MIN = 300;

/**
 * Bounds of the leader lease. The maximum is the shortest election timeout, so that no election starts during a lease.
 * A lease below the minimum would keep expiring between heartbeats.
 */
export const LEASE_MS_MIN = HEARTBEATS_PER_LEASE * HEARTBEAT_MS;
export const LEASE_MS_MAX = ELECTION_TIMEOUT_MS_MIN;

/**
 * A Prepare is rejected if its round exceeds the highest known round by this much. Otherwise a single bogus message
 * could exhaust the round numbers (jam guard).
 */
export const ROUND_JUMP_MAX = 2 ** 20;
/** Pre-votes are denied to a candidate whose learned watermark lags by this many slots. */
export const CANDIDATE_LAG_SLOTS_MAX = 1000;

/** Size limits for a promise or catch-up page. A page always holds at least one entry. */
export const PAGE_BYTES_MAX = 512 * KIB;
export const PAGE_SLOTS_MAX = 1024;

/**
 * Amount of applied log retained for lagging members. This covers a restart or a brief outage. More is retained only
 * while that is cheaper than sending a snapshot.
 */
export const LOG_TAIL_SLOTS = 10_000;
export const LOG_TAIL_BYTES = 64 * MIB;

/** A snapshot is replaced after this much log growth, which takes seconds to replay. */
export const SNAPSHOT_PERIOD_SLOTS = 100_000;
export const SNAPSHOT_PERIOD_BYTES = 256 * MIB;
/** Maximum size of a snapshot chunk on the wire, including framing. */
export const CHUNK_BYTES_MAX = TXN_BYTES_MAX;
/** Length of the hash that identifies a snapshot. */
export const SNAPSHOT_HASH_BYTES = 32;
/** Number of chunks that a client requests concurrently: enough to cover a round trip, within a link's memory limit. */
export const CHUNKS_ASKED_MAX = 4;

/** The default `disk.timeout`. A write that takes longer is treated as failed, and the process exits. */
export const DISK_TIMEOUT_MS = 300_000;

/** The default request timeout. */
export const DEFAULT_TIMEOUT_MS = 5_000;
/** Maximum time until a request's deadline, in cluster time. */
export const DEADLINE_AHEAD_MS_MAX = 15 * 60_000;
/** How long results are retained past the request deadline, for late outcome queries. */
export const RESULT_GRACE_MS = 30_000;
/** Larger results are not stored. A retry then gets an error saying that the result was too large. */
export const RESULT_BYTES_MAX = 4 * KIB;

assert(HEARTBEAT_MS * 3 <= ELECTION_TIMEOUT_MS_MIN, "two lost heartbeats must not start an election");
assert(2 * (VALUE_BYTES_MAX + KEY_BYTES_MAX) < TXN_BYTES_MAX, "a put and a compare of its value fit a txn");
assert(TXN_OPERATIONS_MAX <= SLOT_KEYS_MAX, "a txn of single keys fits a slot");
assert(
  BATCH_BYTES_MAX <= IN_FLIGHT_BYTES_MAX && TXN_BYTES_MAX <= IN_FLIGHT_BYTES_MAX,
  "a batch fits the window",
);

/** A counter whose replies can reach a later process starts at a random value below this. */
export const FIRST_ID_LIMIT = 2 ** 47;
