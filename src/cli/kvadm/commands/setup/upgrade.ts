import type { Client } from "../../../../client/client.ts";
import {
  CLUSTER_0_14,
  CLUSTER_FLOOR,
  CLUSTER_LATEST,
  releaseOf,
} from "../../../../core/base/cluster-version.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { metricOf } from "../../../../core/base/metrics.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { VERSION } from "../../../../core/base/version.ts";
import { FORMAT_VERSION } from "../../../../node/storage/format/schema.ts";
import { ticks } from "../../../../system/io/system-timers.ts";
import { titledText } from "../../../../system/text/table.ts";
import { awaitMembers, type PolledMember, pollAgain, pollMembers } from "../../../../tools/monitor/poll.ts";
import {
  downgradeText,
  jsonUpgrade,
  membersBefore,
  refusedMembers,
  releasesText,
  type Upgrade,
  upgradeOf,
} from "../../../../tools/monitor/upgrade.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { demandYes } from "../../../shared/terminal/confirmation.ts";

const RELEASE = releaseOf(CLUSTER_LATEST);
/** The user-visible features that each cluster version enables. */
const ENABLED = [
  [CLUSTER_0_14, "range deletes that spare keys created after their preview or count"],
  [CLUSTER_0_14, "sharded keys that never expire early, and backups of their TTLs in a new group"],
  [
    CLUSTER_LATEST,
    `data format ${FORMAT_VERSION} and the rules of ${RELEASE}, on which the next release builds`,
  ],
] as const;
const CONFIRM_MS = 10_000;
const POLL_MS = 50;

const upgradeStatus: Command = {
  usage: "status",
  describe: "show member versions and downgrade options",
  examples: [
    ["$0 upgrade status", "also shows the next step"],
    ["$0 upgrade status -o value", "print only the cluster version"],
  ],
  run: (run) => withClient(run, async (client) => statusResult(await pollMembers(client, timeoutOf(run)))),
};

const upgradeFinish: Command = {
  usage: "finish",
  describe: `finalize the upgrade to ${RELEASE}`,
  details: "Nodes cannot be downgraded afterward.",
  options: {
    "dry-run": { type: "boolean", describe: "only check the members, and show what would change" },
    yes: { type: "boolean", alias: "y", describe: "do not ask for confirmation" },
  },
  examples: [["$0 upgrade finish", "once the new release has proven stable on all members"]],
  run: (run) => withClient(run, (client) => finish(run, client)),
};

/** `kvadm upgrade status|finish`. */
export const upgradeCommand: Command = {
  usage: "upgrade",
  describe: "check or finish a rolling upgrade",
  commands: [upgradeStatus, upgradeFinish],
};

function statusResult(members: readonly PolledMember[]): Result {
  const upgrade = upgradeOf(members);
  const { silent, clusterVersion, downgrade } = upgrade;
  const rules = clusterVersion === undefined ? "unknown" : releaseOf(clusterVersion);
  const obstacle = obstacleOf(upgrade);
  const isUnfinished = downgrade.kind === "open" || downgrade.kind === "closing";
  const rows: [string, string][] = [
    [
      "releases",
      releasesText(upgrade) + (silent.length === 0 ? "" : `; no answer from ${silent.join(", ")}`),
    ],
    ["cluster", `version ${rules}`],
    ["downgrade", downgradeText(upgrade)],
  ];
  if (isUnfinished || refusedMembers(upgrade).length > 0)
    rows.push(["next step", obstacle ?? "kvadm upgrade finish"]);
  return {
    kind: "upgrade_status",
    json: { ...jsonUpgrade(upgrade), can_finish: isUnfinished && obstacle === undefined },
    text: titledText(rows),
    value: `${rules}\n`,
  };
}

