import { assert, unreachable } from "../base/assert.ts";
import { type FieldReader, type FieldWriter, LayoutError } from "../base/layout.ts";
import type { Result } from "../kv/command.ts";
import type { FieldTypes, StoredType } from "../kv/fields.ts";
import type { KeyRecord } from "../kv/key-record.ts";
import type { StepAnswer } from "../kv/operation-parts.ts";
import { OPERATIONS } from "../kv/operations/all.ts";

/** Results of executed commands as they lie in the exactly-once rows. Readers throw LayoutError; arrays are views. */

interface RowField<Value> {
  write(writer: FieldWriter, value: Value): void;
  read(reader: FieldReader): Value;
}

const NUMBER: RowField<number> = {
  write: (writer, value) => void writer.safeInteger(value),
  read: (reader) => reader.safeInteger(),
};

const FLAG: RowField<boolean> = {
  write: (writer, value) => void writer.u8(value ? 1 : 0),
  read: (reader) => reader.u8() === 1,
};

const RECORD: RowField<KeyRecord | undefined> = {
  write: (writer, record) => {
    FLAG.write(writer, record !== undefined);
    if (record !== undefined) writeKeyRecord(writer, record);
  },
  read: (reader) => (FLAG.read(reader) ? readKeyRecord(reader) : undefined),
};

const FIELDS: { readonly [Type in StoredType]: RowField<FieldTypes[Type]> } = {
  count: NUMBER,
  positive: NUMBER,
  flag: FLAG,
  record: RECORD,
  bytesIfAny: {
    write: (writer, value) => {
      FLAG.write(writer, value !== undefined);
      if (value !== undefined) writer.bytes(value);
    },
    read: (reader) => (FLAG.read(reader) ? reader.bytes() : undefined),
  },
  answers: {
    write: (writer, answers) => {
      writer.u32(answers.length);
      for (const answer of answers) writeAnswer(writer, answer);
    },
    read: (reader) => Array.from({ length: reader.u32() }, () => readAnswer(reader)),
  },
};

const LAYOUTS = OPERATIONS.map(({ kind, resultType, result }) => {
  const fields = Object.entries(result).map(([name, { type }]) => {
    return { name, field: FIELDS[type] as RowField<unknown> };
  });
  return { kind, number: resultType - 1, fields };
});
const BY_KIND = new Map(LAYOUTS.map((layout) => [layout.kind, layout]));
const BY_NUMBER = new Map(LAYOUTS.map((layout) => [layout.number, layout]));

/** Appends a result: its kind, its revision, and what belongs to the kind. */
export function writeResult(writer: FieldWriter, result: Result): void {
  const layout = BY_KIND.get(result.kind);
  assert(layout !== undefined, "every operation is declared");
  const values: Readonly<Record<string, unknown>> = result;
  writer.u8(layout.number).safeInteger(result.revision);
  for (const { name, field } of layout.fields) field.write(writer, values[name]);
}

/** Reads what `writeResult` appended. */
export function readResult(reader: FieldReader): Result {
  const layout = BY_NUMBER.get(reader.u8());
  if (layout === undefined) throw new LayoutError("a choice is out of range");
  const made: Record<string, unknown> = { kind: layout.kind, revision: reader.safeInteger() };
  for (const { name, field } of layout.fields) made[name] = field.read(reader);
  return made as Result;
}

export function writeKeyRecord(writer: FieldWriter, record: KeyRecord): void {
  writer.safeInteger(record.createRevision).safeInteger(record.modRevision);
  writer.safeInteger(record.version).safeInteger(record.leaseId).bytes(record.value);
}

export function readKeyRecord(reader: FieldReader): KeyRecord {
  return {
    createRevision: reader.safeInteger(),
    modRevision: reader.safeInteger(),
    version: reader.safeInteger(),
    leaseId: reader.safeInteger(),
    value: reader.bytes(),
  };
}

/** Indexes are part of the data format: append only. */
const ANSWER_KINDS: readonly StepAnswer["kind"][] = ["put", "delete", "delete-range", "get"];

function writeAnswer(writer: FieldWriter, answer: StepAnswer): void {
  writer.u8(ANSWER_KINDS.indexOf(answer.kind));
  switch (answer.kind) {
    case "put":
      writer.safeInteger(answer.createRevision).safeInteger(answer.version);
      return RECORD.write(writer, answer.previous);
    case "delete":
      FLAG.write(writer, answer.deleted);
      return RECORD.write(writer, answer.previous);
    case "delete-range":
      return NUMBER.write(writer, answer.count);
    case "get":
      return RECORD.write(writer, answer.record);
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
      const deleted = FLAG.read(reader);
      return { kind, deleted, previous: RECORD.read(reader) };
    }
    case "delete-range":
      return { kind, count: reader.safeInteger() };
    case "get":
      return { kind, record: RECORD.read(reader) };
    default:
      return unreachable(kind);
  }
}
