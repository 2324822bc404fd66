import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { TxnDo, TxnRequest } from "../../../client/arguments/txn.ts";
import type { Bytes } from "../../../client/options.ts";
import type { TxnAnswer, TxnReply } from "../../../client/replies.ts";
import { present, unreachable } from "../../../core/base/assert.ts";
import { TXN_BYTES_MAX } from "../../../core/base/limits.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { type InputKind, readTextOrInput } from "../../../system/files/text-file.ts";
import { jsonBytes, refuseReplaced, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import type { Json, Result, Text } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { CHANGE_OPTIONS, fencedOptionsOf, readValue, VALUE_OPTIONS } from "../data/data-options.ts";
import { jsonMetadata, jsonRecord } from "../data/record-text.ts";
import { parseTxn } from "../data/txn-text.ts";

/** `kvcli txn 'if ... then ... else ...'` or `-f FILE`: exits with code 1 if the condition is false. */
export const txnCommand: Command = {
  usage: "txn [text]",
  describe: "run an atomic transaction: if, then, else",
  positionals: {
    text: {
      type: "string",
      describe:
        "if COMPARE && ... then OPERATION; ... else OPERATION; ...; compares are rev(K)=N, create(K), version(K), " +
        "value(K) with = != < >, exists(K) and absent(K); operations are put K V, put K V --ttl 30s, " +
        "put K V --lease N, put K V --keep-ttl (V: - reads stdin, @FILE a file, unless quoted), " +
        "incr K N --ttl 1m, get K, del K, del --prefix P, del --range A B and del --all; quote words like \"a b\\x00\" or 'a;b'\n" +
        "A compare may also be lease(K)=N. With --prefix P or --range A B in place of K, it tests every key of the " +
        "range. The operations range A B and range --prefix P read keys, and take --limit N, --keys-only and --count. " +
        "put K --keep-value and put K V --keep-lease fail if K is absent. A nested if is closed by end.",
    },
  },
  options: {
    ...CHANGE_OPTIONS,
    ...VALUE_OPTIONS,
    file: { alias: "f", type: "string", describe: "read the transaction from this file; - reads stdin" },
  },
  examples: [
    [
      "$0 txn 'if rev(a)=5 && absent(b) then put a 1; del c else get a'",
      "exit with code 1 if the else branch ran",
    ],
    ["$0 txn 'then put a 1; put b 2'", "without a condition"],
    ["$0 txn 'if absent(--prefix jobs/) then put idle 1 else range --prefix jobs/ --limit 3'", "ranges"],
    ["$0 txn -f swap.txn", "one operation per line; # begins a comment"],
  ],
  run: txn,
};

async function txn(run: Run): Promise<Result> {
  const request = await requestOf(run, await sourceOf(run));
  const options = fencedOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.txn(request, options));
  return { ...resultOf(request, reply), status: reply.succeeded ? EXIT_CODES.done : EXIT_CODES.negative };
}

/** A placeholder for content not yet read. "0" is valid both as a value and as a number. */
const UNREAD = Buffer.from("0");

/** Parses the transaction and reads its `-` and `@FILE` values. */
async function requestOf(run: Run, text: string): Promise<TxnRequest> {
  const words = new Set<string>();
  const request = parseTxn(text, (word) => {
    words.add(word);
    return UNREAD;
  });
  if (words.size === 0) return request;
  const contents = new Map<string, Uint8Array>();
  for (const word of words) contents.set(word, await readValue(run, word));
  return parseTxn(text, (word) => contents.get(word));
}

/** Large enough for a maximum-size transaction with every byte escaped as `\xHH`. */
const TXN_TEXT: InputKind = {
  name: "the text of a transaction",
  bytesMax: 5 * TXN_BYTES_MAX,
  reason: "refused",
};

async function sourceOf(run: Run): Promise<string> {
  const typed = run.args.optionalText("text");
  const file = run.args.optionalText("file");
  if ((typed === undefined) === (file === undefined))
    throw usageError("specify one transaction: in quotes, or a file with -f; see kvcli txn --help");
  if (typed !== undefined) {
    refuseReplaced(typed, 'write such bytes as "\\xHH"');
    return typed;
  }
  const path = present(file, "either the text or a file is given");
  return readTextOrInput(run.terminal, path, TXN_TEXT);
}

