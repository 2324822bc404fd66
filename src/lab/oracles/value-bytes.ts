import type { StepAnswer } from "../../core/kv/arguments/operation-parts.ts";
import type { Result } from "../../core/kv/command.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";

/** The per-record overhead in a transaction result, in bytes. */
const RECORD_BYTES = 48;

/** The total size of the values in a result, in bytes. */
export function valueBytesOf(result: Result): number {
  switch (result.kind) {
    case "put":
    case "delete":
      return bytesOf(result.previous);
    case "modify":
      return (result.value?.length ?? 0) + bytesOf(result.previous);
    case "txn":
      return bytesOfAnswer(result) - RECORD_BYTES;
    default:
      return 0;
  }
}

function bytesOfAnswer(answer: StepAnswer): number {
  if (answer.kind === "txn")
    return answer.answers.reduce((sum, inner) => sum + bytesOfAnswer(inner), RECORD_BYTES);
  if (answer.kind === "range")
    return answer.items.reduce(
      (sum, { key, record }) => sum + RECORD_BYTES + key.length + bytesOf(record),
      RECORD_BYTES,
    );
  if (answer.kind === "delete-range") return RECORD_BYTES;
  return RECORD_BYTES + bytesOf(answer.kind === "get" ? answer.record : answer.previous);
}

function bytesOf(record: KeyRecord | undefined): number {
  return record?.value.length ?? 0;
}
