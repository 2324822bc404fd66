import { type GroupId, HOME_GROUP } from "../../../core/base/ids.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { pollMembers } from "../../monitor/poll.ts";
import { fetchParts } from "./fetched-parts.ts";
import { writeJoined } from "./joined-snapshot.ts";
import { type Fetching, fetchSnapshot } from "./snapshot-fetch.ts";
import { type Sink, writeSnapshot } from "./snapshot-job.ts";

export interface Saved {
  readonly manifest: SnapshotManifest;
  /** The node that sent the snapshot of home. */
  readonly node: string;
  /** The other groups whose keys are in the snapshot. */
  readonly groups: readonly GroupId[];
}

/** Writes one snapshot with the keys of all groups. It joins them beside that file, or else among the temporary files. */
export async function saveWhole(sink: Sink, beside: string | undefined, fetching: Fetching): Promise<Saved> {
  const { client, timeoutMs, job } = fetching;
  const members = await pollMembers(client, timeoutMs);
  const home = await fetchSnapshot({ id: HOME_GROUP, operator: client.operator, members }, fetching);
  if (new OwnedShards(HOME_GROUP, home.manifest.machine.sharding).isWhole) {
    await writeSnapshot(home, sink, job);
    return { ...home, groups: [] };
  }
  return withScratch(beside, async (scratch) => {
    const parts = await fetchParts(home, scratch, fetching);
    const groups = [...new Set(parts.others.map(({ ownedShards }) => ownedShards.group))];
    return { manifest: await writeJoined(parts, { scratch, sink }, job), node: home.node, groups };
  });
}
