import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Scope } from "../../../core/kv/shards/shard.ts";
import { memberOf } from "../../../core/paxos/membership/membership-step.ts";
import { jsonBytes } from "../../../system/text/key-text.ts";
import { showScope, showShards } from "../../../system/text/shard-text.ts";
import type { Recovery } from "../../../tools/backup/recovery/best-path.ts";
import type { RecoveredGroups } from "../../../tools/backup/recovery/recovered-groups.ts";
import type { LastWrite } from "../../../tools/backup/recovery/recovery-plan.ts";
import { isAmong } from "../../../tools/backup/recovery/recovery-plan.ts";
import type { StoppedNode } from "../../../tools/backup/recovery/stopped-nodes.ts";
import type { TitledLine } from "../../../tools/diagnosis/state-lines.ts";
import { groupName } from "../../../tools/monitor/group-poll.ts";
import type { Json } from "../../shared/program/result.ts";

/** Describes a recovery as JSON. */
export function recoveryFields(recovery: Recovery): Readonly<Record<string, unknown>> {
  const { plan, path, lastWrite } = recovery;
  const { survivors, membership } = plan;
  const { base, chosen, end, stop, beyond, chosenBeyond, doubtful } = path;
  return {
    cluster_id: (survivors[0]?.log.identity.clusterId ?? new Uint8Array(0)).toHex(),
    directories: survivors.map(({ path, name, log: { identity, recovered }, faults }) => ({
      path,
      node: name,
      id: identity.node,
      role: memberOf(membership, identity.node)?.role ?? "removed",
      first_kept: recovered.firstKept,
      learned: recovered.learned,
      end: recovered.end,
      faults,
    })),
    members: membership.members.map((member) => ({
      id: member.id,
      name: member.name,
      role: member.role,
      endpoint: formatEndpoint(member.address),
      is_here: isAmong(survivors, member),
    })),
    base: base.title,
    base_watermark: base.initialState.mark.watermark,
    chosen,
    end,
    accepted_only: end - chosen,
    stop,
    given_up: beyond,
    given_up_chosen: chosenBeyond,
    doubtful,
    ...(lastWrite === undefined ? {} : { cluster_time: timeText(lastWrite.stampMs) }),
    ...(lastWrite?.wallMs === undefined ? {} : { last_write: timeText(lastWrite.wallMs) }),
    may_be_lost: lossesOf(recovery),
  };
}

/** Describes a recovery as text. */
export function recoveryLines(recovery: Recovery): readonly TitledLine[] {
  const { plan, path, lastWrite } = recovery;
  const { survivors, membership } = plan;
  const { base, chosen, end } = path;
  const { watermark, machine } = base.initialState.mark;
  return [
    ["cluster", (survivors[0]?.log.identity.clusterId ?? new Uint8Array(0)).toHex()],
    ...membership.members.map((member): TitledLine => {
      const { name, address, role } = member;
      const where = isAmong(survivors, member) ? "directory provided" : "no directory provided";
      return ["member", `${name}  ${formatEndpoint(address)}  ${role}  ${where}`];
    }),
    ...survivors.flatMap((survivor) => directoryLines(survivor, recovery)),
    [
      "begins with",
      `${base.title}: slots below ${watermark}, ${machine.keyCount} keys${machine.clearings ? ", including those of an unfinished delete" : ""}`,
    ],
    ["chosen", `up to slot ${chosen - 1}, all included`],
    ["accepted", acceptedText(chosen, end)],
    ...(lastWrite === undefined ? [] : [["last write", lastWriteText(lastWrite)] as const]),
    ...lossesOf(recovery).map((loss) => ["may be lost", loss] as const),
  ];
}

function directoryLines({ path, name, log, faults }: StoppedNode, { plan }: Recovery): readonly TitledLine[] {
  const { firstKept, learned, end } = log.recovered;
  const role = memberOf(plan.membership, log.identity.node)?.role ?? "no longer a member";
  const slots = end > firstKept ? `slots ${firstKept} to ${end - 1}` : "no slots";
  return [
    ["directory", `${path}  ${name}, ${role}; its log has ${slots}, chosen below ${learned}`],
    ...faults.map((fault) => ["", fault] as const),
  ];
}

