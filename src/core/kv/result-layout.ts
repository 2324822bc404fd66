import { assert, unreachable } from "../base/assert.ts";
import { type FieldReader, type FieldWriter, LayoutError } from "../base/layout.ts";
import type { Shape } from "../base/shape.ts";
import { BOOLEAN, BYTES, listOf, optional, struct, WHOLE } from "../base/shape.ts";
import type { FieldTypes, StoredType } from "./arguments/fields.ts";
import type { StepAnswer } from "./arguments/operation-parts.ts";
import type { Result } from "./command.ts";
import type { KeyRecord } from "./key-record.ts";
import { LEASE_IDS } from "./lease-id.ts";
import { OPERATIONS } from "./operations/all.ts";

/** Encoding of command results in the exactly-once rows. Readers throw LayoutError; arrays are views. */

const PRESENT_RECORD: Shape<KeyRecord> = { write: writeKeyRecord, read: readKeyRecord };
const RECORD = optional(PRESENT_RECORD);

const RANGE = struct<Omit<Extract<StepAnswer, { kind: "range" }>, "kind">>({
  items: listOf(struct({ key: BYTES, record: PRESENT_RECORD })),
  more: BOOLEAN,
  count: optional(WHOLE),
});

const FIELDS: { readonly [Type in StoredType]: Shape<FieldTypes[Type]> } = {
  count: WHOLE,
  positive: WHOLE,
  flag: BOOLEAN,
  record: RECORD,
  bytesIfAny: optional(BYTES),
  answers: listOf({ write: writeAnswer, read: readAnswer }),
};

const LAYOUTS = OPERATIONS.map(({ kind, resultType, result }) => {
  const fields = Object.entries(result).map(([name, { type }]) => {
    return { name, field: FIELDS[type] as Shape<unknown> };
  });
  return { kind, number: resultType - 1, fields };
});
const BY_KIND = new Map(LAYOUTS.map((layout) => [layout.kind, layout]));
const BY_NUMBER = new Map(LAYOUTS.map((layout) => [layout.number, layout]));

/** Appends a result: its kind, its revision, and the kind-specific fields. */
export function writeResult(writer: FieldWriter, result: Result): void {
  const layout = BY_KIND.get(result.kind);
  assert(layout !== undefined, "every operation is declared");
  const values: Readonly<Record<string, unknown>> = result;
  writer.u8(layout.number).safeInteger(result.revision);
  for (const { name, field } of layout.fields) field.write(writer, values[name]);
}

/** Reads a result written by `writeResult`. */
export function readResult(reader: FieldReader): Result {
  const layout = BY_NUMBER.get(reader.u8());
  if (layout === undefined) throw new LayoutError("a choice is out of range");
  const made: Record<string, unknown> = { kind: layout.kind, revision: reader.safeInteger() };
  for (const { name, field } of layout.fields) made[name] = field.read(reader);
  return made as Result;
}

function writeKeyRecord(writer: FieldWriter, record: KeyRecord): void {
  writer.safeInteger(record.createRevision).safeInteger(record.modRevision);
  writer.safeInteger(record.version);
  LEASE_IDS.write(writer, record);
  writer.bytes(record.value);
}

function readKeyRecord(reader: FieldReader): KeyRecord {
  return {
    createRevision: reader.safeInteger(),
    modRevision: reader.safeInteger(),
    version: reader.safeInteger(),
    ...LEASE_IDS.read(reader),
    value: reader.bytes(),
  };
}

/** Indexes are part of the data format: append only. */
const ANSWER_KINDS: readonly StepAnswer["kind"][] = ["put", "delete", "delete-range", "get", "range", "txn"];

function writeAnswer(writer: FieldWriter, answer: StepAnswer): void {
  writer.u8(ANSWER_KINDS.indexOf(answer.kind));
  switch (answer.kind) {
    case "put":
      writer.safeInteger(answer.createRevision).safeInteger(answer.version);
      return RECORD.write(writer, answer.previous);
    case "delete":
      BOOLEAN.write(writer, answer.deleted);
      return RECORD.write(writer, answer.previous);
    case "delete-range":
      return WHOLE.write(writer, answer.count);
    case "get":
      return RECORD.write(writer, answer.record);
    case "range":
      return RANGE.write(writer, answer);
    case "txn":
      BOOLEAN.write(writer, answer.succeeded);
      return FIELDS.answers.write(writer, answer.answers);
    default:
      return unreachable(answer);
  }
}

function readAnswer(reader: FieldReader): StepAnswer {
  const kind = reader.choice(ANSWER_KINDS);
  switch (kind) {
    case "put": {
      const [createRevision, version] = [reader.safeInteger(), reader.safeInteger()];
      return { kind, createRevision, version, previous: RECORD.read(reader) };
    }
    case "delete": {
      const deleted = BOOLEAN.read(reader);
      return { kind, deleted, previous: RECORD.read(reader) };
    }
    case "delete-range":
      return { kind, count: reader.safeInteger() };
    case "get":
      return { kind, record: RECORD.read(reader) };
    case "range":
      return { kind, ...RANGE.read(reader) };
    case "txn":
      return { kind, succeeded: BOOLEAN.read(reader), answers: FIELDS.answers.read(reader) };
    default:
      return unreachable(kind);
  }
}
