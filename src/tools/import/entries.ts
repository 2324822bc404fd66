// Turns a file into entries, without a cluster. The format is given, and the contents never select another. The whole input is
// validated before the caller gets an entry, so an invalid one writes nothing.
import { present, unreachable } from "../../core/base/assert.ts";
import { KvdError } from "../../core/base/errors.ts";
import { type HintedError, hinted, usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { decodedText, NOT_TEXT } from "../../core/base/text/saved-text.ts";
import { invalidKeyReason, invalidValueReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type { Rereadable } from "../../system/files/spool.ts";
import { joinedUpTo } from "../../system/files/text-file.ts";
import { decodedPieces, textLines } from "../../system/files/text-lines.ts";
import { entriesOfCsv } from "./csv-entries.ts";
import { entriesOfDocument } from "./document-entries.ts";
import { type BareShape, type Entries, type FoundEntry, located, type Warn } from "./entry.ts";
import { entriesOfEnv } from "./env-entries.ts";
import type { ImportFormat } from "./format.ts";
import { entriesOfProperties } from "./properties-entries.ts";
import { entryOfLine } from "./records.ts";
import { entriesOfRedis } from "./redis-entries.ts";
import { entriesOfTree, type TreeOptions } from "./tree-entries.ts";

/** The limit for a JSON line. It fits the longest key and value with every byte escaped. */
const LINE_LENGTH_MAX = 10_000_000;
/** The limits for formats that are read into memory whole: all except JSON lines. A field takes far more memory than text. */
const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
const DOCUMENT_FIELDS_MAX = 4_000_000;
/** A tree has far fewer keys than that, so it is refused before it is parsed. */
const TREE_FIELDS_MAX = 1_000_000;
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

/** Validates the input. JSON lines are not kept in memory, but read again. Errors name the position and the cause. */
export async function entriesIn(read: Rereadable, options: ReadOptions): Promise<Entries> {
  const { format, isNamed, check } = options;
  let isFormatInDoubt = !isNamed;
  try {
    const whole =
      format === "jsonl" ? undefined : await wholeEntries(await textOf(read(), options), format, options);
    const entries: Entries = () => whole ?? lineEntries(read(), options);
    await validate(entries, isNamed, (found) => {
      isFormatInDoubt = false;
      check(found);
    });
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

async function textOf(pieces: AsyncIterable<Uint8Array>, { format, tree }: ReadOptions): Promise<string> {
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
  const fieldsMax = tree ? TREE_FIELDS_MAX : DOCUMENT_FIELDS_MAX;
  for (let count = 1; separators.test(text); count++)
    if (count > fieldsMax) throw tooLarge(`${fieldsMax} fields`);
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

async function wholeEntries(
  text: string,
  format: Exclude<ReadOptions["format"], "jsonl">,
  { tree, isNamed, hasHeader, isTsv, isLiteral, warn }: ReadOptions,
): Promise<Iterable<FoundEntry>> {
  const unique = (entries: readonly FoundEntry[]) => (tree ? entries : lastOfEachKey(entries, warn));
  switch (format) {
    case "yaml": {
      const how = present(tree, "YAML is read as a tree");
      return entriesOfTree((await import("./yaml-json.ts")).jsonOfYaml(text, how.splitsLists), how);
    }
    case "json":
    case "consul":
    case "etcd":
      return entriesOfDocument(text, { format, isNamed, warn }, tree);
    case "csv":
      return entriesOfCsv(text, hasHeader, isTsv, warn);
    case "redis":
      return entriesOfRedis(text);
    case "env":
      return unique(entriesOfEnv(text, isLiteral));
    case "properties":
      return unique(entriesOfProperties(text));
    default:
      return unreachable(format);
  }
}

function lastOfEachKey(entries: readonly FoundEntry[], warn: Warn): readonly FoundEntry[] {
  const last = new Map<string, FoundEntry>();
  for (const found of entries) {
    const key = Buffer.from(found.entry[0]).toString();
    if (last.has(key)) warn(`${found.where}: ${key} is duplicated, so the last value is used`);
    last.set(key, found);
  }
  return [...last.values()];
}
