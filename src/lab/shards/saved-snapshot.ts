import type { Client } from "../../client/client.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { Timers } from "../../core/base/seams.ts";
import { isInUse } from "../../core/kv/shards/map.ts";
import type { StoredRow } from "../../node/storage/format/snapshot-chunks.ts";
import { type Part, type Parts, partOf, partsOf } from "../../tools/backup/snapshot/joined-snapshot.ts";
import { KeptSnapshots, SnapshotGoneError } from "../../tools/backup/snapshot/kept-snapshots.ts";
import { fetchSnapshot } from "../../tools/backup/snapshot/snapshot-fetch.ts";
import { QUIET_JOB } from "../workload/quiet-job.ts";
import { TIMEOUT_MS } from "../workload/retries.ts";
import type { ShardedCluster } from "./cluster.ts";

/** The snapshots of all groups, in memory. */
export interface SavedSnapshot {
  readonly parts: Parts;
  /** The reference's position when the save began. */
  readonly since: number;
}

/**
 * Fetches the snapshots as `kvadm snapshot save` does, but without its poll of the members, which uses the real clock.
 * Undefined if a node has failed, or if a moving shard is in none of them.
 */
export async function saveSnapshot(
  { ledger, present }: ShardedCluster,
  client: Client,
  timers: Timers,
): Promise<SavedSnapshot | undefined> {
  const { map, reference } = ledger;
  const since = reference.moment;
  using kept = new KeptSnapshots(timers);
  const fetching = { client, timeoutMs: TIMEOUT_MS, job: QUIET_JOB, maxAgeMs: 0, needsQuorum: true };
  const fetch = async (id: GroupId): Promise<Part | undefined> => {
    const members = present
      .filter(({ groups }) => groups.some((group) => group.id === id))
      .map((node) => ({
        name: node.name,
        address: node.address,
        endpoint: node.name,
        status: node.status(),
      }));
    if (members.length === 0) return undefined;
    const operator = id === ROOT_GROUP ? client.operator : client.shards.operator(id);
    const part = await kept.add(id, await fetchSnapshot({ id, operator, members }, fetching));
    const pages: (readonly StoredRow[])[] = [];
    for await (const rows of part.rows()) pages.push(rows);
    return partOf(id, part.manifest, async function* () {
      yield* pages;
    });
  };
  try {
    const ids = map.groups.filter(({ id, isLost }) => !isLost && isInUse(map, id)).map(({ id }) => id);
    const [home, ...others] = await Promise.all([ROOT_GROUP, ...ids].map(fetch));
    const parts =
      home &&
      partsOf(
        home,
        others.filter((part) => part !== undefined),
        "backup",
      );
    return parts?.cover.gaps.length === 0 ? { parts, since } : undefined;
  } catch (error) {
    if (error instanceof SnapshotGoneError) return undefined;
    throw error;
  }
}
