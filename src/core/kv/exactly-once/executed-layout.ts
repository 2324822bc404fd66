import { unreachable } from "../../base/assert.ts";
import type { Conflict, ErrorCode, Failure, Outcome } from "../../base/errors.ts";
import { FieldReader, FieldWriter } from "../../base/layout.ts";
import { listOf } from "../../base/shape.ts";
import { readResult, writeResult } from "../result-layout.ts";
import type { ExecutedRecord, StoredOutcome } from "../slot-effects.ts";
import { FINGERPRINT_BYTES } from "./bindings.ts";

/** Encoding of exactly-once records, for storage and shard moves. Readers throw LayoutError. */

/** Indexes are part of the data format: append only. */
const OUTCOME_KINDS: readonly StoredOutcome["kind"][] = ["result", "failure", "too-large"];
const CONFLICT_KINDS: readonly (Conflict["kind"] | "none")[] = ["none", "revision", "count"];
const OUTCOMES: readonly Outcome[] = ["not_applied", "unknown"];

/** Record size for a put by a principal with a short ID. */
const EXECUTED_BYTES = 120;

/** A sentinel in the CRC-32 field, meaning that a fingerprint follows. */
const HAS_FINGERPRINT = -1;

export const EXECUTED_RECORDS = listOf<ExecutedRecord>({
  write: (writer, record) => {
    writer.bytes(record.client).safeInteger(record.sequence).safeInteger(record.acknowledged);
    writeHash(writer, record.payloadHash);
    writer.double(record.keepUntilMs).double(record.clientKeepUntilMs);
    writeOutcome(writer, record.outcome);
  },
  read: (reader) => ({
    client: reader.bytes(),
    sequence: reader.safeInteger(),
    acknowledged: reader.safeInteger(),
    payloadHash: readHash(reader),
    keepUntilMs: reader.double(),
    clientKeepUntilMs: reader.double(),
    outcome: readOutcome(reader),
  }),
});

/** Encodes the body after `headerBytes` of zeros. */
export function encodeExecuted(records: readonly ExecutedRecord[], headerBytes = 0): Uint8Array {
  const writer = new FieldWriter(headerBytes + 4 + records.length * EXECUTED_BYTES, headerBytes);
  EXECUTED_RECORDS.write(writer, records);
  return writer.finish();
}

export function decodeExecuted(body: Uint8Array): readonly ExecutedRecord[] {
  const reader = new FieldReader(body);
  const records = EXECUTED_RECORDS.read(reader);
  reader.finish();
  return records;
}

function writeHash(writer: FieldWriter, hash: ExecutedRecord["payloadHash"]): void {
  if (typeof hash === "number") return void writer.double(hash);
  const at = writer.double(HAS_FINGERPRINT).length;
  const { memory } = writer.skip(FINGERPRINT_BYTES);
  for (let index = 0; index < FINGERPRINT_BYTES; index++) memory[at + index] = hash.charCodeAt(index);
}

function readHash(reader: FieldReader): ExecutedRecord["payloadHash"] {
  const checksum = reader.double();
  if (checksum !== HAS_FINGERPRINT) return checksum;
  return String.fromCharCode(...Array.from({ length: FINGERPRINT_BYTES }, () => reader.u8()));
}

function writeOutcome(writer: FieldWriter, outcome: StoredOutcome): void {
  writer.u8(OUTCOME_KINDS.indexOf(outcome.kind));
  switch (outcome.kind) {
    case "result":
      writeResult(writer, outcome.result);
      return;
    case "failure":
      writeFailure(writer, outcome.failure);
      return;
    case "too-large":
      writer.safeInteger(outcome.revision);
      return;
    default:
      unreachable(outcome);
  }
}

function readOutcome(reader: FieldReader): StoredOutcome {
  const kind = reader.choice(OUTCOME_KINDS);
  switch (kind) {
    case "result":
      return { kind, result: readResult(reader) };
    case "failure":
      return { kind, failure: readFailure(reader) };
    case "too-large":
      return { kind, revision: reader.safeInteger() };
    default:
      return unreachable(kind);
  }
}

function writeFailure(writer: FieldWriter, failure: Failure): void {
  const { conflict } = failure;
  writer.text(failure.code).u8(OUTCOMES.indexOf(failure.outcome));
  writer.u8(failure.retryable ? 1 : 0).text(failure.message);
  writer.u8(CONFLICT_KINDS.indexOf(conflict?.kind ?? "none"));
  if (conflict !== undefined)
    writer.safeInteger(conflict.kind === "revision" ? conflict.revision : conflict.count);
}

function readFailure(reader: FieldReader): Failure {
  const failure = {
    // Codes are never removed and the checksum is valid, so some version of kvd wrote this code.
    code: reader.text() as ErrorCode,
    outcome: reader.choice(OUTCOMES),
    retryable: reader.u8() === 1,
    message: reader.text(),
  };
  const kind = reader.choice(CONFLICT_KINDS);
  switch (kind) {
    case "none":
      return failure;
    case "revision":
      return { ...failure, conflict: { kind, revision: reader.safeInteger() } };
    case "count":
      return { ...failure, conflict: { kind, count: reader.safeInteger() } };
    default:
      return unreachable(kind);
  }
}
