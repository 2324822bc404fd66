import type { Options } from "yargs";
import type { Entry } from "../../data/entry.ts";
import type { ImportMode, Tally } from "../../data/importer.ts";
import { Importer } from "../../data/importer.ts";
import { filePieces } from "../../files/file-pieces.ts";
import { IMPORT_FORMATS, type ImportFormat } from "../../intake/format.ts";
import type { Command, Run } from "../../program/command.ts";
import { usageError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { withClient } from "../../session/session.ts";
import { jsonBytes, showKey } from "../../syntax/key-text.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";
import { shortened } from "../../terminal/shortened.ts";
import { FENCE_OPTION, fencedOptionsOf } from "./data-options.ts";

/** Keys that a dry run shows, as they were understood. */
const SHOWN_KEYS = 5;
const SHOWN_CHARACTERS = 60;

const MODE_OPTIONS: Readonly<Record<string, Options>> = {
  "if-absent": { type: "boolean", describe: "leave keys alone that are there already" },
  overwrite: { type: "boolean", describe: "replace the values of keys that are there already" },
  "dry-run": { type: "boolean", describe: "read all lines and say what would be done, and do nothing" },
};

/** `kvcli import < FILE`. */
export const importCommand: Command = {
  usage: "import",
  describe: "put the keys of an export of kvd, or of another program; again goes on where it ended",
  options: {
    ...MODE_OPTIONS,
    ...FENCE_OPTION,
    file: { alias: "f", type: "string", describe: "read this file instead of stdin" },
    format: {
      type: "string",
      choices: IMPORT_FORMATS,
      describe: "what it is; by default its beginning tells",
    },
  },
  examples: [
    ["$0 import < all.jsonl", "stops at a key that is there with another value"],
    ["$0 import --if-absent < all.jsonl", "new keys alone"],
    [
      "$0 import --overwrite --dry-run < all.jsonl",
      "what it would do, and how the first keys are understood",
    ],
    [
      "consul kv export | $0 import -f -",
      "etcdctl get --prefix '' -w json, redis-cli --csv HGETALL and CSV, too",
    ],
  ],
  run: importKeys,
};

async function importKeys(run: Run): Promise<Result> {
  const mode = modeOf(run);
  const isDryRun = run.args.flag("dry-run");
  const change = fencedOptionsOf(run.args);
  const isQuiet = run.args.flag("quiet");
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const first: Entry[] = [];
  const { entriesIn } = await import("../../intake/entries.ts");
  const { entries, format, doubt } = await entriesIn(piecesOf(run), formatOption(run));
  if (doubt !== undefined && !isQuiet) run.terminal.err(`kvcli: ${doubt}\n`);
  const tally = await withClient(run, async (client) => {
    const importer = new Importer(client, { mode, isDryRun, change });
    try {
      for await (const { entry, where } of entries) {
        await importer.add(entry, where);
        if (first.length < SHOWN_KEYS) first.push(entry);
        if (!isQuiet) progress.show(undefined, `read up to ${where}`);
      }
    } finally {
      // What stands before a damaged line is done.
      await importer.settle();
    }
    return importer.finish();
  }).finally(() => progress.clear());
  return resultOf({ ...tally, format, first: isDryRun ? first : undefined });
}

function formatOption({ args }: Run): ImportFormat | undefined {
  return IMPORT_FORMATS.find((name) => name === args.optionalText("format"));
}

function piecesOf({ args, terminal }: Run): AsyncIterable<Uint8Array> {
  const file = args.optionalText("file");
  return file === undefined || file === "-" ? terminal.input() : filePieces(file);
}

function modeOf({ args }: Run): ImportMode {
  if (args.flag("if-absent") && args.flag("overwrite"))
    throw usageError("--if-absent and --overwrite exclude each other; name one");
  if (args.flag("if-absent")) return "if-absent";
  return args.flag("overwrite") ? "overwrite" : "same";
}

interface Imported extends Tally {
  readonly format: ImportFormat;
  /** Of a dry run: the first entries. */
  readonly first: readonly Entry[] | undefined;
}

function resultOf({ put, kept, leased, format, first }: Imported): Result {
  const understood = first?.map(([key, value]) => ({
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
  }));
  const dry = understood === undefined ? {} : { format, first: understood };
  const leftOut = leased === 0 ? "" : `, ${leased} of leases left out`;
  const would = first === undefined ? "put" : "would be put";
  const samples = (first ?? []).map(
    ([key, value]) => `  ${showKey(key)} = ${shortened(showKey(value), SHOWN_CHARACTERS)}\n`,
  );
  return {
    kind: "import",
    json: { dry_run: first !== undefined, put, kept, left_out: leased, ...dry },
    text: [
      `${put} keys ${would}, ${kept} kept as they are${leftOut}\n`,
      samples.length === 0 ? "" : [`read as ${format}, beginning with\n`, samples],
    ],
    value: `${put}\n`,
  };
}
