import { assert } from "./assert.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** An LMDB key holds 1,978 bytes; kvd's own prefixes take the rest. */
export const KEY_BYTES_MAX = 1920;
/** The limit of 0.3.0, which holds until every member runs a later release. */
export const KEY_BYTES_MAX_BEFORE_0_4 = 1024;
/** As much as etcd takes in one request. */
export const VALUE_BYTES_MAX = 1536 * KIB;
/** The limit of 0.2.0, which holds until every member is upgraded. */
export const VALUE_BYTES_MAX_BEFORE_UPGRADE = MIB;
/** All keys and values of one request together. The same bound holds for its answer. */
export const TXN_BYTES_MAX = 4 * MIB;
/** Each key or value counts this much besides its own bytes: at least the size of its frame on the wire. */
export const ITEM_BYTES = 16;
/** Compares and operations of one transaction together. */
export const TXN_OPERATIONS_MAX = 1000;
/** Levels of transactions inside a transaction. */
export const TXN_DEPTH_MAX = 16;
/** The greatest revision that a request may jump to. A million writes a second stay safe integers for 270 years. */
export const ADVANCED_REVISION_MAX = 2 ** 48;
/**
 * Keys that one slot may change. Reads and later slots wait for it, and its rows go to disk in one flush.
 */
export const SLOT_KEYS_MAX = 10_000;
/**
 * Keys that one revision may change, if it deletes ranges. Its changes stay in memory until they go to disk together, so the
 * deleted keys may together be only as long as those of any other slot.
 */
export const TXN_KEYS_MAX = 100_000;
export const TXN_DELETED_BYTES_MAX = SLOT_KEYS_MAX * KEY_BYTES_MAX;
/**
 * Bytes of values that one slot may delete by range or by expiry. Each value is read and verified first,
 * which takes a tenth of a second for this many.
 */
export const RANGE_READ_BYTES_MAX = 64 * MIB;
/**
 * The time to live of a key or lease. Expiry is checked about every 100 ms, so a shorter one would not end
 * any earlier.
 */
export const TTL_MS_MIN = 100;
export const TTL_MS_MAX = 10 * 365 * 24 * 3_600_000;
/** Keys that one lease may hold. They are deleted at one revision. */
export const LEASE_KEYS_MAX = 100_000;
/** Leases and keys with a time to live, together. A node holds all of them in memory, some 300 bytes each. */
export const EXPIRIES_MAX = 1_000_000;
/** Leases in one answer, and keys that it names. */
export const LEASES_PAGE_MAX = 1000;
/** A node holds all principals in memory, and one answer lists them all. */
export const PRINCIPALS_MAX = 1000;
/** The grants and named roles of all principals, for the same reasons. */
export const GRANTS_BYTES_MAX = 512 * KIB;
/** Names of authors that a group remembers. Half of it must exceed PRINCIPALS_MAX, or new numbers would push each other out. */
export const AUTHORS_MAX = 4096;
/** The range of the setting `audit`. A node holds the whole trail in memory: about 400 bytes for an entry, and its keys. */
export const AUDIT_ENTRIES_MIN = 100;
export const AUDIT_ENTRIES_DEFAULT = 10_000;
export const AUDIT_ENTRIES_MAX = 50_000;
/** The longest IPv6 address with its zone. */
export const SOURCE_CHARACTERS_MAX = 64;
/** Entries of the audit trail in one answer. */
export const AUDIT_PAGE_MAX = 1000;
/** Rows in a report of the load, and the parts of a prefix in it. */
export const LOAD_ROWS_MAX = 1000;
export const LOAD_DEPTH_MAX = 32;
/** Length of the verifier that is stored instead of a principal's secret. */
export const VERIFIER_BYTES = 32;
/** The longest time for which the old secret may stay valid after a rotation. */
export const ROTATION_GRACE_MS_MAX = 30 * 24 * 3_600_000;
/**
 * Events in one answer to a watch or a history request, and their bytes. A client holds this much in memory
 * for a watch.
 */
