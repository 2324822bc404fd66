import { existsSync } from "node:fs";
import { usageError } from "../../../core/base/program-error.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Arguments, Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { namedFormat, warn } from "../../shared/program/output.ts";
import { ownPrefix } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { PAGE_OPTIONS, pageOf, READ_OPTIONS, REVISION_OPTION, readOptionsOf } from "../data/data-options.ts";
import { type ItemView, printItems } from "../data/item-lines.ts";
import { pagesUpTo } from "../data/pages-up-to.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { jsonMetadata } from "../data/record-text.ts";
import { pastOf, tellRevisionAt } from "../past/points.ts";

const SEPARATOR = "/";

/** `kvcli ls [PREFIX]`. */
export const lsCommand: Command = {
  usage: "ls [prefix]",
  data: ["prefix"],
  aliases: ["keys"],
  describe: "list keys in byte order",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; defaults to all readable keys" },
  },
  options: {
    ...KEY_OPTIONS,
    ...READ_OPTIONS,
    ...REVISION_OPTION,
    ...PAGE_OPTIONS,
    long: { alias: "l", type: "boolean", describe: "with revision, version and size" },
    tree: { type: "boolean", describe: "show a tree, split at slashes" },
  },
  examples: [
    ["$0 ls app/ --limit 10", "list the first ten keys under app/"],
    ["$0 ls app/ --limit 10 --after app/k", "list the next ten keys after app/k"],
    ["$0 ls -l", "all keys, with details"],
    ["$0 ls -o jsonl", "one JSON object per line"],
  ],
  run: timeLimited(ls),
};

async function ls(run: Run): Promise<ExitCode> {
  const isLong = run.args.flag("long");
  const isTree = run.args.flag("tree");
  if (isLong && isTree) throw usageError("--long and --tree are mutually exclusive");
  if (isTree && (namedFormat(run) ?? "table") !== "table")
    throw usageError("--tree requires the table format; omit -o");
  const args = withoutStar(run);
  const named = pageOf(args);
  const count = await withPrefixClient({ ...run, args }, async (client) => {
    const { limit, ...interval } = args.optionalText("prefix")
      ? named
      : pageOf(args, await ownPrefix(run, client));
    const options = { ...interval, ...readOptionsOf(run), ...(await pastOf(run)), keysOnly: !isLong };
    await tellRevisionAt(run, client, options);
    const pages = pagesUpTo(client, options, limit);
    return printItems(run, pages, viewOf(isLong, isTree));
  });
  const prefix = run.args.optionalText("prefix") ?? "";
  // Handles `keys *` expanded by the shell in a directory with one file.
  if (count === 0 && isPattern(run) && existsSync(prefix))
    warn(run, `no key begins with '${prefix}', which matches a local file: quote the *`);
  return EXIT_CODES.done;
}

/** Whether the command was called in redis-cli style: `keys app/*`. */
function isPattern({ argv }: Run): boolean {
  return argv.some((word) => word.toLowerCase() === "keys") && !argv.includes("ls");
}

/** Converts a pattern argument to a prefix. */
function withoutStar(run: Run): Arguments {
  const pattern = run.args.optionalText("prefix");
  if (pattern === undefined || !isPattern(run)) return run.args;
  const prefix = pattern.replace(/\*$/, "");
  if (/[*?[]/.test(prefix))
    throw usageError(`'${pattern}': only a trailing * is supported; kvcli ls PREFIX lists keys by prefix`);
  return run.args.with("prefix", prefix);
}

function viewOf(isLong: boolean, isTree: boolean): ItemView {
  const tree = new KeyTree();
  const short = ({ key }: RangeItem) => (isTree ? [tree.linesOf(showKey(key)).join("\n")] : [showKey(key)]);
  return {
    kinds: { all: "keys", one: "key" },
    ...(isLong ? { header: ["KEY", "REV", "VERSION", "BYTES"], row: longRow } : { row: short }),
    json: ({ key, record, timeLeftMs }) => ({
      ...jsonBytes("key", key),
      ...jsonMetadata(record),
      ...(timeLeftMs === undefined ? {} : { ttl_ms: timeLeftMs }),
      ...(isLong ? { value_bytes: record.value.length } : {}),
    }),
    value: ({ key }) => key,
  };
}

function longRow({ key, record }: RangeItem): readonly string[] {
  return [showKey(key), `${record.modRevision}`, `${record.version}`, `${record.value.length}`];
}

/**
 * Renders sorted keys as a tree, split at slashes. Each folder appears once, with its contents indented by two
 * spaces.
 */
export class KeyTree {
  #path: readonly string[] = [];

  /** Returns the lines that the next key adds. Keys must arrive in order. */
  linesOf(key: string): readonly string[] {
    const parts = key.split(SEPARATOR);
    const folders = parts.slice(0, -1);
    const leaf = parts.at(-1) ?? "";
    let shared = 0;
    while (shared < folders.length && folders[shared] === this.#path[shared]) shared++;
    const lines = folders.slice(shared).map((name, at) => `${indent(shared + at)}${name}${SEPARATOR}`);
    this.#path = folders;
    // A key that ends with a slash is the folder itself.
    return leaf === "" ? lines : [...lines, `${indent(folders.length)}${leaf}`];
  }
}

function indent(depth: number): string {
  return "  ".repeat(depth);
}
