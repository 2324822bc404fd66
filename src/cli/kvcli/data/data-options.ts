import type { Options } from "yargs";
import type {
  ChangeOptions,
  FencedOptions,
  IntervalOptions,
  LifetimeOptions,
  ReadLevel,
  ReadOptions,
  WriteOptions,
} from "../../../client/options.ts";
import type { FreshAnswer } from "../../../client/replies.ts";
import { EMPTY_BYTES, keyAfter, prefixEnd } from "../../../core/base/bytes.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { TTL_MS_MAX, TTL_MS_MIN, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import { parseRequestId } from "../../../core/calls/request-id.ts";
import { invalidKeyReason } from "../../../core/kv/arguments/invalid-reasons.ts";
import { type LeaseIds, parseLeaseId } from "../../../core/kv/lease-id.ts";
import { type InputKind, readBytes, readInput } from "../../../system/files/text-file.ts";
import { isRegularFile } from "../../../system/io/private-file.ts";
import { parseDuration } from "../../../system/text/duration.ts";
import { refuseReplaced, showKey } from "../../../system/text/key-text.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import type { Json } from "../../shared/program/result.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { AT_OPTION } from "../../shared/syntax/time-option.ts";

const LIMIT_MAX = 1_000_000_000;

/** From strongest to weakest. */
const READ_LEVELS: readonly ReadLevel[] = ["linearizable", "sequential", "stale"];

export const READ_OPTIONS: Readonly<Record<string, Options>> = {
  consistency: {
    type: "string",
    choices: READ_LEVELS,
    describe: "sequential and stale may lag behind, and need no leader; or KVD_CONSISTENCY [linearizable]",
  },
  "max-staleness": {
    type: "string",
    describe: "with stale: the maximum age of the data, such as 2s",
  },
  "min-revision": { type: "string", describe: "wait until the node has reached this revision" },
};

/** For reads that support past revisions. */
export const REVISION_OPTION: Readonly<Record<string, Options>> = {
  rev: { type: "string", describe: "read at this revision, if it is still retained" },
  ...AT_OPTION,
};

export const LIMIT_OPTION: Readonly<Record<string, Options>> = {
  limit: { type: "string", describe: "the maximum number of keys to return" },
};

/** For commands that scan a prefix. */
export const PAGE_OPTIONS: Readonly<Record<string, Options>> = {
  ...LIMIT_OPTION,
  after: { type: "string", describe: "start after this key, which need not exist" },
};

export const REPEAT_OPTIONS: Readonly<Record<string, Options>> = {
  "request-id": {
    type: "string",
    describe: "CLIENT:SEQUENCE:DEADLINE of an earlier attempt whose outcome is unknown",
  },
};

export const FENCE_OPTION: Readonly<Record<string, Options>> = {
  fence: {
    type: "string",
    describe: "write only while the lock KEY:TOKEN is held; otherwise exit code 1",
  },
};

/** For commands that change keys. */
export const CHANGE_OPTIONS: Readonly<Record<string, Options>> = { ...REPEAT_OPTIONS, ...FENCE_OPTION };

export const CONDITION_OPTIONS: Readonly<Record<string, Options>> = {
  "if-rev": {
    type: "string",
    describe: "require that the key was last modified at this revision; 0 means absent",
  },
  "if-value": { type: "string", describe: "require this exact current value; @FILE reads a file" },
};

export const LIFETIME_OPTIONS: Readonly<Record<string, Options>> = {
  ttl: { type: "string", describe: "delete the key after this time: 30s, 500ms, 1h" },
  lease: { type: "string", describe: "delete the key when this lease ends" },
  "keep-ttl": {
    type: "boolean",
    describe: "keep an existing key's TTL or lease; --ttl then applies only to a new key",
  },
};

/** For read-modify-write commands. */
export const NEW_TTL_OPTION: Readonly<Record<string, Options>> = {
  ttl: {
    type: "string",
    describe: "the TTL for a new key: 30s, 1h; an existing key keeps its TTL",
  },
};

/** For commands that call `readValue`. */
export const VALUE_OPTIONS: Readonly<Record<string, Options>> = {
  literal: { type: "boolean", describe: "take values as they are typed, including - and @TEXT" },
  "allow-empty": { type: "boolean", describe: "accept an empty value from stdin or a pipe" },
};

