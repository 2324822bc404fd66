import { type Stats, statSync } from "node:fs";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { hasPrefix } from "../../../core/kv/shards/shard.ts";
import { printable, showKey } from "../../../system/text/key-text.ts";
import { checkedPath } from "../../../system/text/path-text.ts";
import { readDirectory, refuseEscapingSource } from "../../../tools/apply/directory.ts";
import { Source } from "../../../tools/apply/source.ts";
import type { FoundEntry } from "../../../tools/import/entry.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { withEntries } from "../data/import-source.ts";
import { prefixOf } from "../data/prefix-client.ts";

/** Reads and merges the directories and files. A source of stored keys stays empty until its `addStored`. */
export async function sourceOf(run: Run): Promise<Source> {
  const { args } = run;
  const paths = args.texts("source");
  const prefix = prefixOf(args, "prefix");
  if (paths.length > 0 === isStored(args))
    throw usageError(
      "specify either directories and files, with - for standard input, or --from-prefix or --rev",
    );
  if (isStored(args)) return storedSource(args, prefix);
  const layers: Source[] = [];
  for (const path of paths)
    layers.push(
      await layerOf({ ...run, args: args.with("file", path) }, prefix, layers.at(-1)).catch(
        (error: unknown) => {
          if (paths.length > 1 && error instanceof ProgramError && !error.message.includes(path))
            error.message = `${printable(path)}: ${error.message}`;
          throw error;
        },
      ),
    );
  // A step that failed to write its file must not prune that file's settings.
  const empty =
    paths[
      layers.findIndex(
        ({ values, roles }) => values.size === 0 && roles.values().every((role) => role === "hidden"),
      )
    ];
  if (empty !== undefined && paths.length > 1 && args.flag("prune") && !args.flag("allow-empty"))
    throw usageError(
      `nothing was changed: ${printable(empty)} has no keys; if that is right, add --allow-empty`,
    );
  return layers.reduce((earlier, later) => later.layOver(earlier));
}

export function isStored(args: Arguments): boolean {
  return args.has("from-prefix") || args.has("rev");
}

function storedSource(args: Arguments, prefix: Uint8Array): Source {
  const needless = ["strip", "format", "split-lists"].find((name) => args.has(name));
  if (needless !== undefined) throw usageError(`--${needless} is for files, not for stored keys`);
  if (!args.has("from-prefix")) return new Source(prefix, prefix);
  const from = prefixOf(args, "from-prefix");
  if (hasPrefix(from, prefix) || hasPrefix(prefix, from))
    throw usageError(`${showKey(from)} and ${showKey(prefix)} overlap: choose two separate prefixes`);
  return new Source(prefix, from);
}

async function layerOf(run: Run, prefix: Uint8Array, before: Source | undefined): Promise<Source> {
  const { args } = run;
  const path = args.text("file");
  const strip = args.has("strip") ? keyBoundOf(args, args.text("strip")) : EMPTY_BYTES;
  const source = new Source(prefix, strip, before);
  const found = path === "-" ? undefined : statsOf(checkedPath(path, "the source"));
  if (found?.isDirectory() || found?.isFile()) refuseEscapingSource(path);
  if (found?.isDirectory()) {
    if (args.has("format") && args.texts("source").length === 1)
      throw usageError("--format is for a file: the files of a directory are stored unchanged");
    readDirectory(path, (name, value) =>
      source.add(Buffer.from(name), value ?? EMPTY_BYTES, value ? undefined : "hidden"),
    );
  } else await readFile(run, source);
  if (!args.has("strip")) refuseDoubledPrefix(source);
  return source;
}

/** The reader of files explains why a path cannot be read. */
function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

function readFile(run: Run, source: Source): Promise<void> {
  const add = ({ entry: [name, value, { ttlMs, leaseId }], role, where }: FoundEntry): void => {
    if ((ttlMs ?? leaseId) !== undefined)
      throw usageError(
        `${where}: ${showKey(name)} has a lease or a TTL, which apply cannot keep: remove it, or use import`,
      );
    source.add(name, value, role, where);
  };
  return withEntries(run, add, async () => undefined, { splitsLists: run.args.flag("split-lists") });
}

/** An export has whole keys, and the same file could be meant to nest them. */
function refuseDoubledPrefix({ prefix, values }: Source): void {
  const doubled = keyText(prefix).repeat(2);
  if (values.size > 0 && values.keys().every((name) => name.startsWith(doubled)))
    throw usageError(
      `every name in the source already begins with ${showKey(prefix)}: add --strip ${showKey(prefix)}, or --strip '' to repeat the prefix`,
    );
}
