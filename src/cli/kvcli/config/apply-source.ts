import { type Stats, statSync } from "node:fs";
import { refuseOpenPrefix } from "../../../client/live/document.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { checkedPath } from "../../../system/text/path-text.ts";
import { readDirectory, refuseEscapingSource } from "../../../tools/apply/directory.ts";
import { Source } from "../../../tools/apply/source.ts";
import type { FoundEntry } from "../../../tools/import/entry.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { withEntries } from "../data/import-source.ts";

/** Reads the directory or file. With `--from-prefix`, the source stays empty until its `addStored`. */
export async function sourceOf(run: Run): Promise<Source> {
  const { args } = run;
  const path = args.optionalText("source");
  if (!args.has("prefix"))
    throw usageError("--prefix is missing: specify the keys to change, as in --prefix app/");
  if ((path !== undefined) === args.has("from-prefix"))
    throw usageError("specify one source: a directory, a file, - for standard input, or --from-prefix");
  const prefix = prefixOf(args, "prefix");
  if (path === undefined) {
    if (args.has("strip")) throw usageError("--strip and --from-prefix are mutually exclusive");
    return new Source(prefix, prefixOf(args, "from-prefix"));
  }
  const source = new Source(prefix, args.has("strip") ? keyBoundOf(args, args.text("strip")) : EMPTY_BYTES);
  const found = path === "-" ? undefined : statsOf(checkedPath(path, "the source"));
  if (found?.isDirectory() || found?.isFile()) refuseEscapingSource(path);
  if (found?.isDirectory()) {
    if (args.has("format"))
      throw usageError("--format is for a file: the files of a directory are stored unchanged");
    readDirectory(path, (name, value) => source.add(Buffer.from(name), value));
  } else await readFile({ ...run, args: args.with("file", path) }, source);
  if (!args.has("strip")) refuseDoubledPrefix(source);
  return source;
}

export function prefixOf(args: Arguments, name: string): Uint8Array {
  const prefix = keyBoundOf(args, args.text(name));
  if (prefix.length === 0) throw usageError(`--${name} is empty: specify a prefix, such as app/`);
  if (args.text(name).endsWith("*")) throw usageError(`--${name}: omit the trailing * from the prefix`);
  refuseOpenPrefix(prefix);
  return prefix;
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
  const add = ({ entry: [name, value, { ttlMs, leaseId }], where }: FoundEntry): void => {
    if ((ttlMs ?? leaseId) !== undefined)
      throw usageError(
        `${where}: ${showKey(name)} has a lease or a TTL, which apply cannot keep: remove it, or use import`,
      );
    source.add(name, value, where);
  };
  return withEntries(run, add, async () => undefined, "tree");
}

/** An export has whole keys, and the same file could be meant to nest them. */
function refuseDoubledPrefix({ prefix, values }: Source): void {
  const doubled = keyText(prefix).repeat(2);
  if (values.size > 0 && values.keys().every((name) => name.startsWith(doubled)))
    throw usageError(
      `every name in the source already begins with ${showKey(prefix)}: add --strip ${showKey(prefix)}, or --strip '' to repeat the prefix`,
    );
}
