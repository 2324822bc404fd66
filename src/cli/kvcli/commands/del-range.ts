import type { Options } from "yargs";
import type { Client } from "../../../client/client.ts";
import type { DeleteRangeOptions, IntervalOptions, Revisions } from "../../../client/options.ts";
import type { DeleteRangeReply } from "../../../client/replies.ts";
import { failure, KvdError } from "../../../core/base/errors.ts";
import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { NEW_KEY } from "../../../core/kv/operations/clear-range.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { print } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { demandYes } from "../../shared/terminal/confirmation.ts";
import { emptyBoundMistake, fencedOptionsOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { restoreCommandLine } from "../past/restore-command.ts";

const LIMIT_MAX = 1_000_000_000;
/** A group serves nothing else while it checks the keys of a guarded delete. */
const GUARDED_KEYS_MAX = 100_000;
/** Options that apply only to a range. */
export const RANGE_GUARDS = ["dry-run", "yes", "expect-count", "limit"] as const;

/** The options that `intervalOf` reads. */
export function intervalOptions(action: "delete" | "restore"): Readonly<Record<string, Options>> {
  return {
    prefix: { type: "string", describe: `${action} all keys with this prefix` },
    range: { type: "string", nargs: 2, describe: `${action} keys from A (inclusive) to B (exclusive)` },
    all: { type: "boolean", describe: `${action} every key; with --range, allow '' as its start` },
  };
}

export const RANGE_OPTIONS: Readonly<Record<string, Options>> = {
  ...intervalOptions("delete"),
  "dry-run": { type: "boolean", describe: "only show what would be deleted" },
  yes: { type: "boolean", alias: "y", describe: "delete the range without confirmation" },
  "expect-count": {
    type: "string",
    describe: "delete the range only if it holds exactly this many keys, at most 10,000",
  },
  limit: { type: "string", describe: "delete at most this many keys from the start of the range" },
};

/** A summary of the keys in a range. */
interface RangeSummary {
  readonly count: number;
  readonly first: Uint8Array | undefined;
  readonly last: Uint8Array | undefined;
  /** The first key beyond the limit. */
  readonly nextKey?: Uint8Array;
}

export function namesRange(args: Arguments): boolean {
  return args.has("prefix") || args.has("range") || args.has("all");
}

/** Deletes a range. On a terminal it asks for confirmation first. */
export async function deleteRange(run: Run): Promise<Result> {
  const { args } = run;
  const options = rangeOptionsOf(args);
  if (args.flag("dry-run"))
    return withPrefixClient(run, async (client) => dryRun(await held(client, options)));
  const isGuarded = args.flag("yes") || options.expectedCount !== undefined;
  if (!isGuarded && options.requestId !== undefined)
    throw usageError(
      "--request-id needs --yes or --expect-count N, because a preview would change the request",
    );
  if (!isGuarded && !run.terminal.isInteractive) {
    throw usageError(
      "deleting a range needs --yes or --expect-count N in non-interactive mode; --dry-run shows what would be deleted",
    );
  }
  return withPrefixClient(run, async (client) => {
    const { count, revision, more, before } = await (isGuarded
      ? client.deleteRange(options)
      : deleteConfirmed(run, client, options));
    if (count > 0) await tellUndo(run, client, before);
    return {
      kind: "del-range",
      json: { deleted: count, more, revision },
      text: `${countOf(count)} deleted  rev=${revision}${more ? "  more=true" : ""}\n`,
      value: `${count}\n`,
      status: count > 0 ? EXIT_CODES.done : EXIT_CODES.negative,
    };
  });
}

/** Prints the undo command to stderr, because scripts read stdout. */
async function tellUndo(run: Run, client: Client, before: Revisions): Promise<void> {
  const keys = intervalOf(run.args);
  // The delete has already succeeded, even if this query for the groups it did not reach fails.
  const others = typeof before === "number" ? {} : await client.revisions(keys).catch(() => ({}));
  const revisions =
    typeof before === "number" || typeof others === "number" ? before : { ...others, ...before };
  print(run, { note: `kvcli: to undo this: ${restoreCommandLine(run, keys, revisions, "--if-absent")}\n` });
}

function rangeOptionsOf(args: Arguments): DeleteRangeOptions {
  if (args.texts("keys").length > 0) throw usageError("delete keys and a range with separate commands");
  for (const name of ["prev", "if-rev", "if-value"])
    if (args.has(name)) throw usageError(`--${name} applies to keys, not to a range`);
  const expectedCount = args.integer("expect-count", 0, SLOT_KEYS_MAX);
  const limit = args.integer("limit", 1, LIMIT_MAX);
  if (expectedCount !== undefined && limit !== undefined)
    throw usageError("--expect-count and --limit are mutually exclusive");
  return {
    ...fencedOptionsOf(args),
    ...intervalOf(args),
    ...(expectedCount === undefined ? {} : { expectedCount }),
    ...(limit === undefined ? {} : { limit }),
  };
}

export function intervalOf(args: Arguments): IntervalOptions {
  const prefix = args.optionalText("prefix");
  const [start, end, ...others] = args.texts("range");
  if (prefix !== undefined && start !== undefined)
    throw usageError("--prefix and --range are mutually exclusive");
  if (args.has("range") && (start === undefined || end === undefined || others.length > 0))
    throw usageError("--range takes two keys: the start and the exclusive end");
  const interval =
    start === undefined || end === undefined
      ? { prefix: keyBoundOf(args, prefix ?? "") }
      : { start: keyBoundOf(args, start), end: keyBoundOf(args, end) };
  const mistake = emptyBoundMistake(Object.values(interval), args.flag("all"));
  if (mistake !== undefined) throw usageError(mistake);
  return interval;
}

async function held(client: Client, options: DeleteRangeOptions): Promise<RangeSummary> {
  const {
    expectedCount: _,
    limit = Number.POSITIVE_INFINITY,
    requestId: __,
    fence: ___,
    ...interval
  } = options;
  let count = 0;
  let first: Uint8Array | undefined;
  let last: Uint8Array | undefined;
  for await (const { key } of client.scan({ ...interval, keysOnly: true })) {
    if (count >= limit) return { count, first, last, nextKey: key };
    first ??= key;
    last = key;
    count++;
  }
  return { count, first, last };
}

/** Prompts for confirmation, and deletes no key that the preview lacked. */
async function deleteConfirmed(
  run: Run,
  client: Client,
  { prefix, start = "", end, limit, ...options }: DeleteRangeOptions,
): Promise<DeleteRangeReply> {
  const whole = prefix === undefined ? { start, ...(end && { end }) } : { prefix };
  const seen = await client.revisions(whole);
  const found = await held(client, { ...whole, ...(limit && { limit }) });
  await demandYes(run.terminal, `delete ${describe(found)}?`, "nothing was deleted");
  const shown = found.nextKey === undefined ? whole : { start: prefix ?? start, end: found.nextKey };
  const counted = found.count <= SLOT_KEYS_MAX && { expectedCount: found.count };
  const isGuarded = found.count <= GUARDED_KEYS_MAX;
  if (!isGuarded)
    for await (const { before } of await client.diff({ ...shown, from: seen }))
      if (before === undefined) throw new KvdError(failure("condition_failed", "not_applied", NEW_KEY));
  try {
    const reply = await client.deleteRange({ ...options, ...shown, ...(isGuarded && { seen }), ...counted });
    return { ...reply, more: found.nextKey !== undefined };
  } catch (error) {
    if (!(error instanceof KvdError) || error.requestId === undefined || error.failure.outcome !== "unknown")
      throw error;
    // The request id would not help, because another preview gives another request.
    const { code, outcome } = error.failure;
    const message = `outcome unknown: ${error.message}; repeat the command to see what is left`;
    throw new ProgramError(message, { reason: "unknown", code, details: { outcome }, cause: error });
  }
}

function dryRun(found: RangeSummary): Result {
  return {
    kind: "del-range",
    json: {
      dry_run: true,
      count: found.count,
      ...(found.first === undefined ? {} : jsonBytes("first", found.first)),
      ...(found.last === undefined ? {} : jsonBytes("last", found.last)),
    },
    text: `would delete ${describe(found)}\n`,
    value: `${found.count}\n`,
  };
}

function describe({ count, first, last }: RangeSummary): string {
  if (first === undefined || last === undefined) return countOf(count);
  return `${countOf(count)} (${count === 1 ? showKey(first) : `${showKey(first)} .. ${showKey(last)}`})`;
}

function countOf(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}
