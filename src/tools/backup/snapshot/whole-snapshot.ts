import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { awaitMembers, hasLeader } from "../../monitor/poll.ts";
import { fetchParts } from "./fetched-parts.ts";
import { joinedSnapshot } from "./joined-snapshot.ts";
import { KeptSnapshots, SnapshotGoneError } from "./kept-snapshots.ts";
import { type Fetching, fetchSnapshot } from "./snapshot-fetch.ts";
import { type Sink, type SnapshotStream, writeSnapshot } from "./snapshot-job.ts";

const ATTEMPTS_MAX = 3;

export interface Saved {
  readonly manifest: SnapshotManifest;
  /** The node that sent the snapshot of the root group. */
  readonly node: string;
  /** The other groups whose keys are in the snapshot. */
  readonly groups: readonly GroupId[];
}

type Whole = Saved & SnapshotStream;

/**
 * Writes a single snapshot of all groups, streaming theirs from the nodes without storing them. Uses a small scratch
 * directory next to the output file, or in the temporary directory.
 */
export async function saveWhole(sink: Sink, beside: string | undefined, fetching: Fetching): Promise<Saved> {
  const { job, timers = new SystemTimers() } = fetching;
  for (let attempt = 1; ; attempt++) {
    using kept = new KeptSnapshots(timers);
    let whole: Whole | undefined;
    try {
      whole = await wholeSnapshot(kept, beside, fetching);
      await writeSnapshot(whole, sink, job);
      return whole;
    } catch (error) {
      // Data already written to a sink cannot be retracted.
      if (!(error instanceof SnapshotGoneError) || whole !== undefined || attempt === ATTEMPTS_MAX)
        throw error;
    }
  }
}

async function wholeSnapshot(
  kept: KeptSnapshots,
  beside: string | undefined,
  fetching: Fetching,
): Promise<Whole> {
  const { client, timeoutMs, job } = fetching;
  const members = await awaitMembers(client, timeoutMs, hasLeader);
  const home = await fetchSnapshot({ id: ROOT_GROUP, operator: client.operator, members }, fetching);
  const { manifest, servedBy: node } = home;
  if (new OwnedShards(ROOT_GROUP, manifest.machine.sharding).isWhole)
    return { manifest, chunks: home.chunks(), node, groups: [] };
  const parts = await fetchParts(home, kept, fetching);
  const joined = await withScratch(beside, (scratch) => joinedSnapshot(parts, scratch, job));
  return { ...joined, node, groups: parts.others.map(({ ownedShards }) => ownedShards.group) };
}
