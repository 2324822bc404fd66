import { assert } from "../../../core/base/assert.ts";
import {
  CLUSTER_0_2,
  CLUSTER_LATEST,
  CLUSTER_VERSIONS,
  type ClusterVersion,
  releaseOf,
} from "../../../core/base/cluster-version.ts";
import { type GroupId, isSlot, type NodeId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { getU32, joinHalves, LayoutError, putU32 } from "../../../core/base/layout.ts";

/**
 * The format of each cluster version. Any change to tables, keys or record bodies needs a new format, which must not be
 * written until the cluster reaches that version. A directory with an unknown format is refused. Version 13 added
 * public keys of members, 14 groups and shards, 15 references to large values, 16 the journal, 17 undo rows, 18
 * references to small values, and 19 request ids that belong to a principal, serials of principals, witnesses in the
 * records of peers, optional fields of a change, the tables `replaced`, `audit` and `tails`, the floor in the mark of a
 * state, and stored answers of ranges and nested transactions. Version 20 turned a flag in the mark of a state into the
 * cluster version. It also has longer keys, and wide ids in the records of keys and leases. It added the URL of the
 * etcd listener to the record of a peer. It added `mustSkip` to the mark, and the `side` table. Version 21 added
 * unfinished range deletes to the mark, the stored result of `clear-range`, and the row `#revision` among the
 * principals, with a flag for it in the mark. It also has long rows in the log, and snapshots whose changes hold their
 * keys. Version 22 added tails for large rows of `keys` and `replaced`. It also stops 0.5.0 from opening a state with
 * newer rules. Version 23 added the leader policy to the mark. It likewise locks out 0.6.0 and 0.7.0. Version 24 keeps
 * 0.8.0 from opening a state with the rules of 0.9.0, and version 25 does the same for 0.11.0 and 0.12.0. Version 26
 * added the expiry of the replaced record to a change. Version 27 added the clock lag of a batch, and the guard of a range delete. Older records are read as they are.
 */
const FORMATS = [18, 19, 20, 21, 22, 23, 24, 25, 26, 27] as const;
export const FORMAT_VERSION = FORMATS[CLUSTER_LATEST];
/** The oldest format that a running node can keep. Startup upgrades an older directory to it. */
export const FORMAT_VERSION_WRITTEN_MIN = 21;
/** From this version on, large key rows are split in the same way as change rows. */
export const FORMAT_VERSION_CUT_KEYS = 22;
/** From this version on the log has a row for its journal. */
export const FORMAT_VERSION_JOURNAL = 16;
/** The oldest format version that this release can open. */
export const FORMAT_VERSION_OLDEST = 12;

/** The format of a state or snapshot that has this cluster version. */
export function formatOf({
  clusterVersion = CLUSTER_0_2,
}: {
  readonly clusterVersion?: ClusterVersion;
}): number {
  return FORMATS[clusterVersion];
}

/** The oldest release that reads a known format. */
export function oldestReaderOf(format: number): string {
  if (format === FORMAT_VERSION_OLDEST) return "0.1.0";
  return releaseOf(CLUSTER_VERSIONS.find((version) => FORMATS[version] >= format) ?? CLUSTER_LATEST);
}

export function isKnownFormat(version: number): boolean {
  return version >= FORMAT_VERSION_OLDEST && version <= FORMAT_VERSION;
}

/**
 * The names of the tables. Each is a named database; LMDB's root database stays unused. The journal numbers them in
 * this order.
 */
export const LOG_TABLES = ["meta", "groups", "entries"] as const;
/** The state tables. Snapshots identify tables by their index in this list, so it is append-only. */
export const ROW_TABLES = [
  "keys",
  "executed",
  "leases",
  "expiries",
  "principals",
  "events",
  "tombstones",
  "replaced",
  "audit",
  "side",
] as const;
export type RowTable = (typeof ROW_TABLES)[number];
export const STATE_TABLES = ["meta", ...ROW_TABLES] as const;
/**
 * The tables that formats 19 and 20 added. `side` holds the side log (`kv/side-log.ts`).
 * `replaced` has the same rows as `keys`, without references. A row of `audit` has an
 * entry of the audit trail under its id, or the trail's setting under 0. No mark counts these rows. An older state gets the
 * tables when it is opened for writing.
 */
export const ADDED_TABLES: ReadonlySet<string> = new Set<RowTable>(["replaced", "audit", "side"]);
/**
 * Holds the ends of large rows of other tables (`lmdb/row-tails.ts`). Format 19 added it in the same way.
 * Readers of an environment see only whole rows, so no snapshot has this table.
 */
export const TAILS_TABLE = "tails";
export const SNAPSHOT_TABLES = ["meta", "chunks"] as const;

/** Keys of the log's `meta` table. */
export const FORMAT_KEY = textKey("format");
export const IDENTITY_KEY = textKey("identity");
export const START_COUNT_KEY = textKey("start-count");
export const JOURNAL_KEY = textKey("journal");

const PEER_PREFIX = "peer-";
const MEMBERSHIP_PREFIX = "membership-";

/** The key of a complete snapshot's manifest, in its `meta` table. */
export const MANIFEST_KEY = textKey("manifest");
/** In the `meta` table of a state being received (`receipt.ts`). */
export const RECEIPT_KEY = textKey("receipt");

const GROUP_BYTES = 4;
const SLOT_BYTES = 8;
const CHUNK_BYTES = 2;
export const ENTRY_KEY_BYTES = GROUP_BYTES + SLOT_BYTES + CHUNK_BYTES;
const SLOT_KEY_BYTES = GROUP_BYTES + SLOT_BYTES;

/** LMDB's file in the directory of a log, a state or a snapshot. */
export const DATA_FILE = "data.mdb";

/** The directory of state number N. The log's pointer identifies the active state. */
export function stateDirectoryName(number: number): string {
  return `state-${number}`;
}

export const STATE_DIRECTORY_PATTERN = /^state-([0-9]+)$/;

/** The directory of snapshot number N. Newer snapshots have higher numbers. */
export function snapshotDirectoryName(number: number): string {
  return `snapshot-${number}`;
}

export const SNAPSHOT_DIRECTORY_PATTERN = /^snapshot-([0-9]+)$/;
/** Holds a directory for each group other than the root group, named by its number, with that group's states and snapshots. */
export const GROUPS_DIRECTORY = "groups";

export const LOG_DIRECTORY = "log";
/** The log's name until `init` is complete. Renaming it is the last step. */
export const LOG_DIRECTORY_UNFINISHED = "log.new";
/** The secrets of an encrypted node. Storage does not interpret this text. */
export const SECRETS_FILE = "keys";
/** The node's TLS key, its certificate and the CAs that it trusts, as PEM. Storage does not interpret it. */
export const CERTIFICATE_FILE = "tls.pem";
/** Files that a joining node inherits from the members. Storage does not interpret them. */
export const INHERITED_FILES = { settings: "inherited.yaml", trust: "inherited.pem" } as const;

export function peerKey(node: NodeId): Uint8Array {
  return textKey(`${PEER_PREFIX}${String(node).padStart(4, "0")}`);
}

/** The key that stores N of the group's `state-N`. */
export function statePointerKey(group: GroupId): Uint8Array {
  return textKey(group === ROOT_GROUP ? "state" : `state-${group}`);
}

export function membershipKey(group: GroupId): Uint8Array {
  return textKey(`${MEMBERSHIP_PREFIX}${group}`);
}

/** The key range [start, end) of peer records. */
export const PEER_KEYS = { start: textKey(PEER_PREFIX), end: textKey("peer.") };

/** The key range [start, end) of undo rows, which sort last in a state's `meta` table. */
export const UNDO_KEYS = { start: textKey("undo-"), end: textKey("undo.") };

/** Byte order matches numeric order. */
export function undoKey(index: number): Uint8Array {
  const key = new Uint8Array(UNDO_KEYS.start.length + 4);
  key.set(UNDO_KEYS.start);
  putU32(key, UNDO_KEYS.start.length, index);
  return key;
}

export function groupKey(group: GroupId): Uint8Array {
  const key = new Uint8Array(GROUP_BYTES);
  putU32(key, 0, group);
  return key;
}

export function readGroupKey(key: Uint8Array): GroupId {
  return new DataView(key.buffer, key.byteOffset, key.length).getUint32(0) as GroupId;
}

/** (group, slot), big-endian, so that byte order is slot order. */
export function slotKey(group: GroupId, slot: Slot): Uint8Array {
  const key = new Uint8Array(SLOT_KEY_BYTES);
  putGroupAndSlot(key, group, slot);
  return key;
}

/** (group, lease id), big-endian. */
export function leaseKey(group: GroupId, id: number): Uint8Array {
  return slotKey(group, id as Slot);
}

/** (group, revision, part), big-endian, so that changes sort chronologically. */
export function eventKey(group: GroupId, revision: number, part: number): Uint8Array {
  return entryKey(group, revision as Slot, part);
}

/** Extracts the revision from an `eventKey`. Throws LayoutError if it is missing. */
export function readRevision(key: Uint8Array): number {
  return readSlot(key);
}

/** Extracts the lease id from a `leaseKey`. Throws LayoutError if it is missing. */
export function readLeaseId(key: Uint8Array): number {
  return readSlot(key);
}

/** (group, principal id). */
export function principalKey(group: GroupId, id: string): Uint8Array {
  return userKey(group, textKey(id));
}

/** Extracts the principal id from a `principalKey`. */
export function readPrincipalId(key: Uint8Array): string {
  return new TextDecoder().decode(readUserKey(key));
}

/** (group, slot, chunk), big-endian. */
export function entryKey(group: GroupId, slot: Slot, chunk: number): Uint8Array {
  const key = new Uint8Array(ENTRY_KEY_BYTES);
  putGroupAndSlot(key, group, slot);
  key[SLOT_KEY_BYTES] = chunk >>> 8;
  key[SLOT_KEY_BYTES + 1] = chunk;
  return key;
}

/** Extracts the chunk from an `entryKey`, or the part from an `eventKey`. */
export function readChunk(key: Uint8Array): number {
  return getU32(key, ENTRY_KEY_BYTES - 4) & 0xffff;
}

/** Extracts the slot from a `slotKey` or `entryKey`. Throws LayoutError if it is missing. */
export function readSlot(key: Uint8Array): Slot {
  if (key.length < SLOT_KEY_BYTES) throw new LayoutError("a key is too short for its slot");
  return joinHalves(getU32(key, GROUP_BYTES), getU32(key, GROUP_BYTES + 4), GROUP_BYTES) as Slot;
}

/** (group, user key). */
export function userKey(group: GroupId, key: Uint8Array): Uint8Array {
  const prefixed = new Uint8Array(GROUP_BYTES + key.length);
  putU32(prefixed, 0, group);
  prefixed.set(key, GROUP_BYTES);
  return prefixed;
}

/** A view of the user key within a row key. */
export function readUserKey(key: Uint8Array): Uint8Array {
  return key.subarray(GROUP_BYTES);
}

function putGroupAndSlot(key: Uint8Array, group: GroupId, slot: Slot): void {
  assert(isSlot(slot), "a stored number is a safe integer >= 0");
  putU32(key, 0, group);
  putU32(key, GROUP_BYTES, Math.floor(slot / 2 ** 32));
  putU32(key, GROUP_BYTES + 4, slot);
}

function textKey(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Stops an unencrypted node from adding users while it awaits its keys. */
export const USER_SEAL_FILE = "awaits-keys";
