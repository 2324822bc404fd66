import type { TxnCompare, TxnDo, TxnRequest, TxnTest } from "../../../client/arguments/txn.ts";
import type { IntervalOptions, LifetimeOptions } from "../../../client/options.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { TTL_MS_MAX, TTL_MS_MIN, TXN_DEPTH_MAX } from "../../../core/base/limits.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { durationMs } from "../../../core/base/text/duration.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { parseDecimal } from "../../../core/kv/arguments/decimal.ts";
import type { Relation } from "../../../core/kv/arguments/operation-parts.ts";
import { numberIn, RELATIONS } from "./condition.ts";
import { emptyBoundMistake } from "./data-options.ts";
import { ScriptReader } from "./script-reader.ts";

const HOUR_MS = 3_600_000;

/** Resolves an unquoted `-` or `@FILE` value. Undefined keeps the word itself. */
export type ContentOf = (word: string) => Uint8Array | undefined;

/**
 * Parses `if rev(a)=5 && absent(b) then put a 1; del c else get a`. Newlines separate operations like
 * semicolons, and # begins a comment between operations. Throws a usage error with the position.
 */
export function parseTxn(text: string, contentOf: ContentOf = () => undefined): TxnRequest {
  const reader = new ScriptReader(text, (message) => usageError(message));
  reader.skipBlanks();
  const compares = reader.takeKeyword("if") ? comparesOf(reader, contentOf) : [];
  reader.skipBlanks();
  if (!reader.takeKeyword("then")) throw reader.error("expected 'if' or 'then'");
  return { if: compares, ...lastBranchesOf(reader, contentOf) };
}

/** Checks one line of the text after `then`. Throws like `parseTxn`. */
export function checkTxnLine(line: string): void {
  lastBranchesOf(new ScriptReader(line, usageError), () => undefined);
}

type Branches = Pick<TxnRequest, "do" | "else">;

function lastBranchesOf(reader: ScriptReader, contentOf: ContentOf): Branches {
  const branches = branchesOf(reader, contentOf, 0);
  if (reader.isAtKeyword("end")) throw reader.error("'end' is valid only after a nested 'if'");
  if (!reader.isAtEnd) throw reader.error("expected the end");
  return branches;
}

function branchesOf(reader: ScriptReader, contentOf: ContentOf, depth: number): Branches {
  const steps = stepsOf(reader, contentOf, depth);
  return { do: steps, else: reader.takeKeyword("else") ? stepsOf(reader, contentOf, depth) : [] };
}

/** Parses the body of a nested `if`, including its `end`. */
function nestedOf(reader: ScriptReader, contentOf: ContentOf, depth: number): TxnRequest {
  if (depth > TXN_DEPTH_MAX) throw reader.error(`the limit is ${TXN_DEPTH_MAX} nested levels of 'if'`);
  const compares = comparesOf(reader, contentOf);
  if (!reader.takeKeyword("then")) throw reader.error("expected 'then'");
  const branches = branchesOf(reader, contentOf, depth);
  if (!reader.takeKeyword("end")) throw reader.error("expected 'end', which closes a nested 'if'");
  return { if: compares, ...branches };
}

function comparesOf(reader: ScriptReader, contentOf: ContentOf): readonly TxnCompare[] {
  const compares: TxnCompare[] = [];
  do {
    reader.skipBlanks();
    compares.push(compareOf(reader, contentOf));
    reader.skipBlanks();
  } while (reader.takeMark("&&"));
  return compares;
}

function compareOf(reader: ScriptReader, contentOf: ContentOf): TxnCompare {
  const target = reader.takeName();
  if (!reader.takeMark("("))
    throw reader.error("expected a condition like rev(KEY)=5, absent(KEY) or value(KEY)=x");
  const subject = subjectOf(reader);
  if (!reader.takeMark(")")) throw reader.error("expected ')'");
  return { ...subject, ...testOf(reader, contentOf, target) };
}