/** The action required before the upgrade can be finished. The leader also checks the members. */
function obstacleOf(upgrade: Upgrade): string | undefined {
  const { silent, newest, downgrade } = upgrade;
  if (downgrade.kind === "unknown") return `use the kvadm of ${newest}, which a member runs`;
  const skipping = membersBefore(CLUSTER_FLOOR, upgrade);
  if (skipping.length > 0) return `install ${releaseOf(CLUSTER_FLOOR)} on ${skipping.join(", ")} first`;
  const older = membersBefore(CLUSTER_LATEST, upgrade);
  if (older.length > 0) return `install ${VERSION} on ${older.join(", ")}`;
  if (silent.length > 0)
    return `start or remove ${silent.join(", ")}: the release of every member must be known`;
  return undefined;
}

function demandFinishable(upgrade: Upgrade): void {
  const obstacle = obstacleOf(upgrade);
  if (obstacle === undefined) return;
  const message = `the upgrade cannot be finished yet, and nothing was changed: ${obstacle}`;
  throw new ProgramError(message, { reason: "unsafe", code: "not_upgraded" });
}

function listed(gains: readonly string[]): string {
  return gains.map((gain) => `  - ${gain}\n`).join("");
}

function planOf(enables: readonly string[]): string {
  return `All members run ${RELEASE} or later. Finishing the upgrade enables:
${listed(enables)}It cannot be undone. No node can be downgraded to a release before ${RELEASE} afterwards,
and such a kvadm can no longer save or restore the cluster's snapshots. Save a snapshot first.
`;
}

async function finish(run: Run, client: Client): Promise<Result> {
  const poll = (): Promise<readonly PolledMember[]> => awaitMembers(client, timeoutOf(run));
  const members = await poll();
  const upgrade = upgradeOf(members);
  const isDry = run.args.flag("dry-run");
  const enables = ENABLED.flatMap(([version, gain]) =>
    version === CLUSTER_LATEST || version > (upgrade.clusterVersion ?? 0) ? gain : [],
  );
  const result = (isChanged: boolean, text: string): Result => ({
    kind: "upgrade_finish",
    json: { cluster_version: RELEASE, dry_run: isDry, changed: isChanged, enables },
    text,
  });
  if (upgrade.clusterVersion === CLUSTER_LATEST)
    return result(
      false,
      `the upgrade to ${RELEASE} is already finished, and ${VERSION} needs no further step\n`,
    );
  demandFinishable(upgrade);
  if (isDry) return result(false, planOf(enables));
  if (!run.args.flag("yes")) {
    run.terminal.err(planOf(enables));
    if (!run.terminal.isInteractive)
      throw usageError("nothing was changed: without a terminal, finishing an upgrade needs --yes");
    await demandYes(run.terminal, "finish the upgrade?");
    // The user may have taken a long time to confirm.
    demandFinishable(upgradeOf(await poll()));
  }
  await client.operator.finishUpgrade().catch(explainDoubt);
  for (const { name } of await unconfirmed(client, members))
    warn(run, `${name} has not confirmed the upgrade yet; it must keep running ${RELEASE} or later`);
  return result(true, `the upgrade to ${RELEASE} is finished, and enables:\n${listed(enables)}`);
}

function explainDoubt(error: unknown): never {
  if (!(error instanceof KvdError) || error.failure.outcome === "not_applied") throw error;
  const message = `outcome unknown: ${error.message}; do not downgrade any node, and repeat this command when all members are running`;
  throw new ProgramError(message, { reason: "unknown", code: error.failure.code, cause: error });
}

/** Waits for the members' directories to refuse the old release, and returns those that still do not. */
async function unconfirmed(
  client: Client,
  members: readonly PolledMember[],
): Promise<readonly PolledMember[]> {
  let waiting = members;
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: CONFIRM_MS })) {
    waiting = (await pollAgain(client, members)).filter(
      ({ status }) => metricOf(status?.measures, "data_format") !== FORMAT_VERSION,
    );
    if (waiting.length === 0) break;
  }
  return waiting;
}