export const EVENTS_PAGE_MAX = 1000;
export const EVENTS_PAGE_BYTES_MAX = MIB;
/**
 * One page of the log that an operator reads: the slots, including those passed over, and the decoded bytes.
 * The last entry may exceed the bytes.
 */
export const LOG_PAGE_SLOTS_MAX = 256;
export const LOG_PAGE_BYTES_MAX = MIB;
/** Keys in one answer to a range, and roughly the bytes of keys and values. */
export const RANGE_PAGE_KEYS_MAX = 10_000;
export const RANGE_PAGE_BYTES_MAX = TXN_BYTES_MAX;
/** The levels of a tree of used space, and the entries of each of its folders. A larger tree would be too long to read. */
export const USAGE_DEPTH_MAX = 16;
export const USAGE_LIMIT_MAX = 1_000;
/**
 * The longest time that a node holds a watch request open. Then it answers with its position, even without
 * events.
 */
export const WATCH_WAIT_MS_MAX = 60_000;
/** The largest transport message: a full transaction and its envelope. */
export const MESSAGE_BYTES_MAX = TXN_BYTES_MAX + 64 * KIB;
/** An encoded command. The rest of a message is for the batch and the Accept around it. */
export const COMMAND_BYTES_MAX = MESSAGE_BYTES_MAX - 32 * KIB;

/** A batch is closed at this size. A larger command gets a batch of its own. */
export const BATCH_BYTES_MAX = 256 * KIB;
export const BATCH_COMMANDS_MAX = 1024;

/** Members of one cluster, including those without a vote. The leader sends to each of them. */
export const MEMBERS_MAX = 30;

/** Groups other than the root group. Each takes a few file descriptors and maps at its members. */
export const GROUPS_MAX = 256;
/** Sharded prefixes. Every change of a key is compared with all of them. */
export const PREFIXES_MAX = 16;
export const PREFIX_BYTES_MAX = 256;
/** Finished moves that are remembered, so that a watch can follow a shard. Older changes count as compacted. */
export const PAST_MOVES_MAX = 256;
/** While there are groups, the root group stamps a batch at least this often. */
export const ROOT_STAMP_MS = 5_000;
/**
 * A node serves shards only while its copy of the root group is younger than this. The limit bounds how long a revoked principal
 * is served, and how far a group's time is ahead of the root group's after a restart of all nodes.
 */
export const ROOT_AGE_MS_MAX = 10_000;

/** Slots and bytes that a group may have proposed and not yet chosen. */
export const IN_FLIGHT_SLOTS_MAX = 64;
export const IN_FLIGHT_BYTES_MAX = 16 * MIB;
/**
 * The slots above its learned watermark that a member works on in memory, and their bytes. It leaves further accepted
 * entries on its disk, and as a candidate it recovers one such window at a time.
 */
export const WINDOW_SLOTS = 4 * IN_FLIGHT_SLOTS_MAX;
export const WINDOW_BYTES = 2 * IN_FLIGHT_BYTES_MAX;
/** Entries that a member may hold above its learned watermark. The storage keeps about 100 bytes of each in memory. */
export const UNLEARNED_ENTRIES_MAX = 1_000_000;

/**
 * A log value, or what its long rows leave over, is cut into rows of this size, because LMDB keeps such rows inside a leaf
 * page (measured: 3.5 to 5 times faster).
 */
export const LOG_ROW_BYTES_MAX = 2000;

/**
 * The changes of one slot share rows of at most this size, for the same reason. A larger change gets a row of
 * its own.
 */
export const EVENT_ROW_BYTES_MAX = 1900;

/**
 * A flush, which reaches the disk whole or not at all, closes at the first slot boundary past either bound.
 * Flushes are large because a row that is overwritten before its flush closes is never written: with flushes of
 * a thousand rows, random writes to ten thousand keys were measured to dirty twenty times the pages.
 */
export const FLUSH_ROWS_MAX = 16_384;
/** A busy node holds this four times: open, sealed, copied for the state's thread, and the last one written. */
export const FLUSH_BYTES_MAX = 8 * MIB;
/**
 * Applied effects that are not yet on disk. At this many bytes a node stops applying, and a leader refuses
 * new requests.
 */
