import type { Client } from "../../../../client/client.ts";
import { CLUSTER_LATEST, releaseOf } from "../../../../core/base/cluster-version.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { FORMAT_VERSION } from "../../../../node/storage/format/schema.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { titledText } from "../../../../system/text/table.ts";
import { type PolledMember, pollAgain, pollMembers } from "../../../../tools/monitor/poll.ts";
import {
  hasLaterRules,
  jsonUpgrade,
  releasesText,
  type Upgrade,
  upgradeOf,
  wayBackText,
} from "../../../../tools/monitor/upgrade.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { demandYes } from "../../../shared/terminal/confirmation.ts";

const RELEASE = releaseOf(CLUSTER_LATEST);
/** What a cluster gains with the latest cluster version, as a user sees it. */
const ENABLED = [`the upgrade to the release after ${RELEASE}, with a way back to ${RELEASE}`];
const POLL_MS = 50;

const upgradeStatus: Command = {
  usage: "status",
  describe: "show which releases the members run, and to which release a node can go back",
  examples: [
    ["$0 upgrade status", "with the next step"],
    ["$0 upgrade status -o value", "only the release whose rules the cluster follows"],
  ],
  run: (run) => withClient(run, async (client) => statusResult(await pollMembers(client, timeoutOf(run)))),
};

const upgradeFinish: Command = {
  usage: "finish",
  describe: `let the cluster follow the rules of ${RELEASE}; no node can go back afterwards`,
  options: {
    "dry-run": { type: "boolean", describe: "only check the members, and show what would change" },
    yes: { type: "boolean", alias: "y", describe: "do not ask for confirmation" },
  },
  examples: [["$0 upgrade finish", "once all members have run the new release for long enough to trust it"]],
  run: (run) => withClient(run, (client) => finish(run, client)),
};

/** `kvadm upgrade status|finish`. */
export const upgradeCommand: Command = {
  usage: "upgrade",
  describe: "show how far an upgrade is, and finish it",
  commands: [upgradeStatus, upgradeFinish],
};

function statusResult(members: readonly PolledMember[]): Result {
  const upgrade = upgradeOf(members);
  const { silent, clusterVersion, wayBack } = upgrade;
  const rules = clusterVersion === undefined ? "unknown" : releaseOf(clusterVersion);
  const obstacle = obstacleOf(upgrade);
  const rows: [string, string][] = [
    [
      "releases",
      releasesText(upgrade) + (silent.length === 0 ? "" : `; no answer from ${silent.join(", ")}`),
    ],
    ["cluster", `version ${rules}`],
    ["way back", wayBackText(upgrade)],
  ];
  if (wayBack !== undefined) rows.push(["next step", obstacle ?? "kvadm upgrade finish"]);
  return {
    kind: "upgrade_status",
    json: { ...jsonUpgrade(upgrade), can_finish: wayBack !== undefined && obstacle === undefined },
    text: titledText(rows),
    value: `${rules}\n`,
  };
}

/** What the operator has to do before this program can finish the upgrade. The leader checks the members again. */
function obstacleOf({ releases, silent, newest, isBeyondThisRelease }: Upgrade): string | undefined {
  if (isBeyondThisRelease) return `use the kvadm of ${newest}, which a member runs`;
  const older = [...releases].flatMap(([release, names]) => (hasLaterRules(RELEASE, release) ? names : []));
  if (older.length > 0) return `install ${RELEASE} on ${older.join(", ")}`;
  if (silent.length > 0)
    return `start or remove ${silent.join(", ")}: the release of every member must be known`;
  return undefined;
}

async function finish(run: Run, client: Client): Promise<Result> {
  const members = await pollMembers(client, timeoutOf(run));
  const upgrade = upgradeOf(members);
  const isDry = run.args.flag("dry-run");
  const result = (isChanged: boolean, text: string): Result => ({
    kind: "upgrade_finish",
    json: { cluster_version: RELEASE, dry_run: isDry, changed: isChanged, enables: ENABLED },
    text,
  });
  if (upgrade.clusterVersion === CLUSTER_LATEST)
    return result(false, `the upgrade to ${RELEASE} is finished already\n`);
  const obstacle = obstacleOf(upgrade);
  if (obstacle !== undefined) {
    const message = `the upgrade cannot be finished yet, and nothing was changed: ${obstacle}`;
    throw new ProgramError(message, { reason: "unsafe", code: "not_upgraded" });
  }
  if (isDry) return result(false, planText(upgrade));
  if (!run.args.flag("yes")) {
    run.terminal.err(planText(upgrade));
    if (!run.terminal.isInteractive)
      throw usageError("nothing was changed: without a terminal, finishing an upgrade needs --yes");
    await demandYes(run.terminal, "finish the upgrade?");
  }
  await client.operator.finishUpgrade();
  await untilStored(client, members, timeoutOf(run));
  return result(true, `the upgrade to ${RELEASE} is finished, and enables:\n${enabledText()}`);
}

function planText({ wayBack }: Upgrade): string {
  return (
    `All members run ${RELEASE}. Finishing the upgrade enables:\n${enabledText()}` +
    `It cannot be undone: no node can go back to ${wayBack}, and the kvadm of ${wayBack} can neither save nor restore\n` +
    "the cluster's snapshots and backups any more. Save a snapshot first.\n"
  );
}

function enabledText(): string {
  return ENABLED.map((gain) => `  - ${gain}\n`).join("");
}

/** The upgrade is finished in any case. This waits so that every directory refuses the old release when the command ends. */
async function untilStored(
  client: Client,
  members: readonly PolledMember[],
  timeoutMs: number,
): Promise<void> {
  const isStored = ({ status }: PolledMember): boolean =>
    status?.measures?.figures.get("data_format") === FORMAT_VERSION;
  const endMs = performance.now() + timeoutMs;
  while (performance.now() < endMs && !(await pollAgain(client, members)).every(isStored))
    await pause(POLL_MS);
}
