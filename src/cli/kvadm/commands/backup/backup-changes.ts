import { printable } from "../../../../system/text/key-text.ts";
import { contentsOf, showSpan, showUncertainty } from "../../../../tools/backup/restore/contents.ts";
import { authorName, talliesOf } from "../../../../tools/backup/restore/tallies.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { tableText, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import {
  BACKUP_POSITIONAL,
  backupTimeOption,
  IDENTITY_OPTION,
  identitiesOf,
  readBackup,
} from "../../../shared/syntax/backup-options.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../../shared/syntax/key-options.ts";

export const backupChanges: Command = {
  usage: "changes <directory>",
  describe: "summarize changes by author and time",
  details: "Use the counts of written and deleted keys to choose a point in time to restore.",
  positionals: BACKUP_POSITIONAL,
  options: {
    prefix: { type: "string", describe: "only keys with this prefix" },
    since: { type: "string", describe: "start time: 10m (ago), 14:05 (local) or an ISO time" },
    until: { type: "string", describe: "end time" },
    ...KEY_OPTIONS,
    ...IDENTITY_OPTION,
  },
  examples: [
    ["$0 backup changes /srv/kvd-backup --prefix app/ --since 2d", "find out who deleted app/, and when"],
  ],
  run: timeLimited(changes),
};

async function changes(run: Run): Promise<Result> {
  const { args } = run;
  const prefix = keyBoundOf(args, args.optionalText("prefix") ?? "");
  const identities = await identitiesOf(run);
  const { tallies, filter, ...contents } = await readBackup(run, (listed, job) =>
    listed.despitePruning(async (directory) => {
      const sinceMs = (await backupTimeOption(run, "since", directory))?.getTime() ?? 0;
      const untilMs =
        (await backupTimeOption(run, "until", directory))?.getTime() ?? Number.POSITIVE_INFINITY;
      const filter = { prefix, sinceMs, untilMs };
      return {
        filter,
        tallies: await talliesOf({ directory, identities, job }, filter),
        ...contentsOf(directory),
      };
    }),
  );
  const authors = tallies.map(({ change, count, author, firstMs, lastMs }) => {
    const [first, last] = [new Date(firstMs).toISOString(), new Date(lastMs).toISOString()];
    return { change, count, author: author ?? null, first, last };
  });
  const rows = authors.map(({ change, count, author, first, last }) => {
    return [`${count}`, change, author === null ? "-" : printable(authorName(author)), first, last];
  });
  const uncertainties = contents.uncertainties.filter(
    ({ fromMs, untilMs }) => fromMs < filter.untilMs && untilMs > filter.sinceMs,
  );
  for (const uncertainty of uncertainties) warn(run, showUncertainty(uncertainty));
  const spans = contents.spans.filter(({ fromMs, untilMs }) => fromMs < untilMs);
  return {
    kind: "backup_changes",
    json: { authors },
    text: [
      tableText(run, ["KEYS", "CHANGE", "BY", "FIRST", "LAST"], rows),
      "\n",
      ...spans.map((span) => `the backup covers ${showSpan(span)}\n`),
    ],
  };
}
