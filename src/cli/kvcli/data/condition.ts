import type { GetReply } from "../../../client/replies.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import type { Relation } from "../../../core/kv/arguments/operation-parts.ts";
import { related } from "../../../core/kv/operations/txn/compare.ts";

const RELATIONS: readonly Relation[] = ["!=", "=", "<", ">"];

/** A condition of `wait --until` or `assert`. For an absent key all numbers are 0. */
export type Condition =
  | { readonly kind: "exists"; readonly exists: boolean }
  | { readonly kind: "value"; readonly is: Relation; readonly value: Uint8Array }
  | { readonly kind: "rev" | "create" | "version"; readonly is: Relation; readonly number: number };

/** Converts a value argument to bytes. */
export type ReadWord = (word: string) => Promise<Uint8Array>;

/** `exists`, `absent`, `value=on`, `rev>41`, `version=2`, `create=7`. Rejects with a usage error otherwise. */
export async function parseCondition(text: string, readWord: ReadWord): Promise<Condition> {
  if (text === "exists" || text === "absent") return { kind: "exists", exists: text === "exists" };
  const match = /^(value|rev|create|version)(!=|=|<|>)(.*)$/s.exec(text);
  const kind = match?.[1];
  const is = RELATIONS.find((relation) => relation === match?.[2]);
  const right = match?.[3] ?? "";
  if (is !== undefined && kind === "value") return { kind, is, value: await readWord(right) };
  const number = wholeNumberOf(right);
  if (is !== undefined && number !== undefined && (kind === "rev" || kind === "create" || kind === "version"))
    return { kind, is, number };
  throw usageError(`'${text}' is not one of exists, absent, value=TEXT, rev>N, create=N, version=N`);
}

/** Evaluates a condition against the reply of a get. */
export function holds(condition: Condition, { record }: Pick<GetReply, "record">): boolean {
  switch (condition.kind) {
    case "exists":
      return (record !== undefined) === condition.exists;
    case "value":
      if (record === undefined) return condition.is === "!=";
      return related(Buffer.compare(record.value, condition.value), condition.is);
    case "rev":
      return related((record?.modRevision ?? 0) - condition.number, condition.is);
    case "create":
      return related((record?.createRevision ?? 0) - condition.number, condition.is);
    case "version":
      return related((record?.version ?? 0) - condition.number, condition.is);
  }
}
