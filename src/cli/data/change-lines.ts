import type { KeyChange, WatchEvent } from "../../client/replies.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import type { OutputFormat, Run } from "../program/command.ts";
import { print, printJson } from "../session/session.ts";
import { jsonBytes, showKey } from "../syntax/key-text.ts";
import { shortened } from "../terminal/shortened.ts";
import { columnsOf } from "../terminal/table.ts";
import { jsonRecord } from "../verbs/kvcli/data-options.ts";

/** With its name. */
const VALUE_CHARACTERS_MIN = 20;

/** Prints one event of a watch, on a line of its own. */
export function printEvent(run: Run, event: WatchEvent, format: OutputFormat): void {
  if (event.kind !== "progress") return printChange(run, event, { format, previous: event.previous });
  if (format === "json") printJson(run, "progress", { revision: event.revision });
  else if (format === "table") print(run, `progress  rev=${event.revision}\n`);
}

interface Form {
  readonly format: OutputFormat;
  readonly previous?: KeyRecord | undefined;
}

/** Prints a change of a key, on a line of its own; as `value` only puts have one. */
export function printChange(run: Run, change: KeyChange, { format, previous }: Form): void {
  switch (format) {
    case "json":
      return printJson(run, "change", {
        change: change.kind,
        ...jsonBytes("key", change.key),
        revision: change.revision,
        previous_revision: change.previousRevision,
        ...(change.kind === "put" ? jsonRecord(change.record) : {}),
        ...(previous === undefined ? {} : { previous: jsonRecord(previous) }),
      });
    case "table":
      return print(run, `${changeLine(change, previous, columnsOf(run.terminal))}\n`);
    case "value":
      if (change.kind === "delete") return;
      print(run, change.record.value);
      return print(run, "\n");
  }
}

/** Values are cut where the line would not fit the terminal. */
function changeLine(change: KeyChange, previous: KeyRecord | undefined, columns: number): string {
  const parts = [`${change.kind} ${showKey(change.key)}`, `rev=${change.revision}`];
  const values: string[] = [];
  if (change.kind === "put") {
    parts.push(`version=${change.record.version}`);
    values.push(`value=${showKey(change.record.value)}`);
  }
  if (previous !== undefined) values.push(`previous=${showKey(previous.value)}`);
  const room = Math.floor((columns - parts.join("  ").length) / values.length) - 2;
  return [...parts, ...values.map((value) => shortened(value, Math.max(VALUE_CHARACTERS_MIN, room)))].join(
    "  ",
  );
}
