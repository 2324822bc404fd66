import { unreachable } from "../base/assert.ts";
import { ownedBytes } from "../base/bytes.ts";
import { ITEM_BYTES } from "../base/limits.ts";
import type { FieldTypes, StoredType } from "./arguments/fields.ts";
import type { StepAnswer } from "./arguments/operation-parts.ts";
import type { Result } from "./command.ts";
import type { KeyRecord } from "./key-record.ts";
import { OPERATIONS } from "./operations/all.ts";

/** Upper bound on a record's size in a response, excluding its value. */
const RECORD_BYTES = 3 * ITEM_BYTES;

interface Memory<Value> {
  bytes(value: Value): number;
  /** Returns an equal value that does not retain a larger buffer. */
  owned(value: Value): Value;
}

/** Field types that contain values or records. */
const MEMORY: { readonly [Type in StoredType]?: Memory<FieldTypes[Type]> } = {
  bytesIfAny: {
    bytes: (value) => value?.length ?? 0,
    owned: (value) => value && ownedBytes(value),
  },
  record: {
    bytes: (record) => record?.value.length ?? 0,
    owned: ownedRecord,
  },
  answers: {
    bytes: answersBytes,
    owned: (answers) => answers.map(ownedAnswer),
  },
};

/** The fields that hold values and records, for each kind of result. */
const HOLDING = new Map(
  OPERATIONS.map(({ kind, result }) => [
    kind,
    Object.entries(result).flatMap(([name, { type }]) => {
      const memory = MEMORY[type] as Memory<unknown> | undefined;
      return memory === undefined ? [] : [{ name, memory }];
    }),
  ]),
);

/** Total size of a result's values and records, in bytes. */
export function resultBytes(result: Result): number {
  if (result.kind === "put") return result.previous?.value.length ?? 0;
  const values: Readonly<Record<string, unknown>> = result;
  let bytes = 0;
  for (const { name, memory } of HOLDING.get(result.kind) ?? []) bytes += memory.bytes(values[name]);
  return bytes;
}

/** The heap that V8 uses for a byte array in a result besides its content, and for a step's answer. */
const ARRAY_HEAP_BYTES = 260;
const ANSWER_HEAP_BYTES = 20;

/** An estimate of the memory that a result's values, records and step answers take. */
export function resultHeapBytes(result: Result): number {
  const bytes = resultBytes(result);
  if (bytes === 0) return 0;
  return bytes + (result.kind === "txn" ? answersOverhead(result.answers) : 2 * ARRAY_HEAP_BYTES);
}

function answersOverhead(answers: readonly StepAnswer[]): number {
  let bytes = ANSWER_HEAP_BYTES * answers.length;
  for (const answer of answers) {
    if (answer.kind === "txn") bytes += answersOverhead(answer.answers);
    else if (answer.kind === "range") bytes += 2 * ARRAY_HEAP_BYTES * answer.items.length;
    else if (recordOf(answer) !== undefined) bytes += ARRAY_HEAP_BYTES;
  }
  return bytes;
}

/** Returns an equal result that does not retain a larger buffer. */
export function ownedResult(result: Result): Result {
  const owned: Record<string, unknown> = { ...result };
  for (const { name, memory } of HOLDING.get(result.kind) ?? []) owned[name] = memory.owned(owned[name]);
  return owned as Result;
}

/** Whether any step result in a transaction contains a record. */
export function holdsRecords(answers: readonly StepAnswer[]): boolean {
  return answers.some((answer) => {
    if (answer.kind === "txn") return holdsRecords(answer.answers);
    return answer.kind === "range" ? answer.items.length > 0 : recordOf(answer) !== undefined;
  });
}

function answersBytes(answers: readonly StepAnswer[]): number {
  let bytes = RECORD_BYTES * answers.length;
  for (const answer of answers) {
    if (answer.kind === "txn") bytes += answersBytes(answer.answers);
    else if (answer.kind === "range")
      for (const { key, record } of answer.items) bytes += RECORD_BYTES + key.length + record.value.length;
    else bytes += recordOf(answer)?.value.length ?? 0;
  }
  return bytes;
}

function recordOf(answer: Exclude<StepAnswer, { kind: "range" | "txn" }>): KeyRecord | undefined {
  if (answer.kind === "delete-range") return undefined;
  return answer.kind === "get" ? answer.record : answer.previous;
}

function ownedAnswer(answer: StepAnswer): StepAnswer {
  switch (answer.kind) {
    case "put":
    case "delete":
      return { ...answer, previous: ownedRecord(answer.previous) };
    case "delete-range":
      return answer;
    case "get":
      return { ...answer, record: ownedRecord(answer.record) };
    case "range": {
      const items = answer.items.map(({ key, record }) => {
        return { key: ownedBytes(key), record: { ...record, value: ownedBytes(record.value) } };
      });
      return { ...answer, items };
    }
    case "txn":
      return { ...answer, answers: answer.answers.map(ownedAnswer) };
    default:
      return unreachable(answer);
  }
}

function ownedRecord(record: KeyRecord | undefined): KeyRecord | undefined {
  return record && { ...record, value: ownedBytes(record.value) };
}
