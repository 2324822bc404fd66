import type { Entry } from "../../data/entry.ts";
import { filePieces } from "../../files/file-pieces.ts";
import type { Command, Run } from "../../program/command.ts";
import { usageError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { withClient } from "../../session/session.ts";
import { CHANGE_OPTIONS, fencedOptionsOf, KEY_OPTIONS, keyOf, readValue } from "./data-options.ts";

/** `kvcli mput KEY=VALUE...` or `-f FILE`: all of them or none. */
export const mputCommand: Command = {
  usage: "mput [entries..]",
  describe: "store several keys at once, all or none, at one revision",
  positionals: {
    entries: {
      type: "string",
      array: true,
      describe: "KEY=VALUE; the first = ends the key; - as value reads stdin, @FILE a file",
    },
  },
  options: {
    ...KEY_OPTIONS,
    ...CHANGE_OPTIONS,
    file: {
      alias: "f",
      type: "string",
      describe: "a file of JSON lines, or of another format that import reads; - is stdin",
    },
  },
  examples: [
    ["$0 mput a=1 b=2", "two keys at one revision"],
    [
      `echo '{"key":"a","value":"1"}' | $0 mput -f -`,
      "key or key_b64, value or value_b64, and ttl_ms or lease, a line each",
    ],
  ],
  run: mput,
};

async function mput(run: Run): Promise<Result> {
  const entries = await entriesOf(run);
  const options = fencedOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.putAll(entries, options));
  return {
    kind: "mput",
    json: { count: reply.count, revision: reply.revision, served_by: reply.servedBy },
    text: `${reply.count === 1 ? "1 key" : `${reply.count} keys`}  rev=${reply.revision}\n`,
    value: `${reply.revision}\n`,
  };
}

async function entriesOf(run: Run): Promise<readonly Entry[]> {
  const typed = run.args.texts("entries");
  const file = run.args.optionalText("file");
  if (file !== undefined && typed.length > 0) throw usageError("entries and --file exclude each other");
  const entries =
    file === undefined
      ? await Promise.all(typed.map((entry) => typedEntry(run, entry)))
      : await entriesOfFile(run, file);
  if (entries.length === 0) throw usageError("nothing to put; name KEY=VALUE, or a file of JSON lines by -f");
  return entries;
}

async function entriesOfFile(run: Run, file: string): Promise<readonly Entry[]> {
  const found: Entry[] = [];
  const { entriesIn } = await import("../../intake/entries.ts");
  const { entries, doubt } = await entriesIn(file === "-" ? run.terminal.input() : filePieces(file));
  if (doubt !== undefined && !run.args.flag("quiet")) run.terminal.err(`kvcli: ${doubt}\n`);
  for await (const { entry } of entries) found.push(entry);
  return found;
}

async function typedEntry(run: Run, entry: string): Promise<Entry> {
  const end = entry.indexOf("=");
  if (end === -1) throw usageError(`'${entry}' is not KEY=VALUE`);
  return [keyOf(run.args, entry.slice(0, end)), await readValue(run, entry.slice(end + 1)), {}];
}
