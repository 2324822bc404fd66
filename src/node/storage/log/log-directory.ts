import { present } from "../../../core/base/assert.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { decodeCount, encodeCount } from "../../../core/kv/row-bodies.ts";
import {
  DataDirectoryError,
  diskFull,
  isOutOfSpace,
  REPLACE_NODE_ADVICE,
  throwIfRefused,
} from "../directory/data-directory-error.ts";
import { FIRST_STATE } from "../directory/directory-contents.ts";
import type { Disk, Environment, PageCensus } from "../disk.ts";
import { decodeIdentity, decodePeer } from "../format/identity-record.ts";
import { membershipOperation } from "../format/membership-record.ts";
import {
  isIntact,
  makeRecord,
  openRecord,
  RECORD_TYPE,
  type RecordType,
  type RowOperation,
} from "../format/record.ts";
import {
  FORMAT_KEY,
  FORMAT_VERSION,
  FORMAT_VERSION_JOURNAL,
  FORMAT_VERSION_OLDEST,
  FORMAT_VERSION_WRITTEN_MIN,
  groupKey,
  IDENTITY_KEY,
  isKnownFormat,
  JOURNAL_KEY,
  LOG_TABLES,
  membershipKey,
  PEER_KEYS,
  readGroupKey,
  START_COUNT_KEY,
  statePointerKey,
} from "../format/schema.ts";
import { STORAGE_OPTIONS } from "../lmdb/lmdb-environment.ts";
import type { StateMark } from "../snapshot.ts";
import type { Identity, PeerRecord } from "../storage.ts";
import { Fingerprint } from "./fingerprint.ts";
import { journalFormat, NO_JOURNAL, recoverJournal } from "./journal-recovery.ts";
import { type RecoveredGroup, recoverGroup } from "./log-recovery.ts";
import { LogSummary } from "./log-summary.ts";
import { RecentRows, type RowReader } from "./recent-rows.ts";
import { encodeSummary } from "./summary-record.ts";

const EVERY_KEY = { start: Uint8Array.of(0), end: new Uint8Array(64).fill(0xff) };

/** The verified content of `log/`. */
export interface OpenedLog {
  readonly environment: Environment;
  /** The format that the directory had when it was opened. */
  readonly format: number;
  readonly pages: PageCensus | undefined;
  /** The environment, overlaid with the commits that exist only in the journal. */
  readonly rows: RecentRows;
  /** Why the latest commits may be lost. Set only when salvaging a log. */
  readonly loss: string | undefined;
  readonly identity: Identity;
  /** The body of the identity's record. A state directory with the same body belongs to this log. */
  readonly identityBody: Uint8Array;
  readonly peers: Map<NodeId, PeerRecord>;
  /** The number of each group's active `state-N`. */
  readonly stateNumbers: ReadonlyMap<GroupId, number>;
  readonly groups: Map<GroupId, RecoveredGroup>;
}

export interface OpenLogOptions {
  readonly path: string;
  readonly crypto: Crypto;
  readonly disk: Disk;
  /** `salvage` is read-only, and accepts a journal that has lost commits. */
  readonly mode: "write" | "read" | "salvage";
}

/**
 * Checks and opens the log environment. Throws DataDirectoryError `amnesia`, `damaged` or `newer_format`. A log whose
 * `pages` are damaged is opened only for reading.
 */
export async function openLogDirectory(options: OpenLogOptions): Promise<OpenedLog> {
  const { path, disk } = options;
  const pages = checkLogFile(path, disk);
  const mode = options.mode === "write" && pages?.kind !== "damaged" ? "write" : "read";
  let environment: Environment;
  try {
    environment = disk.openEnvironment({ path, tables: LOG_TABLES, mode });
  } catch (error) {
    throw lost(path, `cannot be opened (${error instanceof Error ? error.message : error})`, error);
  }
  try {
    return { environment, pages, ...readLog(environment, options) };
  } catch (error) {
    await environment.close();
    throw error;
  }
}

/** A missing file also counts as data loss here, because the directory was fully initialized. */
function checkLogFile(path: string, disk: Disk): PageCensus | undefined {
  try {
    return disk.checkEnvironment(path);
  } catch (error) {
    if (error instanceof DataDirectoryError && error.code === "unreadable") throw error;
    throw lost(path, error instanceof Error ? error.message : "cannot be checked", error);
  }
}

function readLog(
  environment: Environment,
  { crypto, disk, path, mode }: OpenLogOptions,
): Omit<OpenedLog, "environment" | "pages"> {
  const rows = new RecentRows(environment);
  const body = (type: RecordType, key: Uint8Array): Uint8Array => {
    const found = openRecord(crypto, type, key, rows.get("meta", key));
    if (found === undefined) throw lost(path, `is missing its record '${new TextDecoder().decode(key)}'`);
    return found;
  };
  try {
    const version = checkFormat(path, body(RECORD_TYPE.format, FORMAT_KEY));
    const identityBody = body(RECORD_TYPE.identity, IDENTITY_KEY);
    const startCount = decodeCount(body(RECORD_TYPE.startCount, START_COUNT_KEY));
    const identity = { ...decodeIdentity(identityBody), startCount };
    const position =
      version < FORMAT_VERSION_JOURNAL ? NO_JOURNAL : decodeCount(body(RECORD_TYPE.journal, JOURNAL_KEY));
    const { operations, loss } = recoverJournal(
      environment.options,
      journalFormat(crypto, identity, disk.sizes),
      position,
      disk,
    );
    if (loss !== undefined && mode !== "salvage") throw lost(path, loss);
    rows.add(operations);
    // Verify every row, because a peer or group record with a corrupt key would otherwise be missed.
    for (const table of ["meta", "groups"])
      for (const { key, value } of rows.range(table, EVERY_KEY))
        if (!isIntact(crypto, key, value)) throw lost(path, "has a record that failed verification");
    const groups = readGroups(rows, crypto);
    const stateOf = (group: GroupId): number =>
      decodeCount(body(RECORD_TYPE.statePointer, statePointerKey(group)));
    return {
      format: version,
      rows,
      loss,
      identity,
      identityBody,
      peers: readPeers(rows, crypto, path),
      stateNumbers: new Map([...groups.keys()].map((group) => [group, stateOf(group)])),
      groups,
    };
  } catch (error) {
    if (error instanceof DataDirectoryError) throw error;
    throw lost(path, error instanceof Error ? error.message : "cannot be read", error);
  }
}

