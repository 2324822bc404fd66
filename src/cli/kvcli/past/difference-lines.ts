import { createHash } from "node:crypto";
import type { Difference } from "../../../client/replies.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { difference } from "../../../gateway/console/difference.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { shortened } from "../../../system/text/shortened.ts";
import type { Json } from "../../shared/program/result.ts";
import { stampFields, stampWords } from "../data/change-lines.ts";

/** The output limit for one key's values, unless full output is requested. */
const LINES_MAX = 40;
const LINE_CHARACTERS_MAX = 200;
const BINARY_BYTES_MAX = 48;
const NEWLINE = 0x0a;
const SIGNS = { same: " ", removed: "-", added: "+", skipped: "@" } as const;

/** Describes a key's difference, with the revision, time and author of its last change if known. */
export function differenceLine(found: Difference): string {
  const revision = found.revision === 0 ? [] : [`rev=${found.revision}`];
  return [`${found.kind} ${showKey(found.key)}`, ...revision, ...stampWords(found)].join("  ");
}

export function differenceFields(found: Difference): Json {
  return {
    change: found.kind,
    ...jsonBytes("key", found.key),
    revision: found.revision,
    ...stampFields(found),
  };
}

/** An indented line diff of the two values, with a few lines of context. */
export function valueLines({ before, after }: Difference, isFull: boolean): string {
  const isOpaque = !isFull && [before, after].some(isLargeBinary);
  const lines = isOpaque
    ? [...(before ? [`- ${digestOf(before)}`] : []), ...(after ? [`+ ${digestOf(after)}`] : [])]
    : difference(before?.value, after?.value).flatMap(({ kind, text }) =>
        text.split("\n").map((line) => `${SIGNS[kind]} ${line}`),
      );
  return indented(lines, isFull) + indented(isOpaque ? [] : finalNewlineNotes(before, after), true);
}

export function indented(lines: readonly string[], isFull: boolean): string {
  const shown = isFull
    ? lines
    : lines.slice(0, LINES_MAX).map((line) => shortened(line, LINE_CHARACTERS_MAX));
  const isCut = lines.some((line, index) => line !== shown[index]);
  return [...shown, ...(isCut ? ["@ truncated; --full shows all"] : [])]
    .map((line) => `  ${line}\n`)
    .join("");
}

/** Such a change shows only as an empty line. */
function finalNewlineNotes(before: KeyRecord | undefined, after: KeyRecord | undefined): readonly string[] {
  if (before === undefined || after === undefined) return [];
  const [had, has] = [before, after].map(({ value }) => value.at(-1) === NEWLINE);
  return had === has ? [] : [`@ the final newline was ${has ? "added" : "removed"}`];
}

function isLargeBinary(record: KeyRecord | undefined): boolean {
  if (record === undefined || record.value.length <= BINARY_BYTES_MAX) return false;
  return record.value.includes(0) || utf8Text(record.value) === undefined;
}

function digestOf({ value }: KeyRecord): string {
  return `(${value.length} bytes, sha256 ${createHash("sha256").update(value).digest("hex").slice(0, 16)})`;
}
