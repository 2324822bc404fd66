import type { Options } from "yargs";
import { hinted, usageError } from "../../../core/base/program-error.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { shortened } from "../../../system/text/shortened.ts";
import type { FoundEntry, ImportEntry } from "../../../tools/import/entry.ts";
import type { ImportFormat } from "../../../tools/import/format.ts";
import { type ImportMode, importEntries, type Tally } from "../../../tools/import/importer.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { FENCE_OPTION, fencedOptionsOf } from "../data/data-options.ts";
import { FORMAT_OPTIONS, importFormatOf, LITERAL_OPTION, withEntries } from "../data/import-source.ts";

/** The number of parsed entries that a dry run shows. */
const SHOWN_KEYS = 5;
const SHOWN_CHARACTERS = 60;

const MODE_OPTIONS: Readonly<Record<string, Options>> = {
  "if-absent": { type: "boolean", describe: "skip existing keys" },
  overwrite: { type: "boolean", describe: "overwrite existing keys that differ" },
  "skip-leased": { type: "boolean", describe: "skip keys that belong to a lease or a Consul session" },
  "dry-run": { type: "boolean", describe: "validate the input against the cluster without writing" },
};

/** `kvcli import < FILE`. */
export const importCommand: Command = {
  usage: "import",
  describe: "import keys from kvd or another store",
  details:
    "Nothing is written if the input is invalid or conflicts with an existing key. Repeat the command to resume an interrupted import.",
  options: {
    ...MODE_OPTIONS,
    ...FENCE_OPTION,
    file: { alias: "f", type: "string", describe: "read this file instead of stdin" },
    ...FORMAT_OPTIONS,
    ...LITERAL_OPTION,
  },
  examples: [
    ["$0 import < all.jsonl", "stop if a key already exists with a different value"],
    ["$0 import --if-absent < all.jsonl", "only new keys"],
    ["$0 import --overwrite --dry-run < all.jsonl", "preview the import and its first entries"],
    ["$0 import -f settings.csv", "also .json, .env and .properties"],
    [
      "consul kv export | $0 import --format consul",
      "standard input is jsonl, unless --format names another",
    ],
  ],
  run: timeLimited(importKeys),
};

async function importKeys(run: Run): Promise<Result> {
  const mode = modeOf(run);
  const isDryRun = run.args.flag("dry-run");
  const change = fencedOptionsOf(run.args);
  const isQuiet = run.args.flag("quiet");
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const first: ImportEntry[] = [];
  const check = ({ entry, where }: FoundEntry): void => {
    const [key, , { leaseId }] = entry;
    if (leaseId !== undefined && !run.args.flag("skip-leased"))
      throw hinted(
        "leased",
        usageError(`${where}: ${showKey(key)} belongs to a lease, which cannot be imported`),
      );
    if (leaseId === undefined && first.length < SHOWN_KEYS) first.push(entry);
  };
  const tally = await withEntries(run, check, (entries) =>
    withClient(run, (client) =>
      importEntries(client, entries, {
        mode,
        isDryRun,
        change,
        warn: (message) => warn(run, message),
        onEntry: ({ where }, pass) => {
          if (!isQuiet)
            progress.show(undefined, `${pass === "write" ? "imported" : "checked"} up to ${where}`);
        },
      }),
    ),
  ).finally(() => progress.clear());
  return resultOf({ ...tally, format: importFormatOf(run), first: isDryRun ? first : undefined });
}

function modeOf({ args }: Run): ImportMode {
  if (args.flag("if-absent") && args.flag("overwrite"))
    throw usageError("--if-absent and --overwrite are mutually exclusive");
  if (args.flag("if-absent")) return "if-absent";
  return args.flag("overwrite") ? "overwrite" : "same";
}

interface Imported extends Tally {
  readonly format: ImportFormat;
  /** The first entries, in a dry run only. */
  readonly first: readonly ImportEntry[] | undefined;
}

function resultOf({ put, kept, leased, format, first }: Imported): Result {
  const understood = first?.map(([key, value]) => ({
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
  }));
  const dry = understood === undefined ? {} : { format, first: understood };
  const leftOut = leased === 0 ? "" : `, ${leased} leased keys skipped`;
  const would = first === undefined ? "put" : "would be put";
  const samples = (first ?? []).map(
    ([key, value]) => `  ${showKey(key)} = ${shortened(showKey(value), SHOWN_CHARACTERS)}\n`,
  );
  return {
    kind: "import",
    json: { dry_run: first !== undefined, put, kept, left_out: leased, ...dry },
    text: [
      `${put} keys ${would}, ${kept} unchanged${leftOut}\n`,
      samples.length === 0 ? "" : [`read as ${format}, beginning with\n`, samples],
    ],
    value: `${put}\n`,
  };
}
