// Turns a file into entries, without a cluster. The format is given, and the contents never select another. The whole input is
// validated before the caller gets an entry, so an invalid one writes nothing.
import { unreachable } from "../../core/base/assert.ts";
import { KvdError } from "../../core/base/errors.ts";
import { type HintedError, hinted, ProgramError, usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { invalidKeyReason, invalidValueReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type { Rereadable } from "../../system/files/spool.ts";
import { joinedUpTo, textIn } from "../../system/files/text-file.ts";
import { decodedPieces, textLines } from "../../system/files/text-lines.ts";
import { entriesOfCsv } from "./csv-entries.ts";
import { entriesOfDocument } from "./document-entries.ts";
import { type Entries, type FoundEntry, located, type Warn } from "./entry.ts";
import { entriesOfEnv } from "./env-entries.ts";
import type { ImportFormat } from "./format.ts";
import { entriesOfProperties } from "./properties-entries.ts";
import { entryOfLine } from "./records.ts";
import { entriesOfRedis } from "./redis-entries.ts";

/** The limit for a JSON line. It fits the longest key and value with every byte escaped. */
const LINE_LENGTH_MAX = 10_000_000;
/** The limits for formats that are read into memory whole: all except JSON lines. A field takes far more memory than text. */
const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
const DOCUMENT_FIELDS_MAX = 4_000_000;

export interface ReadOptions {
  readonly format: ImportFormat;
  /** Whether the user named the format, rather than the file's extension or the default. */
  readonly isNamed: boolean;
  /** Whether a table has a header. */
  readonly hasHeader: boolean;
  /** Whether shell syntax in an environment file is text. */
  readonly isLiteral: boolean;
  readonly warn: Warn;
  /** Sees each entry during validation, and throws to refuse the input. */
  readonly check: (found: FoundEntry) => void;
}

/** Validates the input. JSON lines are not kept in memory, but read again. Errors name the position and the cause. */
export async function entriesIn(read: Rereadable, options: ReadOptions): Promise<Entries> {
  const { format, warn } = options;
  try {
    const whole =
      format === "jsonl" ? undefined : wholeEntries(await textOf(read(), format), format, options);
    const entries: Entries = () => whole ?? lineEntries(read(), warn);
    await validate(entries, options);
    return entries;
  } catch (error) {
    const isMalformed = error instanceof ProgramError && error.reason === "usage";
    if (options.isNamed || !isMalformed || (error as HintedError).hint !== undefined) throw error;
    throw hinted("format", usageError(`${error.message}; the input was read as ${format}`));
  }
}

/**
 * kvd, Consul and etcd all write JSON with the fields `key` and `value`, so neither an extension nor the default says whether
 * these are base64. Input that is valid either way needs a named format. In kvd's own exports, base64 values are ordinary.
 */
async function validate(entries: Entries, { format, isNamed, check }: ReadOptions): Promise<void> {
  let mayBeDump = !isNamed && (format === "json" || format === "jsonl");
  // Many words are valid base64, but none is padded.
  let hasPadding = false;
  for await (const found of entries()) {
    const [key, value, { leaseId }] = found.entry;
    const reason = invalidKeyReason(key) ?? invalidValueReason(value);
    // A leased key is never written.
    if (reason !== undefined && leaseId === undefined) throw located(new KvdError(reason), found);
    check(found);
    if (!mayBeDump) continue;
    const parts = (format === "json" ? [value] : [key, value]).map((bytes) => Buffer.from(bytes).toString());
    mayBeDump = parts.every((part) => isBase64(part, "strict"));
    hasPadding ||= parts.some((part) => part.endsWith("="));
  }
  if (mayBeDump && hasPadding)
    throw hinted("base64", usageError("every value is valid base64, as in an export from Consul or etcd"));
}

async function* lineEntries(pieces: AsyncIterable<Uint8Array>, warn: Warn): AsyncGenerator<FoundEntry> {
  for await (const line of textLines(decodedPieces(pieces), LINE_LENGTH_MAX)) {
    const found = entryOfLine(line, { format: "jsonl", warn });
    if (found !== undefined) yield found;
  }
}

async function textOf(pieces: AsyncIterable<Uint8Array>, format: ImportFormat): Promise<string> {
  const bytes = await joinedUpTo(pieces, DOCUMENT_BYTES_MAX, () => tooLarge(`${DOCUMENT_BYTES_MAX} bytes`));
  const text = textIn(bytes, "the input");
  const separators = format === "csv" ? /[,;|\t\n]/g : /[,\n]/g;
  for (let count = 1; separators.test(text); count++)
    if (count > DOCUMENT_FIELDS_MAX) throw tooLarge(`${DOCUMENT_FIELDS_MAX} fields`);
  return text;
}

function tooLarge(limit: string): Error {
  return usageError(
    `the input exceeds ${limit}, and only JSON lines are streamed: pass --format jsonl for an export, or else split it, or convert a JSON array with jq -c '.[]'`,
  );
}

function wholeEntries(
  text: string,
  format: Exclude<ImportFormat, "jsonl">,
  { hasHeader, isLiteral, warn }: ReadOptions,
): readonly FoundEntry[] {
  switch (format) {
    case "json":
    case "consul":
    case "etcd":
      return entriesOfDocument(text, { format, warn });
    case "csv":
      return entriesOfCsv(text, hasHeader, warn);
    case "redis":
      return entriesOfRedis(text);
    case "env":
      return lastOfEachKey(entriesOfEnv(text, isLiteral), warn);
    case "properties":
      return lastOfEachKey(entriesOfProperties(text), warn);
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
