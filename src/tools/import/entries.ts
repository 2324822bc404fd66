// Turns a file into entries, without a cluster. The format is given, and the contents never select another. The whole input is
// validated before the caller gets an entry, so an invalid one writes nothing. An entry takes far more memory than its text,
// so none is kept: every pass parses the input again, and only the current entry is decoded.
import { assert, present, unreachable } from "../../core/base/assert.ts";
import { KvdError } from "../../core/base/errors.ts";
import { type HintedError, hinted, usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { decodedText, NOT_TEXT } from "../../core/base/text/saved-text.ts";
import { invalidKeyReason, invalidValueReason } from "../../core/kv/arguments/invalid-reasons.ts";
import { parseJson } from "../../core/kv/arguments/json-text.ts";
import type { Rereadable } from "../../system/files/spool.ts";
import { joinedUpTo } from "../../system/files/text-file.ts";
import { decodedPieces, textLines } from "../../system/files/text-lines.ts";
import { entriesOfCsv } from "./csv-entries.ts";
import { documentOf, entriesOfDocument } from "./document-entries.ts";
import {
  type BareShape,
  type Entries,
  type FoundEntry,
  LINE_LENGTH_MAX,
  located,
  type Warn,
} from "./entry.ts";
import { entriesOfEnv } from "./env-entries.ts";
import type { ImportFormat } from "./format.ts";
import { entriesOfProperties } from "./properties-entries.ts";
import { entryOfLine } from "./records.ts";
import { entriesOfRedis } from "./redis-entries.ts";
import { entriesOfTree, type TreeOptions } from "./tree-entries.ts";

/** The limits for formats whose text is kept in memory: all except JSON lines. Finding duplicates takes memory for each name. */
const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
const DOCUMENT_FIELDS_MAX = 4_000_000;
/** What the bytes of a CRLF in ASCII become if they are appended to UTF-16. Unicode has no such character. */
const APPENDED_LINE_END = "\u0a0d";

export interface ReadOptions {
  readonly format: ImportFormat | "yaml";
  /** In a tree, JSON may be nested and have comments, and a repeated key is left to `check`. */
  readonly tree: TreeOptions | undefined;
  /** Whether the user named the format, rather than the file's extension or the default. */
  readonly isNamed: boolean;
  /** Whether a table has a header. */
  readonly hasHeader: boolean;
  /** Whether the file's extension names the tab as the delimiter. */
  readonly isTsv: boolean;
  /** Whether shell syntax in an environment file is text. */
  readonly isLiteral: boolean;
  readonly warn: Warn;
  /** Sees each entry during validation, and throws to refuse the input. */
  readonly check: (found: FoundEntry) => void;
}

/** Validates the input. Errors name the position and the cause. */
export async function entriesIn(read: Rereadable, options: ReadOptions): Promise<Entries> {
  const { format, isNamed, check } = options;
  let isFormatInDoubt = !isNamed;
  let isValid = false;
  const warn: Warn = (warning) => void (isValid || options.warn(warning));
  try {
    const entries = await readerOf(read, { ...options, warn });
    await validate(entries, isNamed, (found) => {
      isFormatInDoubt = false;
      check(found);
    });
    isValid = true;
    return entries;
  } catch (error) {
    const { hint, message } = error as HintedError;
    if (hint !== "format") throw error;
    if (!isFormatInDoubt) throw usageError(message);
    throw hinted("format", usageError(`${message}; the input was read as ${format}`));
  }
}

/**
 * kvd, Consul and etcd all write JSON with the fields `key` and `value`, so neither an extension nor the default says whether
 * these are base64. Input that has no other field, and is valid either way, needs a named format. Lines are what `export`
 * writes, where base64 values are ordinary, so only their keys can raise this doubt.
 */
async function validate(entries: Entries, isNamed: boolean, check: ReadOptions["check"]): Promise<void> {
  let mayBeDump = !isNamed;
  // Many words are valid base64, but none is padded.
  let padded: BareShape | undefined;
  for await (const found of entries()) {
    const [key, value, { leaseId }] = found.entry;
    const reason = invalidKeyReason(key) ?? invalidValueReason(value);
    // A leased key is never written.
    if (reason !== undefined && leaseId === undefined) throw located(new KvdError(reason), found);
    check(found);
    if (!mayBeDump) continue;
    const parts = (found.bare === "line" ? [key, value] : [value]).map((bytes) =>
      Buffer.from(bytes).toString(),
    );
    mayBeDump = found.bare !== undefined && parts.every((part) => isBase64(part, "strict"));
    if (parts[0]?.endsWith("=")) padded = found.bare;
  }
  if (!mayBeDump || padded === undefined) return;
  throw padded === "member"
    ? hinted("unchanged", usageError("every value is valid base64: decode it with jq 'map_values(@base64d)'"))
    : hinted("base64", usageError("every value is valid base64, as in an export from Consul or etcd"));
}

async function* lineEntries(
  pieces: AsyncIterable<Uint8Array>,
  options: ReadOptions,
): AsyncGenerator<FoundEntry> {
  const source = { ...options, format: "jsonl" } as const;
  for await (const line of textLines(decodedPieces(pieces), LINE_LENGTH_MAX)) {
    refuseNul(line.text);
    const found = entryOfLine(line, source);
    if (found !== undefined) yield found;
  }
}

async function textOf(pieces: AsyncIterable<Uint8Array>, format: ReadOptions["format"]): Promise<string> {
  const bytes = await joinedUpTo(pieces, DOCUMENT_BYTES_MAX, () => tooLarge(`${DOCUMENT_BYTES_MAX} bytes`));
  const text = decodedText(bytes);
  if (text === undefined && format === "properties")
    throw usageError(
      `the input is ${NOT_TEXT}; if Java wrote it, convert it with iconv -f ISO-8859-1 -t UTF-8`,
    );
  if (text === undefined) throw usageError(`the input is ${NOT_TEXT}`);
  refuseNul(text);
  if (bytes[0] === 0xff && text.includes(APPENDED_LINE_END))
    throw usageError("the input is UTF-16 with lines in another encoding appended: save all of it as UTF-8");
  const separators = format === "csv" ? /[,;|\t\n]|\r\n?/g : /[,\n]|\r\n?/g;
  for (let count = 1; separators.test(text); count++)
    if (count > DOCUMENT_FIELDS_MAX) throw tooLarge(`${DOCUMENT_FIELDS_MAX} fields`);
  // A quoted field keeps its line endings.
  return format === "csv" ? text : text.replaceAll(/\r\n?/g, "\n");
}

/** UTF-32, and UTF-16 without its mark, decode without an error. */
function refuseNul(text: string): void {
  if (text.includes("\0")) throw usageError(`the input has a NUL byte, so it is ${NOT_TEXT}`);
}

function tooLarge(limit: string): Error {
  const advice = "split it, or convert a JSON array with jq -c '.[]'";
  return hinted(
    "lines",
    usageError(`the input exceeds ${limit}, and only JSON lines are streamed: ${advice}`),
  );
}

async function readerOf(read: Rereadable, options: ReadOptions): Promise<Entries> {
  const { format, tree, isNamed, hasHeader, isTsv, isLiteral, warn } = options;
  if (format === "jsonl") return () => lineEntries(read(), options);
  if (format === "json" || format === "consul" || format === "etcd") {
    const document = documentOf(await textOf(read(), format), tree !== undefined);
    return () => entriesOfDocument(document, { format, isNamed, warn }, tree);
  }
  const text = await textOf(read(), format);
  const unique = (entries: () => IteratorObject<FoundEntry>) =>
    tree ? entries : lastOfEachKey(entries, warn);
  switch (format) {
    case "yaml": {
      const how = present(tree, "YAML is read as a tree");
      const json = parseJson((await import("./yaml-json.ts")).jsonOfYaml(text, how.splitsLists));
      assert(typeof json !== "string", "the converter writes valid JSON");
      return () => entriesOfTree(json, how);
    }
    case "csv":
      return () => entriesOfCsv(text, hasHeader, isTsv, warn);
    case "redis":
      return () => entriesOfRedis(text);
    case "env":
      return unique(() => entriesOfEnv(text, isLiteral));
    case "properties":
      return unique(() => entriesOfProperties(text));
    default:
      return unreachable(format);
  }
}

function lastOfEachKey(entries: () => IteratorObject<FoundEntry>, warn: Warn): Entries {
  const replaced = new Uint8Array(DOCUMENT_FIELDS_MAX);
  const last = new Map<string, number>();
  entries().forEach(({ entry, where }, index) => {
    const key = Buffer.from(entry[0]).toString();
    const earlier = last.get(key);
    last.set(key, index);
    if (earlier === undefined) return;
    replaced[earlier] = 1;
    warn(`${where}: ${key} is duplicated, so the last value is used`);
  });
  // The closure would keep the names alive.
  last.clear();
  return () => entries().filter((_, index) => replaced[index] === 0);
}
