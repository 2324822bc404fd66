import { unreachable } from "../../core/base/assert.ts";
import { hinted, ProgramError, usageError } from "../../core/base/program-error.ts";
import { byteLines, utf8Pieces } from "../../system/files/byte-lines.ts";
import { joinedUpTo, textIn } from "../../system/files/text-file.ts";
import { Base64Detector } from "./base64.ts";
import { entriesOfCsv } from "./csv-entries.ts";
import { entriesOfDocument } from "./document-entries.ts";
import type { ImportEntry } from "./entry.ts";
import { decodedEntry, entryOfLine } from "./entry-lines.ts";
import type { RecordSource, Warn } from "./foreign-fields.ts";
import {
  formatOf,
  type Head,
  type ImportFormat,
  LINE_BYTES_MAX,
  type Syntax,
  syntaxOfDump,
} from "./format.ts";
import { entriesOfEnv, entriesOfRedis } from "./line-entries.ts";
import { lookalikeOf } from "./lookalikes.ts";
import { entriesOfProperties } from "./properties-entries.ts";

/** The limits for formats that are read into memory whole: all except JSON lines. A field takes far more memory than text. */
const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
const DOCUMENT_FIELDS_MAX = 4_000_000;
const STREAM_ADVICE = "only JSON lines are streamed: split it, or convert a JSON array with jq -c '.[]'";
/** Enough to detect the format, unless the first lines are longer. */
const HEAD_BYTES = 64 * 1024;
/** A stream is checked for base64 in this many entries, before any is imported. */
const SAMPLE_ENTRIES = 100;
/** Fields that determine how values are encoded. So does a null value in a list. */
const ENCODING_FIELD = /"(?:[fF]lags|Value|kvs|mod_revision|value_b64)"\s*:|^\s*\[.*"value"\s*:\s*null/s;

/** An entry and its position in the input. */
export interface FoundEntry {
  readonly entry: ImportEntry;
  /** `line 3`, or `entry 3` of a document. */
  readonly where: string;
}

export interface ImportSource {
  readonly format: ImportFormat;
  readonly entries: AsyncIterable<FoundEntry> | FoundEntry[];
}

/**
 * Reads entries in `format`, or in the detected format. JSON lines are streamed, so their number is
 * unlimited. Throws usage errors that name the line and the cause.
 */
export async function entriesIn(
  pieces: AsyncIterable<Uint8Array>,
  warn: Warn,
  format?: ImportFormat,
): Promise<ImportSource> {
  const source = utf8Pieces(pieces);
  const taken: Uint8Array[] = [];
  // The input so far, if its format is detected.
  let guessed = "";
  try {
    const isDump = format === "consul" || format === "etcd";
    const records = { origin: isDump ? format : undefined, isDetected: format === undefined, warn };
    const head = isDump || format === undefined ? await headOf(source, taken) : format;
    if (typeof head !== "string" && !isDump) guessed = head.text;
    const found = typeof head === "string" ? head : (isDump ? syntaxOfDump : formatOf)(head);
    const mayBeDump = format === undefined && ["json", "jsonl", "csv"].includes(found);
    const all = joined(taken, source);
    if (found === "jsonl") {
      const lines = lineEntries(all, records);
      return { format: format ?? found, entries: mayBeDump ? sampled(lines, guessed) : lines };
    }
    const text = await textOf(all);
    refuseManyFields(found, text);
    if (format === undefined && found === "env") guessed = text;
    // The handler below adds what it looks like.
    if (lookalikeOf(guessed) !== undefined)
      throw usageError(`the format ${found} is not assumed unless you specify it`);
    const entries = await wholeEntries(found, text, records);
    if (mayBeDump) refuseBase64(entries, guessed, found);
    return {
      format: format ?? found,
      entries: entries.map((entry, index) => ({ entry, where: `entry ${index + 1}` })),
    };
  } catch (error) {
    throw withLookalike(error, guessed);
  }
}

function refuseBase64(entries: readonly ImportEntry[], head: string, syntax: Syntax): void {
  const detector = new Base64Detector();
  for (const entry of entries) detector.add(entry);
  const { origin } = detector;
  // The values of kvd's own exports may well be base64.
  const mayBeExport = syntax === "jsonl" || ENCODING_FIELD.test(head);
  if (origin === undefined || (origin === "consul" && mayBeExport)) return;
  const what = origin === "etcd" ? "keys and values" : "values";
  throw hinted(
    origin,
    usageError(`the ${what} look like base64; the format ${syntax} stores them unchanged`),
  );
}

/** Holds back the first entries until they are checked for base64. */
async function* sampled(
  entries: AsyncIterable<FoundEntry>,
  head: string,
): AsyncGenerator<FoundEntry, void, undefined> {
  const sample: FoundEntry[] = [];
  const release = (): readonly FoundEntry[] => {
    const held = sample.splice(0);
    refuseBase64(
      held.map(({ entry }) => entry),
      head,
      "jsonl",
    );
    return held;
  };
  let count = 0;
  for await (const found of entries) {
    if (++count > SAMPLE_ENTRIES) yield found;
    else if (sample.push(found) === SAMPLE_ENTRIES) yield* release();
  }
  yield* release();
}

function withLookalike(error: unknown, text: string): unknown {
  const lookalike = lookalikeOf(text);
  if (lookalike === undefined || !(error instanceof ProgramError) || error.reason !== "usage") return error;
  const named = usageError(`${error.message}; ${lookalike.advice}`);
  return lookalike.hint === undefined ? named : hinted(lookalike.hint, named);
}

/** Moves chunks to `taken` until it contains a complete non-blank line followed by more text. */
async function headOf(
  source: AsyncGenerator<Uint8Array, void, undefined>,
  taken: Uint8Array[],
): Promise<Head> {
  let bytes = 0;
  for (let wanted = HEAD_BYTES; ; wanted *= 2) {
    let isWhole = false;
    while (bytes < wanted && !isWhole) {
      const next = await source.next();
      if (next.done === true) isWhole = true;
      else taken.push(next.value);
      bytes += next.value?.length ?? 0;
    }
    // Decoded leniently, because the head may end in the middle of a character.
    const text = textIn(Buffer.from(Buffer.concat(taken).toString()), "the text");
    if (isWhole) return { text, isWhole };
    if (text.trim().includes("\n")) return { text: text.slice(0, text.lastIndexOf("\n")), isWhole };
    if (bytes > DOCUMENT_BYTES_MAX) throw tooLarge(`${DOCUMENT_BYTES_MAX} bytes`);
  }
}

function tooLarge(limit: string): Error {
  return usageError(`the input exceeds ${limit}, and ${STREAM_ADVICE}`);
}

async function* joined(
  head: readonly Uint8Array[],
  remainder: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* head;
  yield* remainder;
}

async function* lineEntries(
  pieces: AsyncIterable<Uint8Array>,
  source: RecordSource,
): AsyncGenerator<FoundEntry, void, undefined> {
  for await (const line of byteLines(pieces, LINE_BYTES_MAX)) {
    const entry = entryOfLine(line, source);
    if (entry !== undefined) yield { entry, where: `line ${line.number}` };
  }
}

async function textOf(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const bytes = await joinedUpTo(pieces, DOCUMENT_BYTES_MAX, () => tooLarge(`${DOCUMENT_BYTES_MAX} bytes`));
  return textIn(bytes, "the text");
}

/** Counts the separators outside double quotes. */
function fieldCount(text: string, separators: string): number {
  let count = 0;
  let isQuoted = false;
  for (let at = 0; at < text.length; at++) {
    const sign = text.charAt(at);
    if (sign === "\\") at++;
    else if (sign === '"') isQuoted = !isQuoted;
    else if (!isQuoted && separators.includes(sign)) count++;
  }
  return count;
}

function refuseManyFields(format: ImportFormat, text: string): void {
  if (fieldCount(text, ["csv", "env", "properties"].includes(format) ? ",;|\t\n" : ",") > DOCUMENT_FIELDS_MAX)
    throw tooLarge(`${DOCUMENT_FIELDS_MAX} fields`);
}

async function wholeEntries(
  format: Exclude<Syntax, "jsonl">,
  text: string,
  source: RecordSource,
): Promise<readonly ImportEntry[]> {
  switch (format) {
    case "json":
      return entriesOfDocument(text, source);
    case "csv":
      return (await entriesOfCsv(text, source)).map((entry, index) =>
        decodedEntry(entry, `entry ${index + 1}`, source.origin),
      );
    case "redis":
      return entriesOfRedis(text);
    case "env":
      return entriesOfEnv(text, source);
    case "properties":
      return entriesOfProperties(text, source.warn);
    default:
      return unreachable(format);
  }
}
