import type { ChangeAuthor, KeyChange, WatchEvent } from "../../../client/replies.ts";
import { offsetOf } from "../../../client/watches/watch-cursor.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { shortened } from "../../../system/text/shortened.ts";
import { columnsOf } from "../../../system/text/table.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { jsonRecord } from "./record-text.ts";

/** Includes the `value=` label. */
const VALUE_CHARACTERS_MIN = 20;

/** Formats a watch event as one line. */
export function eventResult(run: Run, event: WatchEvent, cursor?: string): Result {
  if (event.kind !== "progress") return changeResult(run, event, event.previous, cursor);
  const { kind: _, ...json } = event;
  const isSharded = cursor !== undefined && offsetOf(cursor) === undefined;
  const text = `progress  ${isSharded ? `cursor=${cursor}` : `rev=${event.revision}`}\n`;
  return { kind: "progress", json: cursor === undefined ? json : { ...json, cursor }, text, value: "" };
}

/** Formats a key change as one line. In the `value` format a delete prints nothing. */
export function changeResult(run: Run, change: KeyChange, previous?: KeyRecord, cursor?: string): Result {
  const values = {
    value: change.kind === "put" ? change.record.value : undefined,
    previous: previous?.value,
  };
  return {
    kind: "change",
    json: () => changeFields(change, { previous, cursor }, jsonRecord),
    text: () => `${lineWithValues(changeWords(change), values, columnsOf(run.terminal))}\n`,
    value: change.kind === "put" ? [change.record.value, "\n"] : "",
  };
}

export function changeFields(
  change: KeyChange,
  { previous, cursor }: { readonly previous: KeyRecord | undefined; readonly cursor: string | undefined },
  recordFields: (record: KeyRecord) => Json,
): Json {
  return {
    change: change.kind,
    ...jsonBytes("key", change.key),
    revision: change.revision,
    previous_revision: change.previousRevision,
    ...stampFields(change),
    ...(change.kind === "put"
      ? recordFields(change.record)
      : change.effective && { effective_revision: change.effective.revision }),
    ...(previous === undefined ? {} : { previous: recordFields(previous) }),
    ...(cursor === undefined ? {} : { cursor }),
  };
}

/** Formats a change without its values. */
export function changeWords(change: KeyChange): readonly string[] {
  const detail =
    change.kind === "put"
      ? `version=${change.record.version}`
      : change.effective && `effective=${change.effective.revision}`;
  return [
    `${change.kind} ${showKey(change.key)}`,
    `rev=${change.revision}`,
    ...(detail ? [detail] : []),
    ...stampWords(change),
  ];
}

/** When a change was made, and by whom. */
type Stamp = Pick<KeyChange, "time" | "author">;

export function stampFields({ time, author }: Stamp): Json {
  return { time: time?.toISOString() ?? null, author: author ?? null };
}

export function stampWords({ time, author }: Stamp): readonly string[] {
  const isNamed = author !== undefined && author.kind !== "anonymous";
  return [...(time ? [`at=${time.toISOString()}`] : []), ...(isNamed ? [`by=${authorText(author)}`] : [])];
}

/** Principal ids cannot contain brackets, so none can be mistaken for an expiry. */
export function authorText(author: ChangeAuthor): string {
  return author.kind === "principal" ? showKey(textBytes(author.id)) : `(${author.kind})`;
}

/** Values are truncated to fit the terminal. */
export function lineWithValues(
  parts: readonly string[],
  named: Readonly<Record<"value" | "previous", Uint8Array | undefined>>,
  columns: number,
): string {
  const values = Object.entries(named).flatMap(([name, value]) => (value ? `${name}=${showKey(value)}` : []));
  const width = Math.floor((columns - parts.join("  ").length) / values.length) - 2;
  return [...parts, ...values.map((value) => shortened(value, Math.max(VALUE_CHARACTERS_MIN, width)))].join(
    "  ",
  );
}