export const OVERLAY_BYTES_MAX = 64 * MIB;

/** The least time between two ticks, which check the timeouts. Every wait below is a multiple of it. */
export const TICK_MS = 10;
/** The period of heartbeats while the leader has work, and the longest one while it has none; see `heartbeat-pace.ts`. */
export const HEARTBEAT_MS = 50;
export const HEARTBEAT_MS_MAX = 200;
export const HEARTBEATS_PER_LEASE = 3;
/** How long a member may be silent before it is suspected, unless the node's `election_timeout` says otherwise. */
export const ELECTION_TIMEOUT_MS = 1_000;
/** The least that the setting allows. */
export const ELECTION_TIMEOUT_MS_MIN = 300;

/**
 * Bounds of the leader lease. The upper bound is the shortest election timeout, so that no silence ends
 * before a lease. A shorter lease than the lower bound would keep running out between heartbeats.
 */
export const LEASE_MS_MIN = HEARTBEATS_PER_LEASE * HEARTBEAT_MS;
export const LEASE_MS_MAX = ELECTION_TIMEOUT_MS_MIN;

/**
 * A node refuses a Prepare whose round is this far above every round it has heard of. Otherwise one absurd
 * message could use up the rounds (jam guard).
 */
export const ROUND_JUMP_MAX = 2 ** 20;
/** A candidate whose learned watermark is this many slots behind gets no pre-vote. */
export const CANDIDATE_LAG_SLOTS_MAX = 1000;

/** One page of a promise or of catch-up ends at this many bytes or slots. It holds at least one entry. */
export const PAGE_BYTES_MAX = 512 * KIB;
export const PAGE_SLOTS_MAX = 1024;

/**
 * The part of its log that a node keeps for members that are behind, although its own state covers it. This
 * is enough for a restart or a short absence. Beyond it, the log stays only while that is cheaper than a snapshot.
 */
export const LOG_TAIL_SLOTS = 10_000;
export const LOG_TAIL_BYTES = 64 * MIB;

/** A snapshot is replaced once the log has grown this much since: replaying that takes seconds. */
export const SNAPSHOT_PERIOD_SLOTS = 100_000;
export const SNAPSHOT_PERIOD_BYTES = 256 * MIB;
/** A chunk of a snapshot as it is sent, including everything around its content. */
export const CHUNK_BYTES_MAX = TXN_BYTES_MAX;
/** Length of the hash that identifies a snapshot. */
export const SNAPSHOT_HASH_BYTES = 32;
/** Chunks that an operator asks for at a time. This covers a round trip, and fits the memory of a link. */
export const CHUNKS_ASKED_MAX = 4;

/** The default of `disk.timeout`. A write that is pending for longer counts as failed, and the process ends. */
export const DISK_TIMEOUT_MS = 300_000;

/** The timeout of a request, unless its caller gives one. */
export const DEFAULT_TIMEOUT_MS = 5_000;
/** A request is refused when its deadline is further ahead than this in cluster time. */
export const DEADLINE_AHEAD_MS_MAX = 15 * 60_000;
/**
 * A result is kept this much longer than its request's deadline, for a client that asks for the outcome late.
 */
export const RESULT_GRACE_MS = 30_000;
/** A larger result is not stored. A repeated request is then told that the result was too large to repeat. */
export const RESULT_BYTES_MAX = 4 * KIB;

assert(HEARTBEAT_MS * 3 <= ELECTION_TIMEOUT_MS_MIN, "two lost heartbeats must not start an election");
assert(2 * (VALUE_BYTES_MAX + KEY_BYTES_MAX) < TXN_BYTES_MAX, "a put and a compare of its value fit a txn");
assert(TXN_OPERATIONS_MAX <= SLOT_KEYS_MAX, "a txn of single keys fits a slot");
assert(
  BATCH_BYTES_MAX <= IN_FLIGHT_BYTES_MAX && TXN_BYTES_MAX <= IN_FLIGHT_BYTES_MAX,
  "a batch fits the window",
);
