import { join } from "node:path";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { isInUse } from "../../../core/kv/shards/map.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";
import { openSnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { groupName } from "../../monitor/group-poll.ts";
import { type Part, type Parts, partOf, partsOf } from "../snapshot/joined-snapshot.ts";
import { contradictionOf, type Recovering, type Recovery, writeBestPath } from "./best-path.ts";
import { planRecovery, type RecoveryPlan } from "./recovery-plan.ts";
import type { StoppedNode } from "./stopped-nodes.ts";

/** A non-root group that has shards, according to the map or its own state. */
interface RecoveredGroup {
  readonly id: GroupId;
  readonly survivors: readonly StoppedNode[];
  /** Undefined if no state survives. */
  readonly recovery: Recovery | undefined;
}

/** The content of a sharded cluster's directories. */
export interface RecoveredGroups {
  readonly home: Recovery;
  readonly others: readonly RecoveredGroup[];
  readonly parts: Parts;
}

interface Remains {
  /** The plan for the root group. */
  readonly plan: RecoveryPlan;
  readonly replicas: readonly StoppedNode[];
  readonly scratch: string;
}

/** Recovers each group independently, into a snapshot in the scratch directory. */
export async function recoverGroups(
  { plan, replicas, scratch }: Remains,
  job: Recovering,
): Promise<RecoveredGroups> {
  const recoverOne = async (id: GroupId, own: RecoveryPlan) => {
    const file = join(scratch, `part-${id}`);
    const onProgress: Job["onProgress"] = (fraction, what) =>
      job.onProgress(fraction, `${groupName(id)}: ${what}`);
    const { recovery, manifest } = await writeBestPath(own, file, { ...job, onProgress });
    return { recovery, part: partOf(id, manifest, () => rowsOf(file)) };
  };
  const home = await recoverOne(ROOT_GROUP, plan);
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

async function* rowsOf(file: string): AsyncGenerator<readonly StoredRow[]> {
  yield* (await openSnapshotSource(new SystemCrypto(), filePieces(file))).rows();
}

/** Whether each group with shards has a majority of intact directories. */
export function haveMajorities({ others, parts }: RecoveredGroups): boolean {
  return others.every(
    ({ id, recovery }) => recovery?.plan.majority !== undefined || !isInUse(parts.home.ownedShards.map, id),
  );
}