function lastWriteText({ wallMs, stampMs }: LastWrite): string {
  return wallMs === undefined
    ? `${timeText(stampMs)} in cluster time`
    : `${timeText(wallMs)} by the leader's clock`;
}

function acceptedText(chosen: number, end: number): string {
  if (end === chosen) return "no additional slots";
  return `${slotsText(chosen, end)}: not known to be chosen, but included because they may have been acknowledged`;
}

/** One line for each kind of possible loss. An intact majority has every acknowledged write. */
function lossesOf({ plan, path }: Recovery): readonly string[] {
  if (plan.majority !== undefined) return [];
  const names = plan.survivors.map(({ name }) => name).join(" and ");
  const { chosen, end, stop, beyond, chosenBeyond, doubtful } = path;
  const losses = [`any writes from slot ${end} onward that were acknowledged by a quorum excluding ${names}`];
  for (const { name, log } of plan.survivors)
    if (log.loss !== undefined)
      losses.push(`the last writes that ${name} acknowledged, because it ${log.loss}`);
  if (end > chosen)
    losses.push(
      `writes acknowledged by such a quorum in ${slotsText(chosen, end)}, if a later leader proposed different values`,
    );
  if (stop === "gap")
    losses.push(`${beyond} later slots that depend on slot ${end}, which is missing from all directories`);
  if (stop === "damaged")
    losses.push(`slot ${end}, whose record cannot be read, and ${beyond} later slots that depend on it`);
  if (chosenBeyond > 0) losses.push(`definitely lost: ${chosenBeyond} chosen slots from slot ${end} onward`);
  if (doubtful.length > 0)
    losses.push(
      `the damaged records in slots ${doubtful.join(" ")}: values from another directory are used instead`,
    );
  return losses;
}

/** Formats the non-empty slot range [from, end). */
function slotsText(from: number, end: number): string {
  return end - from === 1 ? `slot ${from}` : `slots ${from} to ${end - 1}`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** Formats the non-root groups as text. */
export function groupLines({ others, parts: { cover } }: RecoveredGroups): readonly TitledLine[] {
  const named = (scope: Scope): string => `${showScope(scope)} (${showShards(scope.shards)})`;
  return [
    ...others.flatMap(({ id, survivors, recovery }): readonly TitledLine[] => [
      [
        groupName(id),
        recovery === undefined
          ? "no usable state"
          : `begins with ${recovery.path.base.title}, up to slot ${recovery.path.end - 1}`,
      ],
      ...faultsOf(survivors).map((fault) => ["", fault] as const),
      ...possibleLosses(recovery).map((loss) => ["may be lost", loss] as const),
    ]),
    ...cover.standIns.map(
      (one): TitledLine => [
        "may be old",
        `${named(one)}: taken from ${groupName(one.source)}, although the shard map assigns them to ${groupName(one.owner)}`,
      ],
    ),
    ...cover.gaps.map((gap): TitledLine => ["lost", `all keys in ${named(gap)}: not found in any directory`]),
  ];
}

/** Formats the non-root groups as JSON. */
export function groupFields({ others, parts: { cover } }: RecoveredGroups): Json {
  const scopeFields = ({ prefix, shards }: Scope): Json => ({
    ...jsonBytes("prefix", prefix),
    shards: showShards(shards),
  });
  return {
    groups: others.map(({ id, survivors, recovery }) => ({
      group: id,
      nodes: survivors.map(({ name }) => name),
      base: recovery?.path.base.title ?? null,
      end: recovery?.path.end ?? null,
      faults: faultsOf(survivors),
      may_be_lost: possibleLosses(recovery),
    })),
    old_shards: cover.standIns.map((one) => ({ ...scopeFields(one), owner: one.owner, source: one.source })),
    lost_shards: cover.gaps.map(scopeFields),
  };
}

function faultsOf(survivors: readonly StoppedNode[]): readonly string[] {
  return survivors.flatMap(({ name, faults }) => faults.map((fault) => `${name}: ${fault}`));
}

function possibleLosses(recovery: Recovery | undefined): readonly string[] {
  return recovery === undefined ? [] : lossesOf(recovery);
}
