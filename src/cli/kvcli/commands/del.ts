import type { Client } from "../../../client/client.ts";
import type { WriteOptions } from "../../../client/options.ts";
import type { DeleteReply } from "../../../client/replies.ts";
import { KvdError } from "../../../core/base/errors.ts";
import {
  afterWrites,
  ProgramError,
  READ_AGAIN,
  reasonOf,
  usageError,
} from "../../../core/base/program-error.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import {
  CONDITION_OPTIONS,
  keyOf,
  notFoundText,
  WRITE_OPTIONS,
  writeOptionsOf,
} from "../data/data-options.ts";
import { jsonPrevious, previousLine } from "../data/record-text.ts";
import { deleteRange, namesRange, RANGE_GUARDS, RANGE_OPTIONS } from "./del-range.ts";

/** `kvcli del KEY...`, where each name is a key, never the end of a range; or `--prefix P`, `--range A B`. */
export const delCommand: Command = {
  usage: "del [keys..]",
  data: ["keys"],
  aliases: ["rm"],
  describe: "delete keys or a range",
  details: "Multiple keys are deleted one at a time. If one fails, the error lists those that were deleted.",
  positionals: {
    keys: {
      type: "string",
      array: true,
      describe: "the keys to delete; two keys are not treated as a range",
    },
  },
  options: { ...KEY_OPTIONS, ...WRITE_OPTIONS, ...CONDITION_OPTIONS, ...RANGE_OPTIONS },
  examples: [
    ["$0 del app/cfg", "exit with code 1 if the key does not exist"],
    ["$0 del a b", "two keys"],
    ["$0 del app/cfg --if-rev 41", "delete only if it is unchanged since revision 41"],
    ["$0 del --prefix app/ --dry-run", "what would be deleted"],
    ["$0 del --prefix app/ --expect-count 12", "all twelve or nothing"],
    ["$0 del --range app/a app/n --yes", "app/a up to, not including, app/n"],
  ],
  run: timeLimited(del),
};

interface Deleted {
  readonly key: Uint8Array;
  readonly reply: DeleteReply;
}

async function del(run: Run): Promise<Result> {
  if (namesRange(run.args)) return deleteRange(run);
  if (run.args.texts("keys").length === 0)
    throw usageError(
      "no key specified; pass keys, or a range with --prefix, --range or --all; see kvcli del --help",
    );
  const idle = RANGE_GUARDS.find((name) => run.args.has(name));
  if (idle !== undefined) throw usageError(`--${idle} requires --prefix or --range`);
  // Parse all keys first, so that a typo in one deletes nothing.
  const keys = run.args.texts("keys").map((name) => keyOf(run.args, name));
  const options = await writeOptionsOf(run);
  if (options.requestId !== undefined && keys.length > 1) {
    throw usageError("--request-id applies to one key; delete the others with separate commands");
  }
  if ((options.ifRevision !== undefined || options.ifValue !== undefined) && keys.length > 1)
    throw usageError("a condition applies to one key; delete the others with separate commands");
  const done: Deleted[] = [];
  await withClient(run, async (client) => {
    for (const key of keys) done.push(await deleteOne({ client, key, options, isAlone: keys.length === 1 }));
  }).catch((error: unknown) => {
    const deleted = done.filter(({ reply }) => reply.deleted).map(({ key }) => key);
    if (deleted.length === 0 || !(error instanceof ProgramError)) throw error;
    const details = { deleted: deleted.length, keys: deleted.map((key) => jsonBytes("key", key)) };
    throw afterWrites(error, `already deleted: ${deleted.map((key) => showKey(key)).join(", ")}`, details);
  });
  return {
    ...resultOf(done, options.previous === true),
    status: done.every(({ reply }) => reply.deleted) ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

interface DeleteOne {
  readonly client: Client;
  readonly key: Uint8Array;
  readonly options: WriteOptions;
  readonly isAlone: boolean;
}

/** With several keys, an error names the failed one, because its request id does not cover the others. */
async function deleteOne({ client, key, options, isAlone }: DeleteOne): Promise<Deleted> {
  try {
    return { key, reply: await client.delete(key, options) };
  } catch (error) {
    if (isAlone || !(error instanceof KvdError)) throw error;
    const { failure, requestId } = error;
    const outcome = failure.outcome === "unknown" ? "outcome unknown: " : "";
    throw new ProgramError(`${showKey(key)}: ${outcome}${failure.message}${adviceFor(error)}`, {
      reason: reasonOf(failure),
      code: failure.code,
      details: {
        ...jsonBytes("key", key),
        outcome: failure.outcome,
        retryable: failure.retryable,
        ...(requestId === undefined ? {} : { request_id: requestId }),
      },
      cause: error,
    });
  }
}

function adviceFor({ failure, requestId }: KvdError): string {
  if (failure.retryable && requestId !== undefined)
    return `; retry this key safely with --request-id ${requestId}`;
  return failure.outcome === "unknown" ? `; ${READ_AGAIN}` : "";
}

function resultOf(done: readonly Deleted[], withPrevious: boolean): Result {
  const count = done.filter(({ reply }) => reply.deleted).length;
  return {
    kind: "del",
    json: {
      deleted: count,
      keys: done.map(({ key, reply }) => ({
        ...jsonBytes("key", key),
        deleted: reply.deleted,
        revision: reply.revision,
        ...(withPrevious && jsonPrevious(reply)),
      })),
    },
    text: done.map(({ key, reply }) => [
      reply.deleted
        ? `${showKey(key)}  deleted  rev=${reply.revision}\n`
        : { note: `kvcli: ${notFoundText(key)}\n` },
      previousLine(reply),
    ]),
    value: `${count}\n`,
  };
}
