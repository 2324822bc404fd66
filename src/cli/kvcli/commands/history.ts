import { usageError } from "../../../core/base/program-error.ts";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { READ_OPTIONS } from "../data/data-options.ts";
import { DECODE_OPTIONS } from "../kube/options.ts";

const KEY_ONLY = ["limit", "before", ...Object.keys({ ...READ_OPTIONS, ...DECODE_OPTIONS })];

/** `kvcli history KEY`: lists changes. */
export const historyCommand: Command = {
  usage: "history [key]",
  data: ["key"],
  describe: "list who changed a key or prefix, and when",
  details:
    "A backup supplies the changes that the cluster no longer has. Those of a key are listed newest first. With --prefix or --since " +
    "they are listed oldest first, and --limit, --before, --decode and the consistency options do not apply. If no change is found, " +
    "the exit code is 1, or 5 if a part of the period could not be read.",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    prefix: { type: "string", describe: "all keys with this prefix; '' matches every key" },
    since: { type: "string", describe: "start at this time [7d]" },
    from: {
      type: "string",
      describe:
        "the backup directory or rclone remote for older changes [$KVD_BACKUP_DIR, or this machine's]",
    },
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
  const misplaced = KEY_ONLY.find((name) => isPeriod && args.has(name));
  if (misplaced !== undefined) throw usageError(`--${misplaced} cannot be used with --prefix or --since`);
  // Loaded on demand, because they pull in LMDB.
  if (isPeriod) return (await import("../past/period-history.ts")).periodHistory(run);
  return (await import("../past/key-history.ts")).keyHistory(run);
}
