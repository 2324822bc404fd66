import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { columnsOf, withShortCells } from "../../../system/text/table.ts";
import type { Run } from "../../shared/program/command.ts";
import { namedFormat, tableText } from "../../shared/program/output.ts";
import type { Json, Text } from "../../shared/program/result.ts";
import { quoteBytes } from "../../shared/words/words.ts";

export const RECORD_HEADER = ["KEY", "VALUE", "REV", "VERSION"];

/** A write response, including the previous record if requested. */
interface WriteReply {
  readonly previous?: KeyRecord | undefined;
}

export function recordRow(key: Uint8Array, record: KeyRecord): readonly string[] {
  return [showKey(key), showKey(record.value), `${record.modRevision}`, `${record.version}`];
}

/** A table of records. Values are truncated to fit the terminal. */
export function recordsText(run: Run, rows: readonly (readonly string[])[]): string {
  const fit = { column: RECORD_HEADER.indexOf("VALUE"), columns: columnsOf(run.terminal) };
  return tableText(run, RECORD_HEADER, withShortCells(RECORD_HEADER, rows, fit));
}

/** Prints the raw value, with a trailing newline on a terminal and quoted at the interactive prompt. */
export function valueText(run: Run, value: Uint8Array): Text {
  if (!run.terminal.isOutputTty || namedFormat(run) === "raw") return value;
  return [run.terminal.isShell ? quoteBytes(value) : value, "\n"];
}

export function previousLine({ previous }: WriteReply): string {
  return previous === undefined ? "" : `previous: ${showKey(previous.value)}\n`;
}

export function jsonPrevious({ previous }: WriteReply): Json {
  return { previous: previous === undefined ? null : jsonRecord(previous) };
}

/** The value appears as `value`, or as `value_b64` if it is not text. */
export function jsonRecord(record: KeyRecord): Json {
  return { ...jsonBytes("value", record.value), ...jsonMetadata(record) };
}

export function jsonMetadata(record: KeyRecord): Json {
  const { createRevision, modRevision, version } = record;
  return { create_revision: createRevision, mod_revision: modRevision, version, ...jsonLeaseId(record) };
}

export function jsonLeaseId({ leaseId, wideLeaseId }: KeyRecord): Json {
  return leaseId === 0 ? {} : { lease: leaseId, ...(wideLeaseId && { etcd_lease: wideLeaseId }) };
}
