import { durationMs } from "../../../base/duration.ts";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../../base/limits.ts";
import type { TxnCompare, TxnDo, TxnRequest } from "../../../client/arguments/txn.ts";
import type { LifetimeOptions } from "../../../client/options.ts";
import { parseDecimal } from "../../../kv/arguments/decimal.ts";
import type { Relation } from "../../../kv/arguments/operation-parts.ts";
import { usageError } from "../../shared/program/program-error.ts";
import { textOf } from "../../shared/syntax/word-bytes.ts";
import { ScriptReader } from "./script-reader.ts";

const HOUR_MS = 3_600_000;
const RELATIONS: readonly Relation[] = ["!=", "=", "<", ">"];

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
  return { if: compares, ...branchesOf(reader, contentOf) };
}

/** Checks one line of the text after `then`. Throws like `parseTxn`. */
export function checkTxnLine(line: string): void {
  branchesOf(new ScriptReader(line, usageError), () => undefined);
}

function branchesOf(reader: ScriptReader, contentOf: ContentOf): Pick<TxnRequest, "do" | "else"> {
  const steps = stepsOf(reader, contentOf);
  const otherwise = reader.takeKeyword("else") ? stepsOf(reader, contentOf) : [];
  if (!reader.isAtEnd) throw reader.error("expected the end");
  return { do: steps, else: otherwise };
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
  const key = reader.takeWord(")");
  if (!reader.takeMark(")")) throw reader.error("expected ')'");
  if (target === "exists" || target === "absent") return { key, exists: target === "exists" };
  reader.skipBlanks();
  const is = RELATIONS.find((relation) => reader.takeMark(relation));
  if (is === undefined) throw reader.error(`expected one of ${RELATIONS.join(" ")}`);
  if (reader.isAt(/^=/))
    throw reader.error(`${is}= is not one of ${RELATIONS.join(" ")}; quote a value that starts with =`);
  reader.skipBlanks();
  switch (target) {
    case "value":
      if (reader.isAt(/^[^\s'"]+&&[a-z]+\(/i)) throw reader.error("put spaces around &&, or quote the value");
      return { key, value: valueAt(reader, contentOf, () => reader.takeWord()), is };
    case "version":
      return { key, version: reader.takeNumber(), is };
    case "rev":
      return { key, revision: reader.takeNumber(), is };
    case "create":
      return { key, createRevision: reader.takeNumber(), is };
    default:
      throw reader.error(`'${target}' is not one of rev, create, version, value, exists, absent`);
  }
}

function stepsOf(reader: ScriptReader, contentOf: ContentOf): readonly TxnDo[] {
  const steps: TxnDo[] = [];
  for (;;) {
    reader.skipBlanks(";");
    if (reader.isAtEnd || reader.isAtKeyword("else")) return steps;
    steps.push(stepOf(reader, contentOf));
    if (!isAtStepEnd(reader))
      throw reader.error("expected ';' or the end of the line; quote a value that has spaces");
  }
}

function isAtStepEnd(reader: ScriptReader): boolean {
  return reader.isAtBreak || reader.isAtKeyword("else") || reader.isAt(/^#/);
}

function stepOf(reader: ScriptReader, contentOf: ContentOf): TxnDo {
  const verb = reader.takeName();
  switch (verb) {
    case "put":
    case "set":
      return {
        put: argumentOf(reader, "a key"),
        value: valueAt(reader, contentOf, () => argumentOf(reader, "a value")),
        ...lifetimeOf(reader),
      };
    case "incr":
      return {
        modify: argumentOf(reader, "a key"),
        op: "incr",
        argument: addendOf(reader, contentOf),
        ...newTtlOf(reader),
      };
    case "get":
      return { get: argumentOf(reader, "a key") };
    case "del":
    case "rm":
      if (reader.takeFlag("--prefix")) return { deletePrefix: argumentOf(reader, "a prefix") };
      if (reader.takeFlag("--range")) {
        const start = argumentOf(reader, "the first key");
        return { deleteRange: { start, end: argumentOf(reader, "the end key") } };
      }
      return { delete: argumentOf(reader, "a key") };
    default:
      throw reader.error(`'${verb}' is not one of put, incr, del, get`);
  }
}

/** The increment; 1 by default. */
function addendOf(reader: ScriptReader, contentOf: ContentOf): bigint {
  if (isAtStepEnd(reader) || reader.isAtOption) return 1n;
  const text = textOf(valueAt(reader, contentOf, () => reader.takeWord())) ?? "";
  const number = parseDecimal(Buffer.from(text.trim()));
  if (number === undefined) throw reader.error(`'${text.trim()}' is not a whole number of 64 bits`);
  return number;
}

function valueAt(reader: ScriptReader, contentOf: ContentOf, take: () => Uint8Array): Uint8Array {
  const isBare = reader.isAtSource;
  const word = take();
  return (isBare ? contentOf(textOf(word) ?? "") : undefined) ?? word;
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
  const leaseId = reader.takeNumber();
  if (leaseId === 0) throw reader.error("lease ids start at 1");
  return { leaseId };
}

function newTtlOf(reader: ScriptReader): { readonly ttlMs?: number } {
  if (!reader.takeFlag("--ttl")) return {};
  const text = textOf(reader.takeArgument("a time like 30s"));
  const ttlMs = durationMs(text ?? "") ?? 0;
  if (ttlMs < TTL_MS_MIN || ttlMs > TTL_MS_MAX)
    throw reader.error(`expected a time from ${TTL_MS_MIN}ms to ${TTL_MS_MAX / HOUR_MS}h, as 30s or 1h`);
  return { ttlMs };
}