function subjectOf(reader: ScriptReader): { readonly key: Uint8Array } | { readonly range: IntervalOptions } {
  const word = (): Uint8Array => {
    reader.skipSpaces();
    return reader.takeWord(")");
  };
  if (reader.takeKeyword("--prefix")) return { range: { prefix: prefixAt(reader, word) } };
  if (reader.takeKeyword("--range")) return { range: { start: word(), end: word() } };
  return { key: reader.takeWord(")") };
}

function testOf(reader: ScriptReader, contentOf: ContentOf, target: string): TxnTest {
  if (target === "exists" || target === "absent") return { exists: target === "exists" };
  reader.skipBlanks();
  const is = RELATIONS.find((relation) => reader.takeMark(relation));
  if (is === undefined) throw reader.error(`expected one of ${RELATIONS.join(" ")}`);
  if (reader.isAt(/^=/))
    throw reader.error(`${is}= is not one of ${RELATIONS.join(" ")}; quote a value that starts with =`);
  reader.skipBlanks();
  switch (target) {
    case "value":
      if (reader.isAt(/^[^\s'"]+&&[a-z]+\(/i)) throw reader.error("put spaces around &&, or quote the value");
      return { value: comparedValue(reader, contentOf, is), is };
    case "version":
      return { version: reader.takeNumber(), is };
    case "rev":
      return { revision: reader.takeNumber(), is };
    case "create":
      return { createRevision: reader.takeNumber(), is };
    case "lease":
      return { ...reader.takeLeaseIds(), is };
    default:
      throw reader.error(`'${target}' is not one of rev, create, version, value, lease, exists, absent`);
  }
}

function comparedValue(reader: ScriptReader, contentOf: ContentOf, is: Relation): Uint8Array | bigint {
  const mayBeNumber = (is === "<" || is === ">") && !reader.isAt(/^["']/);
  const word = valueAt(reader, contentOf, () => reader.takeWord());
  return (mayBeNumber ? numberIn(word) : undefined) ?? word;
}

function stepsOf(reader: ScriptReader, contentOf: ContentOf, depth: number): readonly TxnDo[] {
  const steps: TxnDo[] = [];
  for (;;) {
    reader.skipBlanks(";");
    if (reader.isAtEnd || isAtListEnd(reader)) return steps;
    steps.push(
      reader.takeKeyword("if") ? { txn: nestedOf(reader, contentOf, depth + 1) } : stepOf(reader, contentOf),
    );
    if (!isAtStepEnd(reader))
      throw reader.error("expected ';' or the end of the line; quote a value that has spaces");
  }
}

function isAtStepEnd(reader: ScriptReader): boolean {
  return reader.isAtBreak || isAtListEnd(reader) || reader.isAt(/^#/);
}

function isAtListEnd(reader: ScriptReader): boolean {
  return reader.isAtKeyword("else") || reader.isAtKeyword("end");
}

function stepOf(reader: ScriptReader, contentOf: ContentOf): TxnDo {
  const verb = reader.takeName();
  switch (verb) {
    case "put":
    case "set":
      return putOf(reader, contentOf);
    case "incr":
      return {
        modify: argumentOf(reader, "a key"),
        op: "incr",
        argument: addendOf(reader, contentOf),
        ...newTtlOf(reader),
      };
    case "get":
      return { get: argumentOf(reader, "a key") };
    case "range":
      return rangeOf(reader);
    case "del":
    case "rm":
      return deleteOf(reader);
    default:
      throw reader.error(`'${verb}' is not one of put, incr, del, get, range, if`);
  }
}

function deleteOf(reader: ScriptReader): TxnDo {
  const check = (...bounds: readonly Uint8Array[]): void => {
    const mistake = emptyBoundMistake(bounds, reader.takeFlag("--all"));
    if (mistake !== undefined) throw reader.error(mistake);
  };
  if (reader.takeFlag("--all")) return { deletePrefix: EMPTY_BYTES };
  if (reader.takeFlag("--prefix")) {
    const prefix = prefixAt(reader, () => argumentOf(reader, "a prefix"));
    check(prefix);
    return { deletePrefix: prefix };
  }
  if (!reader.takeFlag("--range")) return { delete: argumentOf(reader, "a key") };
  const [start, end] = [argumentOf(reader, "the first key"), argumentOf(reader, "the end key")];
  check(start, end);
  return { deleteRange: { start, end } };
}

function putOf(reader: ScriptReader, contentOf: ContentOf): TxnDo {
  const put = argumentOf(reader, "a key");
  const content = reader.takeFlag("--keep-value")
    ? ({ keepValue: true } as const)
    : { value: valueAt(reader, contentOf, () => argumentOf(reader, "a value")) };
  return { put, ...content, ...(reader.takeFlag("--keep-lease") ? { keepLease: true } : lifetimeOf(reader)) };
}

/** A trailing `*` was meant as a pattern. A transaction cannot ask first whether a key has it. */
function prefixAt(reader: ScriptReader, take: () => Uint8Array): Uint8Array {
  if (reader.isAt(/^\s*(?:"[^"]*\*"|'[^']*\*'|[^\s;)"']*\*(?:[\s;)]|$))/))
    throw reader.error(
      'omit the trailing * from the prefix; for a literal *, write "\\x2a" in double quotes',
    );
  return take();
}

function rangeOf(reader: ScriptReader): TxnDo {
  const range = reader.takeFlag("--prefix")
    ? { prefix: prefixAt(reader, () => argumentOf(reader, "a prefix")) }
    : { start: argumentOf(reader, "the first key"), end: argumentOf(reader, "the end key") };
  const how: { limit?: number; keysOnly?: true; count?: true } = {};
  for (;;) {
    if (reader.takeFlag("--keys-only")) how.keysOnly = true;
    else if (reader.takeFlag("--count")) how.count = true;
    else if (reader.takeFlag("--limit")) {
      reader.skipSpaces();
      how.limit = reader.takeNumber();
    } else return { range, ...how };
  }
}

/** The increment; 1 by default. */
function addendOf(reader: ScriptReader, contentOf: ContentOf): bigint {
  if (isAtStepEnd(reader) || reader.isAtOption) return 1n;
  const text = utf8Text(valueAt(reader, contentOf, () => reader.takeWord())) ?? "";
  const number = parseDecimal(Buffer.from(text.trim()));
  if (number === undefined) throw reader.error(`'${text.trim()}' is not a 64-bit integer`);
  return number;
}

function valueAt(reader: ScriptReader, contentOf: ContentOf, take: () => Uint8Array): Uint8Array {
  const isBare = reader.isAtSource;
  const word = take();
  return (isBare ? contentOf(utf8Text(word) ?? "") : undefined) ?? word;
}

/** The next word. Refuses an unquoted option, which would otherwise be stored in place of a missing argument. */
function argumentOf(reader: ScriptReader, what: string): Uint8Array {
  if (!reader.isAtOption) return reader.takeArgument(what);
  throw reader.error(`expected ${what}, not an option; to use it literally, quote it: '--like this'`);
}

function lifetimeOf(reader: ScriptReader): LifetimeOptions {
  const isKept = reader.takeFlag("--keep-ttl");
  const ttl = newTtlOf(reader);
  if (isKept || reader.takeFlag("--keep-ttl")) return { ...ttl, keepTtl: true };
  if (ttl.ttlMs !== undefined || !reader.takeFlag("--lease")) return ttl;
  reader.skipSpaces();
  const { leaseId } = reader.takeLeaseIds();
  if (leaseId === 0) throw reader.error("lease ids start at 1");
  return { leaseId };
}

function newTtlOf(reader: ScriptReader): { readonly ttlMs?: number } {
  if (!reader.takeFlag("--ttl")) return {};
  const text = utf8Text(reader.takeArgument("a time like 30s"));
  const ttlMs = durationMs(text ?? "") ?? 0;
  if (ttlMs < TTL_MS_MIN || ttlMs > TTL_MS_MAX)
    throw reader.error(
      `expected a duration from ${TTL_MS_MIN}ms to ${TTL_MS_MAX / HOUR_MS}h, such as 30s or 1h`,
    );
  return { ttlMs };
}