export const WRITE_OPTIONS: Readonly<Record<string, Options>> = {
  ...VALUE_OPTIONS,
  ...CHANGE_OPTIONS,
  prev: { type: "boolean", describe: "also show the previous record" },
};

/** Parses a key. Throws for an invalid one before anything is sent. */
export function keyOf(args: Arguments, text: string): Uint8Array {
  const key = keyBoundOf(args, text);
  const invalid = invalidKeyReason(key);
  if (invalid !== undefined) throw new KvdError(invalid);
  return key;
}

/**
 * Checks a prefix or the two bounds of a range that will be changed. An unset shell variable leaves an empty one, so that
 * needs `--all`. Any other refuses `--all`, or scripts would pass it along with their variables.
 */
export function emptyBoundMistake(bounds: readonly Uint8Array[], isAll: boolean): string | undefined {
  const [first, end] = bounds;
  if (end?.length === 0)
    return "the end of the range is empty: specify it, or select every key with only --all";
  if ((first?.length === 0) === isAll) return undefined;
  if (isAll) return "--all means every key: omit it to select a prefix or a range";
  return end === undefined
    ? "the prefix is empty, which matches every key: if you intend that, use --all"
    : "the start of the range is empty, so it begins at the first key: if you intend that, add --all";
}

/** The message for an absent key. Listings escape some keys, and xargs then strips the backslashes. */
export function notFoundText(key: Uint8Array): string {
  const shown = showKey(key);
  const mayBeEscaped = /\\\\|(?:x[89a-f][\da-f]){2}/.test(shown);
  return `${shown}: not found${mayBeEscaped ? "; for a key that kvcli ls printed, use -k escaped, and xargs -d '\\n'" : ""}`;
}

/** The read consistency selected by the options and the environment. */
export function readOptionsOf(run: Run): Omit<ReadOptions, "timeoutMs" | "signal"> {
  const consistency = levelOf(run);
  const staleness = run.args.optionalText("max-staleness");
  if (staleness !== undefined && consistency !== "stale")
    throw usageError(`--max-staleness requires --consistency stale, not ${consistency}`);
  const minRevision = run.args.integer("min-revision", 0, Number.MAX_SAFE_INTEGER);
  return {
    consistency,
    ...(staleness === undefined ? {} : { maxStalenessMs: parseDuration(staleness, "--max-staleness") }),
    ...(minRevision === undefined ? {} : { minRevision }),
  };
}

function levelOf(run: Run): ReadLevel {
  const text =
    run.args.optionalText("consistency") ?? (run.terminal.environment["KVD_CONSISTENCY"] || "linearizable");
  const level = choiceOf(text, READ_LEVELS);
  if (level !== undefined) return level;
  throw usageError(`KVD_CONSISTENCY: '${text}' is not one of ${READ_LEVELS.join(", ")}`);
}

/** The weakest consistency among the responses, and the greatest staleness if all of them report one. */
export function jsonFreshness(...answers: readonly FreshAnswer[]): Json {
  const levels = answers.map(({ level }) => READ_LEVELS.indexOf(level));
  const ages = answers.map(({ stalenessMs }) => stalenessMs);
  const known = ages.filter((ageMs) => ageMs !== undefined);
  return {
    consistency: READ_LEVELS[Math.max(...levels)],
    ...(known.length === 0 || known.length < ages.length ? {} : { staleness_ms: Math.max(...known) }),
  };
}

export function changeOptionsOf(args: Arguments): ChangeOptions {
  const text = args.optionalText("request-id");
  if (text === undefined) return {};
  const requestId = parseRequestId(text);
  if (requestId === undefined)
    throw usageError(`--request-id: '${text}' is not CLIENT:SEQUENCE:DEADLINE; CLIENT is 32 hex digits`);
  return { requestId };
}

/** Like `changeOptionsOf`, plus the lock given by `--fence`. */
export function fencedOptionsOf(args: Arguments): FencedOptions {
  const text = args.optionalText("fence");
  if (text === undefined) return changeOptionsOf(args);
  const colon = text.lastIndexOf(":");
  const token = text.slice(colon + 1);
  if (colon < 1 || !/^[1-9]\d{0,14}$/.test(token)) throw usageError(`--fence: '${text}' is not KEY:TOKEN`);
  const fence = { key: keyOf(args, text.slice(0, colon)), token: Number(token) };
  return { ...changeOptionsOf(args), fence };
}