function readPeers(rows: RowReader, crypto: Crypto, path: string): Map<NodeId, PeerRecord> {
  const peers = new Map<NodeId, PeerRecord>();
  for (const row of rows.range("meta", PEER_KEYS)) {
    const body = openRecord(crypto, RECORD_TYPE.peer, row.key, row.value);
    if (body === undefined) throw lost(path, "is missing a peer record");
    const peer = decodePeer(body);
    peers.set(peer.node, peer);
  }
  return peers;
}

function readGroups(rows: RowReader, crypto: Crypto): Map<GroupId, RecoveredGroup> {
  const groups = new Map<GroupId, RecoveredGroup>();
  const every = { start: groupKey(ROOT_GROUP), end: groupKey(0xffff_ffff as GroupId) };
  const known = [...rows.keys("groups", every)].map(readGroupKey);
  // Group 0 always exists after `init`, so this correctly throws if its row is missing.
  for (const group of new Set([ROOT_GROUP, ...known])) {
    groups.set(group, recoverGroup(rows, crypto, group));
  }
  return groups;
}

/**
 * The row that identifies the on-disk format across releases. Its layout never changes. It must bypass the journal,
 * because startup reads it first.
 */
export function formatOperation(crypto: Crypto, format: number): RowOperation {
  const body = new FieldWriter()
    .u32(Math.max(format, FORMAT_VERSION_WRITTEN_MIN))
    .text(STORAGE_OPTIONS)
    .finish();
  return metaOperation(crypto, RECORD_TYPE.format, FORMAT_KEY, body);
}

/** Returns the version. */
function checkFormat(path: string, body: Uint8Array): number {
  const reader = new FieldReader(body);
  const version = reader.u32();
  if (!isKnownFormat(version)) {
    throw new DataDirectoryError(
      "newer_format",
      `${path} has data format ${version}, but this kvd supports ${FORMAT_VERSION_OLDEST} to ${FORMAT_VERSION}: run the version that wrote it, or a newer one`,
    );
  }
  const options = reader.text();
  if (options !== STORAGE_OPTIONS) {
    throw new DataDirectoryError(
      "newer_format",
      `${path} was written with different storage options (${options}): run the version that wrote it`,
    );
  }
  return version;
}

/** The number of a group's active `state-N` when the log was opened. */
export function stateNumberOf(log: OpenedLog, group: GroupId): number {
  return present(log.stateNumbers.get(group), "every group has a state");
}

/** The row that makes `state-N` a group's active state. */
export function pointerOperation(crypto: Crypto, group: GroupId, number: number): RowOperation {
  return countOperation(crypto, RECORD_TYPE.statePointer, statePointerKey(group), number);
}

/** The rows of a new group's log, which begins at the mark of its first state. */
export function newLogOperations(
  crypto: Crypto,
  group: GroupId,
  { watermark, digest, membership }: StateMark,
): readonly RowOperation[] {
  const key = groupKey(group);
  const marks = { firstKept: watermark, learned: watermark, end: watermark, digest };
  const summary = encodeSummary({
    summary: Object.assign(new LogSummary(), marks),
    fingerprint: new Fingerprint(),
  });
  return [
    pointerOperation(crypto, group, FIRST_STATE),
    { table: "groups", key, value: makeRecord(crypto, RECORD_TYPE.logSummary, key, summary) },
    membershipOperation(crypto, group, { since: watermark, membership }),
  ];
}

/** The operations that delete all rows of a group's log. */
export function logRemovalOperations(rows: RowReader, group: GroupId): readonly RowOperation[] {
  const entries = rows.keys("entries", {
    start: groupKey(group),
    end: groupKey((group + 1) as GroupId),
  });
  return [
    { table: "meta", key: statePointerKey(group), value: undefined },
    { table: "meta", key: membershipKey(group), value: undefined },
    { table: "groups", key: groupKey(group), value: undefined },
    ...Array.from(entries, (key) => ({ table: "entries", key, value: undefined })),
  ];
}

/** A row of the log's `meta` table. */
export function metaOperation(
  crypto: Crypto,
  type: RecordType,
  key: Uint8Array,
  body: Uint8Array,
): RowOperation {
  return { table: "meta", key, value: makeRecord(crypto, type, key, body) };
}

export function countOperation(
  crypto: Crypto,
  type: RecordType,
  key: Uint8Array,
  count: number,
): RowOperation {
  return metaOperation(crypto, type, key, encodeCount(count));
}

/** Throws a different error if the log is not the cause. */
export function lost(path: string, why: string, cause?: unknown): DataDirectoryError {
  throwIfRefused(path, cause);
  if (isOutOfSpace(cause)) throw diskFull(path, cause);
  // The reason may already begin with the path.
  const what = why.startsWith(path) ? why : `${path} ${why}`;
  return new DataDirectoryError("amnesia", `${what}: ${REPLACE_NODE_ADVICE}`, { cause });
}
