import { usageError } from "../../../core/base/program-error.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { columnsOf, formatTable } from "../../../system/text/table.ts";
import { wrapped } from "../terminal/physical-lines.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { Run } from "./command.ts";
import type { Json, OutputFormat, Result, Text } from "./result.ts";
import { OUTPUT_FORMATS } from "./result.ts";

/** The flag overrides the environment, which overrides the command's default. */
export function formatOf(run: Run, byDefault: OutputFormat): OutputFormat {
  const named = namedFormat(run);
  if (named === undefined) return byDefault;
  if (named === "jsonl") return "json";
  return named === "raw" ? "value" : named;
}

/** The requested output format, if any. */
export function namedFormat(run: Run): (typeof OUTPUT_FORMATS)[number] | undefined {
  const text = run.args.optionalText("output") ?? run.terminal.environment["KVD_OUTPUT"];
  return choiceOf(text ?? "", OUTPUT_FORMATS);
}

/** Call this before a command runs, because the format is otherwise read only after its changes. */
export function refuseUnknownFormat(run: Run): void {
  const text = run.terminal.environment["KVD_OUTPUT"];
  if (namedFormat(run) === undefined && text)
    throw usageError(`KVD_OUTPUT: '${text}' is not one of ${OUTPUT_FORMATS.join(", ")}`);
}

/** Prints a result in the requested format. */
export function printResult(run: Run, result: Result): void {
  const text = render(run, result);
  print(run, result.toStderr === true && typeof text === "string" ? { note: text } : text);
}

function render(run: Run, { kind, json, items, text, value, byDefault = "table" }: Result): Text {
  const format = formatOf(run, byDefault);
  if (format === "table") return force(text);
  if (format === "value") return value ?? force(text);
  if (items !== undefined && namedFormat(run) === "jsonl") return force(items);
  const fields = typeof json === "function" ? json() : json;
  return kind === undefined ? `${JSON.stringify(fields)}\n` : jsonLine(kind, fields);
}

function force(text: Result["text"]): Text {
  return typeof text === "function" ? text() : text;
}

/** Prints text only in the table format, because the JSON result already has the same information. */
export function printForPeople(run: Run, text: Text): void {
  if (formatOf(run, "table") === "table") print(run, text);
}

/** Prints nothing under `--quiet`. */
export function print(run: Run, text: Text): void {
  if (text === "" || run.args.flag("quiet")) return;
  if (typeof text === "string" || text instanceof Uint8Array) run.terminal.out(text);
  else if ("note" in text) run.terminal.err(forErrorScreen(run.terminal, text.note));
  else for (const piece of text) print(run, piece);
}

/**
 * Prints a warning, also under `--quiet`. A warning may accompany only a result that is right without it:
 * `test/tidy/warnings.yaml` lists each one with the reason.
 */
export function warn({ terminal }: Pick<Run, "terminal">, message: string): void {
  terminal.err(forErrorScreen(terminal, `warning: ${message}\n`));
}

/** Word-wraps a message if stderr is a terminal. Otherwise each message stays on one line. */
export function forErrorScreen(terminal: Terminal, message: string): string {
  return terminal.isErrorTty ? wrapped(message, columnsOf(terminal), /^kv\w+: /) : message;
}

/** Formats an object as one line of JSON, with its kind and schema version. */
export function jsonLine(kind: string, fields: object): string {
  return `${JSON.stringify({ kind, v: 1, ...fields })}\n`;
}

export function printJson(run: Run, kind: string, fields: Json): void {
  print(run, jsonLine(kind, fields));
}

/** A table that fits the terminal, if stdout is one. */
export function tableText(run: Run, header: readonly string[], rows: readonly (readonly string[])[]): string {
  return formatTable(header, rows, columnsOf(run.terminal));
}
