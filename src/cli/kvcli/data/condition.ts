import { type TxnTest, testOf } from "../../../client/arguments/txn.ts";
import type { GetReply } from "../../../client/replies.ts";
import { failure, KvdError } from "../../../core/base/errors.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { parseDecimal } from "../../../core/kv/arguments/decimal.ts";
import type { RecordTest, Relation } from "../../../core/kv/arguments/operation-parts.ts";
import { holds } from "../../../core/kv/operations/txn/compare.ts";

export const RELATIONS: readonly Relation[] = ["!=", "=", "<", ">"];
/** What a person would read as a number, such as 1.5, 1e3, 1,000 or 10k. */
const NUMBER = /^[+-]?\.?\d[\d.,_]*(?:e[+-]?\d+|[a-z%]{1,3})?$/i;

/** Converts a value argument to bytes. */
export type ReadWord = (word: string) => Promise<Uint8Array>;

/** `exists`, `absent`, `value=on`, `value>10`, `rev>41`, `version=2`, `create=7`. Rejects with a usage error otherwise. */
export async function parseCondition(text: string, readWord: ReadWord): Promise<RecordTest> {
  return testOf(await namedTest(text, readWord));
}

async function namedTest(text: string, readWord: ReadWord): Promise<TxnTest> {
  if (text === "exists" || text === "absent") return { exists: text === "exists" };
  const [, kind, relation, right = ""] = /^(value|rev|create|version)(!=|=|<|>)(.*)$/s.exec(text) ?? [];
  const is = RELATIONS.find((one) => one === relation);
  if (is !== undefined && kind === "value") return { value: await comparedValue(right, is, readWord), is };
  const number = wholeNumberOf(right);
  if (is === undefined || number === undefined)
    throw usageError(
      `'${text}' is not one of exists, absent, value=TEXT, value>N, rev>N, create=N, version=N`,
    );
  if (kind === "rev") return { revision: number, is };
  return kind === "create" ? { createRevision: number, is } : { version: number, is };
}

async function comparedValue(word: string, is: Relation, readWord: ReadWord): Promise<Uint8Array | bigint> {
  if (word.startsWith("="))
    throw usageError(`${is}= is not one of ${RELATIONS.join(" ")}; pass a value that begins with = as @FILE`);
  if (is === "=" || is === "!=") {
    if (word.startsWith(" "))
      throw usageError(`omit the space after ${is}, or pass a value that begins with one as @FILE`);
    return readWord(word);
  }
  if (word.trim() === "") throw usageError(`value${is} needs a number or text after it`);
  const [, , quoted = ""] = /^(["'])(.*)\1$/.exec(word) ?? [];
  if (NUMBER.test(quoted)) return Buffer.from(quoted);
  const bytes = await readWord(word);
  return numberIn(bytes) ?? bytes;
}

/** The integer that an unquoted word after `<` or `>` stands for, or undefined for text, which compares as bytes. */
export function numberIn(bytes: Uint8Array): bigint | undefined {
  const word = Buffer.from(bytes).toString().trim();
  if (!NUMBER.test(word)) return undefined;
  const integer = parseDecimal(Buffer.from(word));
  if (integer !== undefined) return integer;
  throw usageError(
    `${word} cannot be compared as a number, because it is not a plain 64-bit integer; to compare bytes, quote it within the condition, as in 'value>"${word}"'`,
  );
}

/** Evaluates a condition against the reply of a get, as a transaction would. */
export function isMet(condition: RecordTest, { record }: Pick<GetReply, "record">): boolean {
  const answer = holds(condition, record, () => record);
  if (answer !== undefined) return answer;
  const message = "the value is not a 64-bit integer, so it cannot be compared with a number";
  throw new KvdError(failure("bad_value", "not_applied", message));
}
