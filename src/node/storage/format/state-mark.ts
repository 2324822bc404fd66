import { copyBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { CLUSTER_0_2, CLUSTER_VERSIONS, hasRule } from "../../../core/base/cluster-version.ts";
import { type Ballot, isBallot, isSlot } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter, LayoutError } from "../../../core/base/layout.ts";
import { LEADER_POLICY } from "../../../core/base/leader-policy.ts";
import { decodeShape, encodeShape } from "../../../core/base/shape.ts";
import { CLEARINGS } from "../../../core/kv/clearings.ts";
import type { StateMark } from "../snapshot.ts";
import { readMembership, writeMembership } from "./membership-record.ts";
import type { RowTable } from "./schema.ts";

// Encodes a state's mark, which records how much of the log has been applied. Decoders throw LayoutError.

const MUST_SKIP = 1;
const HAS_AUTH_REVISION = 2;
const HAS_LEADER_POLICY = 4;

/** The expected row count of each table tracked by the state's mark. */
export function rowCounts({ machine, counts }: StateMark): Readonly<Partial<Record<RowTable, number>>> {
  return {
    keys: machine.keyCount,
    leases: machine.leaseCount,
    expiries: machine.expiryCount,
    principals: machine.principalCount,
    events: counts.eventRows,
    tombstones: counts.tombstones,
  };
}

export function encodeStateMark(mark: StateMark): Uint8Array {
  const writer = new FieldWriter(512);
  writeStateMark(writer, mark);
  return writer.finish();
}

/** Appends a mark. Nothing may follow it, because its last fields are optional. */
export function writeStateMark(writer: FieldWriter, mark: StateMark): void {
  const { revision, timeMs, keyCount, expiryCount, leaseCount, lastLeaseId } = mark.machine;
  writer
    .safeInteger(mark.watermark)
    .double(mark.digest)
    .safeInteger(mark.stateHash)
    .safeInteger(revision)
    .double(timeMs)
    .safeInteger(mark.machine.stampBallot)
    .safeInteger(keyCount)
    .safeInteger(expiryCount)
    .safeInteger(leaseCount)
    .safeInteger(lastLeaseId)
    .safeInteger(mark.machine.principalCount)
    .safeInteger(mark.machine.compacted)
    .safeInteger(mark.machine.leaderLeaseMs)
    .safeInteger(mark.counts.eventRows)
    .safeInteger(mark.counts.tombstones);
  writeMembership(writer, mark.membership);
  // A state with flags or `clearings` also has `wall`, and one with `wall` has a cluster version.
  const {
    sharding,
    clusterVersion = CLUSTER_0_2,
    floor = 0,
    wall,
    authors = EMPTY_BYTES,
    mustSkip,
    hasAuthRevision,
    clearings,
    leaderPolicy,
  } = mark.machine;
  if (sharding !== undefined || clusterVersion || floor) writer.bytes(sharding ?? EMPTY_BYTES);
  if (clusterVersion || floor) writer.u8(clusterVersion);
  if (floor || wall) writer.safeInteger(floor);
  if (wall) writer.safeInteger(wall.sinceMs).safeInteger(wall.lastMs).bytes(authors);
  const flags =
    (mustSkip ? MUST_SKIP : 0) |
    (hasAuthRevision && wall ? HAS_AUTH_REVISION : 0) |
    (leaderPolicy ? HAS_LEADER_POLICY : 0);
  if (flags || clearings) writer.u8(flags);
  if (leaderPolicy) LEADER_POLICY.write(writer, leaderPolicy);
  if (clearings) writer.bytes(encodeShape(CLEARINGS, clearings));
}

export function decodeStateMark(body: Uint8Array): StateMark {
  const reader = new FieldReader(body);
  const mark = readStateMark(reader);
  reader.finish();
  return mark;
}

/** Reads a mark, which is the last field of its record. The arrays in it are copies. */
export function readStateMark(reader: FieldReader): StateMark {
  const watermark = reader.safeInteger();
  const digest = reader.double();
  const stateHash = reader.safeInteger();
  const machine = {
    revision: reader.safeInteger(),
    timeMs: reader.double(),
    stampBallot: readBallot(reader),
    keyCount: reader.safeInteger(),
    expiryCount: reader.safeInteger(),
    leaseCount: reader.safeInteger(),
    lastLeaseId: reader.safeInteger(),
    principalCount: reader.safeInteger(),
    compacted: reader.safeInteger(),
    leaderLeaseMs: reader.safeInteger(),
  };
  const counts = { eventRows: reader.safeInteger(), tombstones: reader.safeInteger() };
  if (!isSlot(watermark)) throw new LayoutError("the watermark is not a valid slot");
  const membership = readMembership(reader);
  const sharding = reader.isAtEnd ? EMPTY_BYTES : copyBytes(reader.bytes());
  const clusterVersion = reader.isAtEnd ? CLUSTER_0_2 : CLUSTER_VERSIONS[reader.u8()];
  if (clusterVersion === undefined) throw new LayoutError("the cluster version requires a later kvd");
  const floor = reader.isAtEnd ? 0 : reader.safeInteger();
  const wall = reader.isAtEnd ? undefined : { sinceMs: reader.safeInteger(), lastMs: reader.safeInteger() };
  const authors = wall === undefined ? EMPTY_BYTES : copyBytes(reader.bytes());
  const flags = reader.isAtEnd ? 0 : reader.u8();
  const leaderPolicy = (flags & HAS_LEADER_POLICY) !== 0 && LEADER_POLICY.read(reader);
  const clearings = reader.isAtEnd ? undefined : decodeShape(CLEARINGS, copyBytes(reader.bytes()));
  if (typeof clearings === "string")
    throw new LayoutError(`the unfinished range deletes are malformed: ${clearings}`);
  const optional = {
    ...(hasRule(clusterVersion, "stored-version") && { clusterVersion }),
    ...(floor > 0 && { floor }),
    ...(wall && { wall }),
    ...((flags & MUST_SKIP) !== 0 && { mustSkip: true as const }),
    ...((flags & HAS_AUTH_REVISION) !== 0 && { hasAuthRevision: true as const }),
    ...(leaderPolicy && { leaderPolicy }),
    ...(clearings && { clearings }),
    ...(authors.length > 0 && { authors }),
    ...(sharding.length > 0 && { sharding }),
  };
  return { watermark, digest, stateHash, membership, machine: { ...machine, ...optional }, counts };
}

export function readBallot(reader: FieldReader): Ballot {
  const value = reader.safeInteger();
  if (!isBallot(value)) throw new LayoutError(`${value} is not a valid ballot`);
  return value;
}