/** An executed operation and its result. */
interface Done {
  readonly step: TxnDo;
  readonly answer: TxnAnswer;
}

type Ran = Pick<TxnReply, "succeeded" | "answers">;

function resultOf(request: TxnRequest, reply: TxnReply): Result {
  const done = doneOf(request, reply);
  return {
    kind: "txn",
    json: {
      succeeded: reply.succeeded,
      revision: reply.revision,
      answers: done.map(jsonDone),
      served_by: reply.servedBy,
    },
    text: [`${branchOf(reply)}  rev=${reply.revision}\n`, done.flatMap(linesOf).map((line) => `${line}\n`)],
    value: reply.answers.map(valuesOf),
  };
}

function doneOf(request: TxnRequest, { succeeded, answers }: Ran): readonly Done[] {
  const steps = (succeeded ? request.do : request.else) ?? [];
  return answers.map((answer, index) => ({
    answer,
    step: present(steps[index], "one answer for each operation"),
  }));
}

function branchOf({ succeeded }: Ran): string {
  return succeeded ? "then" : "else";
}

function nestedIn(step: TxnDo, answer: Ran): readonly Done[] {
  return doneOf("txn" in step ? step.txn : {}, answer);
}

/** The key, or the start of the range. */
function nameOf(step: TxnDo): Bytes {
  if ("put" in step) return step.put;
  if ("modify" in step) return step.modify;
  if ("get" in step) return step.get;
  if ("delete" in step) return step.delete;
  if ("deletePrefix" in step) return step.deletePrefix;
  if ("deleteRange" in step) return step.deleteRange.start ?? "";
  return "range" in step ? (step.range.prefix ?? step.range.start ?? "") : "";
}

function isKeysOnly(step: TxnDo): boolean {
  return "range" in step && step.keysOnly === true;
}

function jsonDone({ step, answer }: Done): Json {
  const key = jsonBytes("key", bytesOf(nameOf(step)));
  switch (answer.kind) {
    case "put":
      return { ...key, op: "put", create_revision: answer.createRevision, version: answer.version };
    case "delete":
      return { ...key, op: "delete", deleted: answer.deleted };
    case "delete-range":
      return { ...key, op: "delete-range", deleted: answer.count };
    case "get":
      return { ...key, op: "get", record: answer.record === undefined ? null : jsonRecord(answer.record) };
    case "range": {
      const shown = isKeysOnly(step) ? jsonMetadata : jsonRecord;
      const items = answer.items.map((item) => ({ ...jsonBytes("key", item.key), ...shown(item.record) }));
      return { ...key, op: "range", items, more: answer.more, count: answer.count ?? null };
    }
    case "txn":
      return { op: "txn", succeeded: answer.succeeded, answers: nestedIn(step, answer).map(jsonDone) };
    default:
      return unreachable(answer);
  }
}

function linesOf({ step, answer }: Done): readonly string[] {
  const name = showKey(bytesOf(nameOf(step)));
  switch (answer.kind) {
    case "put":
      return [`${name}  put  version=${answer.version}`];
    case "delete":
      return [`${name}  ${answer.deleted ? "deleted" : "not found"}`];
    case "delete-range":
      return [`${name}  ${answer.count} deleted`];
    case "get":
      return [`${name}  ${answer.record === undefined ? "not found" : `= ${showKey(answer.record.value)}`}`];
    case "range": {
      const { items, more, count } = answer;
      const remainder = count === undefined ? (more ? ", and there are more" : "") : ` of ${count}`;
      const lines = items.map(({ key, record }) =>
        isKeysOnly(step) ? showKey(key) : `${showKey(key)}  = ${showKey(record.value)}`,
      );
      return [`${name}  ${items.length} read${remainder}`, ...lines.map(indented)];
    }
    case "txn":
      return [branchOf(answer), ...nestedIn(step, answer).flatMap(linesOf).map(indented)];
    default:
      return unreachable(answer);
  }
}

function indented(line: string): string {
  return `  ${line}`;
}

/** A line for each value that was read. */
function valuesOf(answer: TxnAnswer): Text {
  if (answer.kind === "txn") return answer.answers.map(valuesOf);
  if (answer.kind === "range") return answer.items.map(({ record }) => [record.value, "\n"]);
  return answer.kind === "get" ? [answer.record?.value ?? "", "\n"] : "";
}
