import type { UsageEntry } from "../../../client/replies.ts";
import { USAGE_DEPTH_MAX, USAGE_LIMIT_MAX } from "../../../core/base/limits.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { addUsage, NO_USAGE, type Usage } from "../../../core/kv/history/usage.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { formatBytes } from "../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { ownPrefix } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../shared/syntax/key-options.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { READ_OPTIONS, readOptionsOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";

const HEADER = ["KEYS", "BYTES", "OLD-VALUES", "OLD-BYTES"];

/** A line of the tree. */
interface Line {
  readonly usage: Usage;
  readonly name: string;
}

/** `kvcli du [PREFIX]`. */
export const duCommand: Command = {
  usage: "du [prefix]",
  data: ["prefix"],
  describe: "show space usage by prefix, including history",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; defaults to all readable keys" },
  },
  options: {
    depth: {
      alias: "d",
      type: "string",
      describe: "the number of prefix levels; 0 shows only the total [2]",
    },
    separator: { type: "string", describe: "the character that separates prefix levels [/]" },
    limit: { type: "string", describe: "the number of largest entries to show per prefix [10]" },
    all: { alias: "a", type: "boolean", describe: "show individual keys as well as prefixes" },
    ...KEY_OPTIONS,
    ...READ_OPTIONS,
  },
  examples: [
    ["$0 du", "show the largest prefixes; OLD counts overwritten and deleted values in the history"],
    ["$0 du app/ -a -d 1", "show the largest keys and prefixes directly under app/"],
    ["$0 du --separator : -o json", "split keys such as user:42:name, and report exact byte counts"],
  ],
  run: timeLimited(du),
};

async function du(run: Run): Promise<Result> {
  const { args, terminal } = run;
  const prefixText = args.optionalText("prefix");
  const named = prefixText ? keyBoundOf(args, prefixText) : undefined;
  const separatorText = args.optionalText("separator");
  const separator = separatorText === undefined ? undefined : keyBoundOf(args, separatorText);
  if (separator !== undefined && separator.length !== 1)
    throw usageError(
      `--separator: '${showKey(separator)}' must be a single byte; specify a character such as / or :`,
    );
  const progress = new ProgressLine(terminal, () => performance.now());
  const options = {
    ...readOptionsOf(run),
    depth: args.integer("depth", 0, USAGE_DEPTH_MAX),
    limit: args.integer("limit", 1, USAGE_LIMIT_MAX),
    separator,
    keys: args.flag("all"),
    onProgress: ({ keys, historyValues }: Usage) => {
      if (!args.flag("quiet"))
        progress.show(undefined, `${keys} keys and ${historyValues} old values so far`);
    },
  };
  const root = await withPrefixClient(run, async (client) =>
    client.usage({ ...options, prefix: named ?? (await ownPrefix(run, client)) }),
  ).finally(() => progress.clear());
  const lines = [{ usage: root, name: showKey(root.name) || "(all keys)" }, ...linesBelow(root, "  ")];
  return { kind: "usage", json: entryJson(root), text: tableOf(lines) };
}

function linesBelow(parent: UsageEntry, indent: string): readonly Line[] {
  const lines = parent.children.flatMap((child) => [
    { usage: child, name: `${indent}${showKey(child.name.subarray(parent.name.length))}` },
    ...linesBelow(child, `${indent}  `),
  ]);
  const listed = parent.children.reduce(addUsage, NO_USAGE);
  const usage = {
    keys: parent.keys - listed.keys,
    bytes: parent.bytes - listed.bytes,
    historyValues: parent.historyValues - listed.historyValues,
    historyBytes: parent.historyBytes - listed.historyBytes,
  };
  const hasRemainder = lines.length > 0 && usage.keys + usage.historyValues > 0;
  return hasRemainder ? [...lines, { usage, name: `${indent}(the rest)` }] : lines;
}

/** The names come last, so that a long one does not misalign the numbers. */
function tableOf(lines: readonly Line[]): string {
  const rows = lines.map(({ usage, name }) => ({
    cells: [
      `${usage.keys}`,
      formatBytes(usage.bytes),
      `${usage.historyValues}`,
      formatBytes(usage.historyBytes),
    ],
    name,
  }));
  const widths = HEADER.map((title, column) =>
    rows.reduce((width, { cells }) => Math.max(width, cells[column]?.length ?? 0), title.length),
  );
  const aligned = (cell: string, column: number): string => cell.padStart(widths[column] ?? 0);
  return [{ cells: HEADER, name: "PREFIX" }, ...rows]
    .map(({ cells, name }) => `${[...cells.map(aligned), name].join("  ")}\n`)
    .join("");
}

function entryJson(entry: UsageEntry): Json {
  return {
    ...jsonBytes("name", entry.name),
    keys: entry.keys,
    bytes: entry.bytes,
    history_values: entry.historyValues,
    history_bytes: entry.historyBytes,
    children: entry.children.map(entryJson),
  };
}
