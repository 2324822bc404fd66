import { printable } from "../../../../system/text/key-text.ts";
import { backupAges, showAge } from "../../../../tools/monitor/backup-findings.ts";
import { answeredOf } from "../../../../tools/monitor/findings.ts";
import { pollMembers } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { tableText } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";

const NONE = "no backup is monitored: none has run yet, or all are retired\n";

export const backupStatus: Command = {
  usage: "status",
  describe: "show the age of each backup",
  details:
    "An off-site copy is listed as remote:REMOTE@BACKUP. Exits with code 7 if a backup is overdue or cannot be restored, or if there is none.",
  examples: [["$0 backup status", "report backups older than 30 minutes as overdue"]],
  run: status,
};

export const retireBackup: Command = {
  usage: "retire <name>",
  describe: "stop monitoring a discontinued backup",
  details: "The backup's files are kept.",
  positionals: { name: { type: "string", describe: "the name shown by kvadm backup status" } },
  examples: [["$0 backup retire vault:/srv/kvd", "monitoring resumes if it runs again"]],
  run: retire,
};

async function status(run: Run): Promise<Result> {
  const backups = backupAges(
    answeredOf(await withClient(run, (client) => pollMembers(client, timeoutOf(run)))),
  );
  const listed = backups.map(({ name, untilMs, ageMs, isLate, obstacle }) => {
    return { name, until: new Date(untilMs).toISOString(), age_ms: ageMs, late: isLate, obstacle };
  });
  const rows = backups.map((backup) => [
    printable(backup.name),
    backup.problem ? "-" : new Date(backup.untilMs).toISOString(),
    showAge(backup),
    backup.obstacle ?? (backup.isLate ? "late" : "ok"),
  ]);
  return {
    kind: "backup_status",
    json: { backups: listed },
    text: rows.length === 0 ? NONE : tableText(run, ["BACKUP", "REACHES", "AGE", "STATE"], rows),
    status: rows.length === 0 || listed.some(({ late }) => late) ? EXIT_CODES.unhealthy : EXIT_CODES.done,
  };
}

async function retire(run: Run): Promise<Result> {
  const name = run.args.text("name");
  await withClient(run, (client) => client.operator.retireBackup(name));
  return { kind: "backup_retired", json: { name }, text: `${printable(name)} is no longer monitored\n` };
}
