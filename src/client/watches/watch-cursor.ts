// A cursor is the whole position of a watch. The library, kvcli, and each form of the HTTP API hand out and accept the same text,
// which is safe in URLs, headers and shells:
//
//   cSECTION_SECTION...          a section is START.PREFIX in hexadecimal, and then .COUNT-REVISION for each run of shards
//   ...~INDEX.COUNT-SKIP...      inside a revision: the shards of this section whose SKIP is not 0 have had that many changes of it
//   ...~from                     the revision is the caller's choice, so it may lie in the future
//
// Other numbers are in base 36.
// An event ID abbreviates a cursor that has one revision: `42` follows revision 42, and `42.3` its third change.

import { compareBytes, EMPTY_BYTES, equalBytes, fromHex } from "../../core/base/bytes.ts";
import type { KvdError } from "../../core/base/errors.ts";
import { PREFIX_BYTES_MAX } from "../../core/base/limits.ts";
import { isWithin } from "../../core/kv/access/key-access.ts";
import { invalidRangeReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { ShardSet } from "../../core/kv/shards/shard.ts";
import { ALL_SHARDS, SHARD_COUNT, shardBit, shardsIn } from "../../core/kv/shards/shard.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Cursor, Mark, Offset, Unfinished } from "./watch-position.ts";
import { cursorAt } from "./watch-position.ts";

const SECTION = /^((?:[0-9a-f]{2})*)\.((?:[0-9a-f]{2})*)((?:\.[0-9a-z]{1,2}-[0-9a-z]{1,11})+)$/;
const UNFINISHED = /^([0-9a-z]{1,3})((?:\.[0-9a-z]{1,2}-[0-9a-z]{1,4})+)$/;
const CHOSEN = "from";
const ONE_REVISION = /^c[0-9a-f]*\.\.sg-(\w+)(?:~from|~0\.sg-(\w+))?$/;
const EVENT_ID = /^(\d{1,16})(?:\.(\d{1,6}))?$/;

/** Formats a cursor. The watch must have started in all groups. */
export function formatCursor({ marks, unfinished, isChosen }: Cursor): string {
  const sorted = marks.toSorted((left, right) => compareBytes(left.start, right.start));
  const sections = Map.groupBy(sorted, ({ start }) => start.toHex());
  const parts = [...sections].map(([start, parts]) => {
    return `${start}.${(parts[0]?.scope?.prefix ?? EMPTY_BYTES).toHex()}${runsText(parts, parts[0]?.from ?? 0)}`;
  });
  const text = `c${parts.join("_")}`;
  if (unfinished === undefined) return isChosen ? `${text}~${CHOSEN}` : text;
  const index = [...sections.keys()].indexOf(unfinished.start.toHex());
  return `${text}~${index.toString(36)}${runsText([{ ...unfinished, from: unfinished.skip }], 0)}`;
}

/** Throws `bad_request` unless the text is a valid cursor for this interval, or an event ID. */
export function parseCursor(text: string, interval: KeyInterval): Cursor {
  const [, revision, count = 0] = EVENT_ID.exec(text) ?? [];
  if (revision !== undefined) {
    const skip = Number(count);
    const from = Number(revision) + (text.includes(".") ? 0 : 1);
    if (from === 0 || !Number.isSafeInteger(from)) throw foreignCursor();
    return cursorAt(interval, { from, skip });
  }
  const [head = "", suffix, surplus] = text.split("~");
  if (!head.startsWith("c") || surplus !== undefined) throw foreignCursor();
  const sections = sectionsIn(head.slice(1), interval);
  const marks = sections.flat();
  if (suffix === undefined) return { marks };
  return suffix === CHOSEN
    ? { marks, isChosen: true }
    : { marks, unfinished: unfinishedIn(suffix, sections) };
}

/** Where a cursor continues, if it has one revision for all keys. */
export function offsetOf(cursor: string): Offset | undefined {
  const [, from, skip = "0"] = ONE_REVISION.exec(cursor) ?? [];
  return from === undefined
    ? undefined
    : { from: Number.parseInt(from, 36), skip: Number.parseInt(skip, 36) };
}

/** The short form of a cursor, if it has one. Scripts read these as revisions. */
export function eventIdOf(cursor: string): string {
  const offset = offsetOf(cursor);
  if (offset === undefined) return cursor;
  return offset.skip === 0 ? `${offset.from - 1}` : `${offset.from}.${offset.skip}`;
}

function sectionsIn(text: string, interval: KeyInterval): readonly (readonly Mark[])[] {
  const sections: Mark[][] = [];
  let { end } = interval;
  for (const section of text.split("_").reverse()) {
    const [, startHex, prefixHex = "", runs = ""] = SECTION.exec(section) ?? [];
    const start = startHex === undefined ? undefined : fromHex(startHex);
    const prefix = fromHex(prefixHex) ?? EMPTY_BYTES;
    if (
      start === undefined ||
      invalidRangeReason({ start, end }) !== undefined ||
      prefix.length > PREFIX_BYTES_MAX ||
      !isWithin(prefix, { start, end })
    )
      throw foreignCursor();
    const marks = runsOf(runs).map(({ shards, value: from }) => {
      if (from === 0 || (prefix.length === 0 && shards !== ALL_SHARDS)) throw foreignCursor();
      return { start, end, from, ...(prefix.length === 0 ? {} : { scope: { prefix, shards } }) };
    });
    sections.unshift(marks);
    end = start;
  }
  if (end === undefined || !equalBytes(end, interval.start)) throw foreignCursor();
  return sections;
}

/** The unfinished revision is the lowest one of its shards. */
function unfinishedIn(text: string, sections: readonly (readonly Mark[])[]): Unfinished {
  const [, index = "", runs = ""] = UNFINISHED.exec(text) ?? [];
  const begun = runsOf(runs).filter(({ value }) => value > 0);
  const shards = begun.reduce((all, run) => all | run.shards, 0n);
  const [mark] = (sections[Number.parseInt(index, 36)] ?? [])
    .filter(({ scope }) => scope === undefined || (scope.shards & shards) !== 0n)
    .sort((left, right) => left.from - right.from);
  if (mark === undefined || begun[0] === undefined) throw foreignCursor();
  return { ...mark, ...(mark.scope && { scope: { ...mark.scope, shards } }), skip: begun[0].value };
}

/** Lists the `from` of each shard. Those that no mark covers get `otherwise`. */
function runsText(marks: readonly Mark[], otherwise: number): string {
  const run = (count: number, value: number): string => `.${count.toString(36)}-${value.toString(36)}`;
  if (marks[0] !== undefined && marks[0].scope === undefined) return run(SHARD_COUNT, marks[0].from);
  const values = new Array<number>(SHARD_COUNT).fill(otherwise);
  for (const { scope, from } of marks)
    for (const shard of shardsIn(scope?.shards ?? 0n)) values[shard] = from;
  let text = "";
  let count = 0;
  for (const [shard, value] of values.entries()) {
    count++;
    if (values[shard + 1] === value) continue;
    text += run(count, value);
    count = 0;
  }
  return text;
}

function runsOf(text: string): readonly { readonly shards: ShardSet; readonly value: number }[] {
  let first = 0;
  const runs = text
    .slice(1)
    .split(".")
    .map((run) => {
      const [count = 0, value = 0] = run.split("-").map((number) => Number.parseInt(number, 36));
      if (!(count > 0) || first + count > SHARD_COUNT) throw foreignCursor();
      first += count;
      return { shards: shardBit(first) - shardBit(first - count), value };
    });
  if (first !== SHARD_COUNT) throw foreignCursor();
  return runs;
}

function foreignCursor(): KvdError {
  return misuse(
    "the cursor does not belong to a watch of these keys; pass the whole cursor, with the same prefix or range",
  );
}
