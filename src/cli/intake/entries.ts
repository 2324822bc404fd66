import { unreachable } from "../../base/assert.ts";
import type { Entry } from "../data/entry.ts";
import { entryOfLine } from "../data/entry-lines.ts";
import { byteLines, utf8Pieces } from "../files/byte-lines.ts";
import { textIn } from "../files/text-file.ts";
import { usageError } from "../program/program-error.ts";
import { entriesOfCsv } from "./csv-entries.ts";
import { entriesOfDocument } from "./document-entries.ts";
import { formatOf, type ImportFormat } from "./format.ts";
import { entriesOfEnv, entriesOfRedis } from "./line-entries.ts";

/** Fits the longest key and value with every byte escaped. */
const LINE_BYTES_MAX = 8 * 1024 * 1024;
/** The limit for formats that are read into memory whole: all except JSON lines. */
const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
/** Enough to detect the format. */
const HEAD_BYTES = 64 * 1024;

/** An entry and its position in the input. */
export interface FoundEntry {
  readonly entry: Entry;
  /** `line 3`, or `entry 3` of a document. */
  readonly where: string;
}

export interface Intake {
  readonly format: ImportFormat;
  readonly entries: AsyncIterable<FoundEntry> | Iterable<FoundEntry>;
  /** A warning that the input may have been misunderstood. */
  readonly doubt?: string;
}

const UNNAMED = "the table has no key,value header, so its first line is imported as data";

/**
 * Reads entries in `format`, or in the detected format. JSON lines are streamed, so their number is
 * unlimited. Throws usage errors that name the line and the cause.
 */
export async function entriesIn(pieces: AsyncIterable<Uint8Array>, format?: ImportFormat): Promise<Intake> {
  const source = utf8Pieces(pieces);
  const head: Uint8Array[] = [];
  let headBytes = 0;
  let isWhole = true;
  for (;;) {
    const next = await source.next();
    if (next.done === true) break;
    head.push(next.value);
    headBytes += next.value.length;
    if (headBytes < HEAD_BYTES) continue;
    isWhole = false;
    break;
  }
  const all = joined(head, source);
  const found = format ?? formatOf({ text: beginningOf(head), isWhole });
  if (found === "jsonl") return { format: found, entries: lineEntries(all) };
  const { entries, isNamed = true } = await wholeEntries(found, await textOf(all));
  return {
    format: found,
    entries: entries.map((entry, index) => ({ entry, where: `entry ${index + 1}` })),
    ...(isNamed ? {} : { doubt: UNNAMED }),
  };
}

/** Decodes leniently, because the head may end in the middle of a character. */
function beginningOf(head: readonly Uint8Array[]): string {
  return textIn(Buffer.from(Buffer.concat(head).toString()), "the text");
}

async function* joined(
  head: readonly Uint8Array[],
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* head;
  yield* rest;
}

async function* lineEntries(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<FoundEntry, void, undefined> {
  for await (const line of byteLines(pieces, LINE_BYTES_MAX)) {
    const entry = entryOfLine(line);
    if (entry !== undefined) yield { entry, where: `line ${line.number}` };
  }
}

async function textOf(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    bytes += piece.length;
    if (bytes > DOCUMENT_BYTES_MAX)
      throw usageError(
        `the text is larger than ${DOCUMENT_BYTES_MAX} bytes, and only JSON lines are streamed: convert a JSON array with jq -c '.[]'`,
      );
    parts.push(piece);
  }
  return textIn(Buffer.concat(parts), "the text");
}

async function wholeEntries(
  format: Exclude<ImportFormat, "jsonl">,
  text: string,
): Promise<{ readonly entries: readonly Entry[]; readonly isNamed?: boolean }> {
  switch (format) {
    case "json":
      return { entries: entriesOfDocument(text, undefined) };
    case "consul":
    case "etcd":
      return { entries: entriesOfDocument(text, format) };
    case "csv":
      return entriesOfCsv(text);
    case "redis":
      return { entries: entriesOfRedis(text) };
    case "env":
      return { entries: entriesOfEnv(text) };
    default:
      return unreachable(format);
  }
}
