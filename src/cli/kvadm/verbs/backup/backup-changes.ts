import { BackupDirectory } from "../../../../backup/format/backup-directory.ts";
import { blocksIn, type SavedChange } from "../../../../backup/format/change-file.ts";
import { type Reading, withContent } from "../../../../backup/format/file-content.ts";
import { showSpan, spansOf } from "../../../../backup/restore/restore-plan.ts";
import { hasBytesAt } from "../../../../base/bytes.ts";
import type { Author } from "../../../../kv/history/authors.ts";
import { printable } from "../../../../text/key-text.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { runJob } from "../../../shared/program/job.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { IDENTITY_OPTION, identitiesOf } from "../../../shared/syntax/backup-options.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../../shared/syntax/key-options.ts";
import { momentOption } from "../../../shared/syntax/moment-option.ts";

export const backupChanges: Command = {
  usage: "changes <directory>",
  describe: "show who has put and deleted how many keys, and when; it tells which moment to restore",
  positionals: { directory: { type: "string", describe: "the directory of kvadm backup run --to" } },
  options: {
    prefix: { type: "string", describe: "only keys with this prefix" },
    since: { type: "string", describe: "only from this time on: 10m (ago), 14:05 (local) or an ISO time" },
    until: { type: "string", describe: "only up to this time" },
    ...KEY_OPTIONS,
    ...IDENTITY_OPTION,
  },
  examples: [
    ["$0 backup changes /srv/kvd-backup --prefix app/ --since 2d", "who has deleted app/, and when"],
  ],
  run: changes,
};

interface Filter {
  readonly prefix: Uint8Array;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The changes of one kind by one author. */
interface Tally {
  readonly change: "put" | "delete";
  readonly author: Author | undefined;
  count: number;
  firstMs: number;
  lastMs: number;
}

async function changes(run: Run): Promise<Result> {
  const { args } = run;
  const filter = {
    prefix: keyBoundOf(args, args.optionalText("prefix") ?? ""),
    sinceMs: momentOption(args, "since")?.getTime() ?? 0,
    untilMs: momentOption(args, "until")?.getTime() ?? Number.POSITIVE_INFINITY,
  };
  const directory = BackupDirectory.existing(args.text("directory"));
  const identities = await identitiesOf(run);
  const tallies = await runJob(run, "nothing was changed", (job) =>
    talliesOf({ directory, identities, job }, filter),
  );
  const authors = tallies.map(({ change, count, author, firstMs, lastMs }) => {
    const [first, last] = [new Date(firstMs).toISOString(), new Date(lastMs).toISOString()];
    return { change, count, author: author ?? null, first, last };
  });
  const rows = authors.map(({ change, count, author, first, last }) => {
    return [`${count}`, change, author === null ? "-" : printable(nameOf(author)), first, last];
  });
  const spans = spansOf(directory).filter(({ fromMs, untilMs }) => fromMs < untilMs);
  return {
    kind: "backup_changes",
    json: { authors },
    text: [
      tableText(run, ["KEYS", "CHANGE", "BY", "FIRST", "LAST"], rows),
      "\n",
      ...spans.map((span) => `the backup has the changes of ${showSpan(span)}\n`),
    ],
  };
}

/** Oldest first. Rejects with BackupDamage. */
async function talliesOf(reading: Reading, { prefix, sinceMs, untilMs }: Filter): Promise<readonly Tally[]> {
  const { directory, job } = reading;
  const tallies = new Map<string, Tally>();
  const isWanted = ({ key, timeMs }: SavedChange): boolean =>
    timeMs >= sinceMs && timeMs <= untilMs && hasBytesAt(key, 0, prefix);
  for (const { name, count } of directory.folders) {
    for (let index = 1; index < count; index++) {
      job.onProgress(index / count, `${name}: ${index} of ${count} files read`);
      // A file's changes go on beyond its record's time, but not beyond that of the next record.
      if (index + 1 < count && directory.record(name, index + 1).until_ms < sinceMs) continue;
      const record = directory.record(name, index);
      await directory.check(record, job.signal);
      await withContent(record, reading, async (pieces) => {
        for await (const block of blocksIn(pieces))
          for (const one of block.filter(isWanted)) add(tallies, one);
      });
    }
  }
  return [...tallies.values()].sort((left, right) => left.firstMs - right.firstMs);
}

function add(tallies: Map<string, Tally>, { put, author, timeMs }: SavedChange): void {
  const change = put === undefined ? "delete" : "put";
  const name = `${change} ${author && nameOf(author)}`;
  const tally = tallies.get(name) ?? { change, author, count: 0, firstMs: timeMs, lastMs: timeMs };
  tallies.set(name, tally);
  tally.count++;
  tally.firstMs = Math.min(tally.firstMs, timeMs);
  tally.lastMs = Math.max(tally.lastMs, timeMs);
}

function nameOf(author: Author): string {
  return author.kind === "principal" ? author.id : `(${author.kind})`;
}
