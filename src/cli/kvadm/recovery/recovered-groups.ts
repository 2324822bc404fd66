import { join } from "node:path";
import { GROUP_ZERO, type GroupId } from "../../../base/ids.ts";
import { isInUse } from "../../../kv/shards/map.ts";
import type { Scope } from "../../../kv/shards/shard.ts";
import { groupName } from "../../../monitor/group-survey.ts";
import { jsonBytes } from "../../../text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Job } from "../../shared/program/job.ts";
import type { Json } from "../../shared/program/result.ts";
import type { TitledLine } from "../diagnosis/state-lines.ts";
import { showScope, showShards } from "../shards/shard-text.ts";
import { contradictionOf, writeBestPath } from "./best-path.ts";
import { type Part, type Parts, partOf, partsOf } from "./joined-snapshot.ts";
import { lossesOf, type Recovery } from "./recovery-lines.ts";
import { planRecovery, type RecoveryPlan } from "./recovery-plan.ts";
import type { StoppedNode } from "./stopped-nodes.ts";

/** A group besides home that has shards, by the map or by its own state. */
interface RecoveredGroup {
  readonly id: GroupId;
  readonly survivors: readonly StoppedNode[];
  /** Undefined when no state of it is left. */
  readonly recovery: Recovery | undefined;
}

/** The content of a sharded cluster's directories. */
export interface RecoveredGroups {
  readonly home: Recovery;
  readonly others: readonly RecoveredGroup[];
  readonly parts: Parts;
}

interface Remains {
  /** The plan for home. */
  readonly plan: RecoveryPlan;
  readonly replicas: readonly StoppedNode[];
  readonly scratch: string;
}

/** Recovers each group by itself, into a snapshot in the scratch directory. */
export async function recoverGroups(
  run: Run,
  { plan, replicas, scratch }: Remains,
  job: Job,
): Promise<RecoveredGroups> {
  const recoverOne = async (id: GroupId, own: RecoveryPlan) => {
    const file = join(scratch, `part-${id}`);
    const onProgress: Job["onProgress"] = (fraction, what) =>
      job.onProgress(fraction, `${groupName(id)}: ${what}`);
    const { recovery, manifest } = await writeBestPath(run, own, file, { ...job, onProgress });
    return { recovery, part: partOf(id, file, manifest) };
  };
  const home = await recoverOne(GROUP_ZERO, plan);
  const { map } = home.part.ownedShards;
  const used = map.groups.map(({ id }) => id).filter((id) => isInUse(map, id));
  const ids = new Set([...used, ...replicas.map(({ log }) => log.group)]);
  const others: RecoveredGroup[] = [];
  const parts: Part[] = [];
  for (const id of [...ids].sort((left, right) => left - right)) {
    const survivors = replicas.filter(({ log }) => log.group === id);
    try {
      const own = survivors.length === 0 ? undefined : planRecovery(survivors);
      const found = own === undefined || own.paths.length === 0 ? undefined : await recoverOne(id, own);
      if (used.includes(id) || (found?.part.ownedShards.held.length ?? 0) > 0)
        others.push({ id, survivors, recovery: found?.recovery });
      if (found !== undefined) parts.push(found.part);
    } catch (error) {
      throw contradictionOf(error, survivors);
    }
  }
  return { home: home.recovery, others, parts: partsOf(home.part, parts, "salvage") };
}

/** Whether each group with shards has a majority of sound directories. */
export function haveMajorities({ others, parts }: RecoveredGroups): boolean {
  return others.every(
    ({ id, recovery }) => recovery?.plan.majority !== undefined || !isInUse(parts.home.ownedShards.map, id),
  );
}

/** Describes the groups besides home as text. */
export function groupLines({ others, parts: { cover } }: RecoveredGroups): readonly TitledLine[] {
  const named = (scope: Scope): string => `${showScope(scope)} (${showShards(scope.shards)})`;
  return [
    ...others.flatMap(({ id, survivors, recovery }): readonly TitledLine[] => [
      [
        groupName(id),
        recovery === undefined
          ? "no state is left"
          : `begins with ${recovery.path.base.title}, up to slot ${recovery.path.end - 1}`,
      ],
      ...faultsOf(survivors).map((fault) => ["", fault] as const),
      ...possibleLosses(recovery).map((loss) => ["may be lost", loss] as const),
    ]),
    ...cover.standIns.map(
      (one): TitledLine => [
        "may be old",
        `${named(one)}: taken from ${groupName(one.source)}, although the map names ${groupName(one.owner)}`,
      ],
    ),
    ...cover.gaps.map((gap): TitledLine => ["lost", `all keys in ${named(gap)}: no directory has them`]),
  ];
}

/** The same as JSON. */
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
