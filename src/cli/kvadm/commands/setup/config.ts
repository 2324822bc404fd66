import { isDeepStrictEqual } from "node:util";
import { type LeaderPolicy, policySettings } from "../../../../core/base/leader-policy.ts";
import {
  AUDIT_ENTRIES_MAX,
  AUDIT_ENTRIES_MIN,
  LEASE_MS_MAX,
  LEASE_MS_MIN,
} from "../../../../core/base/limits.ts";
import { metricOf } from "../../../../core/base/metrics.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { durationMs } from "../../../../core/base/text/duration.ts";
import { yesOrNo } from "../../../../core/base/text/yes-no.ts";
import type { NodeStatus } from "../../../../core/wire/status-messages.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { leaderOf, noLeaderError, pollMembers } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { tableText, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";

const SETTINGS = ["lease", "audit", "leaders", "speed-moves"] as const;

type Settings = Partial<LeaderPolicy> & { readonly leaseMs?: number; readonly audit?: number | undefined };

/** `kvadm config show|set`: cluster-wide settings, replicated through the log. */
export const configCommand: Command = {
  usage: "config",
  describe: "show and change cluster-wide settings",
  commands: [
    { usage: "show", describe: "show all settings, as reported by the leader", run: show },
    {
      usage: "set <setting> <value>",
      data: ["value"],
      describe: "change a cluster-wide setting",
      details:
        "lease is the leader lease duration: 150ms to 300ms, or off. audit is the number of audit entries to " +
        "keep. leaders lists the members preferred as leader while healthy, or any. speed-moves controls " +
        "automatic leadership transfer to a much faster member: on or off.",
      positionals: {
        setting: { type: "string", choices: SETTINGS, describe: "the setting's name" },
        value: { type: "string", describe: "its value" },
      },
      examples: [
        ["$0 config set lease 250ms", "the leader serves linearizable reads without a quorum round trip"],
        ["$0 config set lease off", "the default"],
        ["$0 config set audit 50000", "keep five times the default number of entries"],
        ["$0 config set leaders n1,n2", "prefer the members near the application"],
        ["$0 config set speed-moves off", "do not transfer leadership to a faster member"],
      ],
      run: set,
    },
  ],
};

async function show(run: Run): Promise<Result> {
  const members = await withClient(run, (client) => pollMembers(client, timeoutOf(run)));
  const status = leaderOf(members)?.status;
  if (status === undefined) throw noLeaderError(members);
  const policy = status.leading?.policy;
  for (const name of policy?.preferred ?? [])
    if (!status.voters.includes(name))
      warn(run, `the preferred leader ${name} is not a voting member, so it cannot become leader`);
  return settingsResult(run, settingsOf(status));
}

function settingsOf({ leading, leaderLeaseMs, measures }: NodeStatus): Settings {
  return { ...leading?.policy, leaseMs: leaderLeaseMs, audit: metricOf(measures, "audit_limit") };
}

function set(run: Run): Promise<Result> {
  const wanted = wantedOf(run.args.text("setting"), run.args.text("value"));
  return withClient(run, async (client) => {
    const status = leaderOf(await pollMembers(client, timeoutOf(run)))?.status;
    const before = status && settingsOf(status);
    const { leaseMs, audit, ...policy } = wanted;
    if (leaseMs !== undefined) await client.operator.setLeaderLease(leaseMs);
    else if (audit !== undefined) await client.operator.setAuditLimit(audit);
    else await client.operator.setLeaderPolicy(policy);
    return settingsResult(run, wanted, !isDeepStrictEqual(before, { ...before, ...wanted }));
  });
}

function wantedOf(setting: string, value: string): Settings {
  if (setting === "leaders") return leadersOf(value);
  if (setting === "speed-moves") return speedMovesOf(value);
  return setting === "audit" ? { audit: entriesOf(value) } : { leaseMs: leaseOf(value) };
}

/** Prints the given settings. For backward compatibility, `-o value` prints only the first. */
function settingsResult(run: Run, { leaseMs, audit, ...policy }: Settings, changed?: boolean): Result {
  const rows = [
    ...(leaseMs === undefined ? [] : [["lease", leaseMs === 0 ? "off" : showDuration(leaseMs)]]),
    ...(audit === undefined ? [] : [["audit", `${audit}`]]),
    ...policySettings(policy),
  ];
  return {
    kind: "config",
    json: { lease_ms: leaseMs, audit, leaders: policy.preferred, speed_moves: policy.movesForSpeed, changed },
    text: tableText(run, ["SETTING", "VALUE"], rows),
    value: `${rows[0]?.[1]}\n`,
  };
}

function leadersOf(text: string): Partial<LeaderPolicy> {
  return { preferred: text === "any" ? [] : [...new Set(text.split(",").map((name) => name.trim()))] };
}

function speedMovesOf(text: string): Partial<LeaderPolicy> {
  const movesForSpeed = yesOrNo(text);
  if (movesForSpeed === undefined) throw usageError(`speed-moves: '${text}' must be on or off`);
  return { movesForSpeed };
}

function entriesOf(text: string): number {
  const [min, max] = [AUDIT_ENTRIES_MIN, AUDIT_ENTRIES_MAX];
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw usageError(`audit: '${text}' is not a number of entries from ${min} to ${max}`);
}

function leaseOf(text: string): number {
  // Accept 0 as a duration without a unit.
  if (text !== "0" && yesOrNo(text) === false) return 0;
  const ms = durationMs(text) ?? 0;
  if (Number.isInteger(ms) && ms >= LEASE_MS_MIN && ms <= LEASE_MS_MAX) return ms;
  throw usageError(
    `lease: '${text}' must be off or ${LEASE_MS_MIN}ms to ${LEASE_MS_MAX}ms; 250ms is typical`,
  );
}
