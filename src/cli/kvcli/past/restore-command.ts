import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { KeysOptions, PastPoint } from "../../../client/options.ts";
import type { Restore } from "../../../client/past/restore.ts";
import { formatRevisions } from "../../../client/past/revisions.ts";
import { showKey } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import { quoteWord } from "../../shared/program/error-report.ts";
import type { Json } from "../../shared/program/result.ts";
import { demandYes, notConfirmed } from "../../shared/terminal/confirmation.ts";

/** Without these options, the command might target another cluster. */
const CONNECTION_OPTIONS = ["endpoints", "key-file", "context"];

/** The command line that restores these keys to `point`. It is safe to paste into a shell. */
export function restoreCommandLine(
  run: Run,
  keys: KeysOptions,
  point: PastPoint,
  ...more: readonly string[]
): string {
  const { key, prefix, start, end } = keys;
  const words = keyWords(
    [key, prefix, start, end].flatMap((bytes) => (bytes === undefined ? [] : [bytesOf(bytes)])),
  );
  return commandLine(run, [
    "restore",
    ...(key === undefined ? [prefix === undefined ? "--range" : "--prefix"] : []),
    ...words,
    ...(point instanceof Date ? ["--at", point.toISOString()] : ["--rev", formatRevisions(point)]),
    ...more,
  ]);
}

/** Keys as arguments, followed by the options that they need. */
export function keyWords(keys: readonly Uint8Array[]): readonly string[] {
  // An argument with a leading dash would be parsed as an option, and a star as a pattern.
  const shown = keys.map((key) => showKey(key).replace(/^-/, "\\x2d").replaceAll("*", "\\x2a"));
  return [
    ...shown,
    ...(shown.includes("") ? ["--all"] : []),
    ...(shown.some((word) => word.includes("\\")) ? ["-k", "escaped"] : []),
  ];
}

/** A kvcli command line that targets the same cluster as this run. */
export function commandLine({ args }: Run, words: readonly string[]): string {
  const connection = CONNECTION_OPTIONS.flatMap((name) =>
    args.has(name) ? [`--${name}`, args.text(name)] : [],
  );
  return ["kvcli", ...words, ...connection].map(quoteWord).join(" ");
}

export async function confirmChange({ args, terminal }: Run, question: string): Promise<void> {
  if (args.flag("yes")) return;
  if (!terminal.isInteractive)
    throw notConfirmed("nothing was changed: --yes is required in non-interactive mode");
  await demandYes(terminal, question);
}

export function revisionFields({ from, seen }: Restore): Json {
  return { from: from === undefined ? null : formatRevisions(from), seen: formatRevisions(seen) };
}
