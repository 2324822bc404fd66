import type { Client } from "../../../client/client.ts";
import type { ReadOptions } from "../../../client/options.ts";
import type { KeyChange } from "../../../client/replies.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { notFound, usageError } from "../../../core/base/program-error.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { withClient } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { changeResult } from "../data/change-lines.ts";
import { keyOf, READ_OPTIONS, readOptionsOf } from "../data/data-options.ts";
import { DECODE_OPTIONS, decoderOf } from "../kube/options.ts";
import { atOf, tellRevisionAt } from "../past/points.ts";

const LIMIT_MAX = 1_000_000_000;
const KEY_ONLY = ["limit", "before", ...Object.keys({ ...READ_OPTIONS, ...DECODE_OPTIONS })];

/** `kvcli history KEY`: lists changes. Exits with code 1 if there are none. */
export const historyCommand: Command = {
  usage: "history [key]",
  data: ["key"],
  describe: "list who changed a key or prefix, and when",
  details:
    "A key's retained changes are listed newest first. With --prefix or --since, the changes are listed oldest first, " +
    "and a backup supplies those that the cluster no longer has; --limit, --before, --decode and the consistency options do not apply.",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    prefix: { type: "string", describe: "all keys with this prefix; '' matches every key" },
    since: { type: "string", describe: "start at this time [7d for a prefix]" },
    from: { type: "string", describe: "the backup for older changes [$KVD_BACKUP_DIR, or this machine's]" },
    ...IDENTITY_OPTION,
    ...READ_OPTIONS,
    limit: { type: "string", describe: "the maximum number of changes to show" },
    before: { type: "string", describe: "show only changes before this revision" },
    at: { type: "string", describe: `show only changes up to this time: ${TIME_FORMS}` },
    ...DECODE_OPTIONS,
  },
  examples: [
    ["$0 history app/cfg --limit 5", "the last five changes"],
    ["$0 history app/cfg -o json", "one JSON object per line"],
    ["$0 history --prefix app/ --since 7d", "every change of the last week"],
    ["$0 get app/cfg --rev 41", "read the value at revision 41"],
  ],
  run: timeLimited(history),
};

async function history(run: Run): Promise<ExitCode> {
  const { args } = run;
  if (args.has("key") === args.has("prefix")) throw usageError("specify either a key or --prefix P");
  const isPeriod = args.has("prefix") || args.has("since");
  const misplaced = (isPeriod ? KEY_ONLY : ["from", "identity"]).find((name) => args.has(name));
  if (misplaced !== undefined)
    throw usageError(`--${misplaced} ${isPeriod ? "cannot be used with" : "requires"} --prefix or --since`);
  // Loaded on demand, because it pulls in LMDB.
  if (isPeriod) return (await import("../past/period-history.ts")).periodHistory(run);
  const key = keyOf(args, args.text("key"));
  const limit = args.integer("limit", 1, LIMIT_MAX);
  const before = args.integer("before", 1, Number.MAX_SAFE_INTEGER);
  const options = {
    ...readOptionsOf(run),
    ...(limit === undefined ? {} : { limit }),
    ...(before === undefined ? {} : { before }),
    ...(await atOf(run, "before")),
  };

  const decoder = await decoderOf(run);
  const resultOf = decoder?.decodedChange ?? changeResult;
  let oldest: KeyChange | undefined;
  await withClient(run, async (client) => {
    await tellRevisionAt(run, client, { key, ...options });
    for await (const change of client.history(key, options)) {
      const previous = decoder && change.kind === "put" ? change.record : undefined;
      if (oldest !== undefined) printResult(run, resultOf(run, oldest, previous));
      oldest = change;
    }
    if (oldest === undefined) return;
    const showsPrevious = oldest.kind === "delete" || (decoder !== undefined && oldest.record.version > 1);
    const previous = showsPrevious ? await recordBefore(oldest, client, readOptionsOf(run)) : undefined;
    printResult(run, resultOf(run, oldest, previous));
  });
  if (oldest !== undefined) return EXIT_CODES.done;
  throw notFound(`${showKey(key)}: no changes found`, jsonBytes("key", key));
}

/** The record that a change replaced or deleted. It appears nowhere else if it predates the retained history. */
async function recordBefore(
  change: KeyChange,
  client: Client,
  options: ReadOptions,
): Promise<KeyRecord | undefined> {
  try {
    return (await client.get(change.key, { ...options, revision: change.revision - 1 })).record;
  } catch (error) {
    if (hasCode(error, "compacted")) return undefined;
    throw error;
  }
}
