import { present, unreachable } from "../../../base/assert.ts";
import { TXN_BYTES_MAX } from "../../../base/limits.ts";
import type { TxnDo, TxnRequest } from "../../../client/arguments/txn.ts";
import type { Bytes } from "../../../client/options.ts";
import type { TxnAnswer, TxnReply } from "../../../client/replies.ts";
import { type InputKind, readTextOrInput } from "../../shared/files/text-file.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { usageError } from "../../shared/program/program-error.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { jsonBytes, refuseReplaced, showKey } from "../../shared/syntax/key-text.ts";
import { CHANGE_OPTIONS, fencedOptionsOf, readValue } from "../data/data-options.ts";
import { jsonRecord } from "../data/record-text.ts";
import { parseTxn } from "../data/txn-text.ts";

/** `kvcli txn 'if ... then ... else ...'` or `-f FILE`: status 1 when the condition did not hold. */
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
        "incr K N --ttl 1m, get K, del K, del --prefix P and del --range A B; quote words like \"a b\\x00\" or 'a;b'",
    },
  },
  options: {
    ...CHANGE_OPTIONS,
    file: { alias: "f", type: "string", describe: "read the transaction from this file; - reads stdin" },
  },
  examples: [
    ["$0 txn 'if rev(a)=5 && absent(b) then put a 1; del c else get a'", "status 1 if the else branch ran"],
    ["$0 txn 'then put a 1; put b 2'", "without a condition"],
    ["$0 txn -f swap.txn", "a line for each operation; # begins a comment"],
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

/** Room for the largest transaction with every byte written as `\xHH`. */
const TXN_TEXT: InputKind = {
  name: "the text of a transaction",
  bytesMax: 5 * TXN_BYTES_MAX,
  exitCode: EXIT_CODES.refused,
};

async function sourceOf(run: Run): Promise<string> {
  const typed = run.args.optionalText("text");
  const file = run.args.optionalText("file");
  if ((typed === undefined) === (file === undefined))
    throw usageError("name one transaction: in quotes, or a file by -f; see kvcli txn --help");
  if (typed !== undefined) {
    refuseReplaced(typed, 'write such bytes as "\\xHH"');
    return typed;
  }
  const path = present(file, "either the text or a file is given");
  return readTextOrInput(run.terminal, path, TXN_TEXT);
}

function resultOf(request: TxnRequest, reply: TxnReply): Result {
  const steps = (reply.succeeded ? request.do : request.else) ?? [];
  const done = reply.answers.map((answer, index) => ({
    answer,
    name: nameOf(present(steps[index], "one answer for each operation")),
  }));
  return {
    kind: "txn",
    json: {
      succeeded: reply.succeeded,
      revision: reply.revision,
      answers: done.map(({ answer, name }) => ({ ...jsonBytes("key", name), ...jsonAnswer(answer) })),
      served_by: reply.servedBy,
    },
    text: [
      `${reply.succeeded ? "then" : "else"}  rev=${reply.revision}\n`,
      done.map(({ answer, name }) => `${showKey(name)}  ${lineOf(answer)}\n`),
    ],
    value: done.map(({ answer }) => (answer.kind === "get" ? [answer.record?.value ?? "", "\n"] : "")),
  };
}

/** The key, or where the range begins. */
function nameOf(step: TxnDo): Uint8Array {
  const name: Bytes =
    "put" in step
      ? step.put
      : "modify" in step
        ? step.modify
        : "get" in step
          ? step.get
          : "delete" in step
            ? step.delete
            : "deletePrefix" in step
              ? step.deletePrefix
              : (step.deleteRange.start ?? "");
  return typeof name === "string" ? Buffer.from(name, "utf8") : name;
}

function jsonAnswer(answer: TxnAnswer): Json {
  switch (answer.kind) {
    case "put":
      return { op: "put", create_revision: answer.createRevision, version: answer.version };
    case "delete":
      return { op: "delete", deleted: answer.deleted };
    case "delete-range":
      return { op: "delete-range", deleted: answer.count };
    case "get":
      return { op: "get", record: answer.record === undefined ? null : jsonRecord(answer.record) };
    default:
      return unreachable(answer);
  }
}

function lineOf(answer: TxnAnswer): string {
  switch (answer.kind) {
    case "put":
      return `put  version=${answer.version}`;
    case "delete":
      return answer.deleted ? "deleted" : "not found";
    case "delete-range":
      return `${answer.count} deleted`;
    case "get":
      return answer.record === undefined ? "not found" : `= ${showKey(answer.record.value)}`;
    default:
      return unreachable(answer);
  }
}