/** Parses a lease ID in kvcli or etcdctl format. */
export function leaseIdsIn(text: string): LeaseIds {
  const ids = parseLeaseId(text);
  if (ids !== undefined && ids.leaseId !== 0) return ids;
  throw usageError(
    `'${text}' is not a lease id: ids are positive integers, or hexadecimal as etcdctl prints them; see kvcli lease ls`,
  );
}

/** Parses `--ttl`, `--lease` and `--keep-ttl`. */
export function lifetimeOptionsOf(args: Arguments): LifetimeOptions {
  const ttl = args.optionalText("ttl");
  const leaseId = args.has("lease") ? leaseIdsIn(args.text("lease")).leaseId : undefined;
  if (ttl !== undefined && leaseId !== undefined)
    throw usageError("--ttl and --lease are mutually exclusive");
  const keepTtl = args.flag("keep-ttl");
  if (keepTtl && leaseId !== undefined) throw usageError("--keep-ttl and --lease are mutually exclusive");
  if (ttl !== undefined || keepTtl) return { ...newTtlOf(args), ...(keepTtl ? { keepTtl } : {}) };
  return leaseId === undefined ? {} : { leaseId };
}

/** Parses `--ttl`, if it is given. */
export function newTtlOf(args: Arguments): { readonly ttlMs?: number } {
  const ttl = args.optionalText("ttl");
  return ttl === undefined ? {} : { ttlMs: ttlOf(ttl, "--ttl") };
}

/** Returns integer milliseconds. `where` names the option in error messages. */
export function ttlOf(text: string, where: string): number {
  return parseDuration(text, where, { msMin: TTL_MS_MIN, msMax: TTL_MS_MAX });
}

export async function writeOptionsOf(run: Run): Promise<WriteOptions> {
  const { args } = run;
  const ifRevision = args.integer("if-rev", 0, Number.MAX_SAFE_INTEGER);
  const ifValue = args.optionalText("if-value");
  const named = ["if-absent", "if-rev", "if-value"].filter((name) => args.has(name));
  if (named.length > 1)
    throw usageError(`--${named.join(" and --")} are mutually exclusive; specify only one`);
  return {
    ...fencedOptionsOf(args),
    previous: args.flag("prev"),
    ...(args.flag("if-absent") ? { ifAbsent: true } : {}),
    ...(ifRevision === undefined ? {} : { ifRevision }),
    ...(ifValue === undefined ? {} : { ifValue: await readValue(run, ifValue) }),
  };
}

/** Infinity when `--limit` is not given. */
export function limitOf(args: Arguments): number {
  return args.integer("limit", 1, LIMIT_MAX) ?? Number.POSITIVE_INFINITY;
}

/** The key range selected by `[prefix]`, `--after` and `--limit`. `own` is the default for an empty prefix. */
export function pageOf(
  args: Arguments,
  own: Uint8Array = EMPTY_BYTES,
): IntervalOptions & { readonly limit: number } {
  const text = args.optionalText("prefix");
  const first = text ? keyBoundOf(args, text) : own;
  const after = args.optionalText("after");
  const limit = limitOf(args);
  if (after === undefined) return { prefix: first, limit };
  const from = keyAfter(keyBoundOf(args, after));
  const end = prefixEnd(first);
  return {
    start: Buffer.compare(from, first) > 0 ? from : first,
    ...(end === undefined ? {} : { end }),
    limit,
  };
}

const VALUE: InputKind = { name: "a value", bytesMax: VALUE_BYTES_MAX, reason: "refused" };

/** Resolves a value argument to bytes: literal text, stdin for `-`, or file contents for `@FILE`. */
export async function readValue(run: Run, text: string): Promise<Uint8Array> {
  if (run.args.flag("literal") || !/^(?:-$|@)/.test(text)) {
    refuseReplaced(text, "pass such a value as @FILE, or as - on stdin");
    return unescapedBytes(text);
  }
  const path = text === "-" ? undefined : text.slice(1);
  const value = await (path === undefined ? readInput(run.terminal, VALUE) : readBytes(path, VALUE));
  // A failed command earlier in the pipeline looks like this, and so does a literal `-` under cron.
  if (value.length > 0 || run.args.flag("allow-empty") || (path !== undefined && isRegularFile(path)))
    return value;
  throw usageError(`${path ?? "standard input"} is empty: for an empty value, pass "" or add --allow-empty`);
}
