import { join } from "node:path";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { type GroupId, HOME_GROUP } from "../../../core/base/ids.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { entryFor, type Scope, shardsIn } from "../../../core/kv/shards/shard.ts";
import type { ShardView } from "../../../core/wire/clients/shard-codec.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { showScope } from "../../../system/text/shard-text.ts";
import { askGroup, groupPoll } from "../../monitor/group-poll.ts";
import { pollMembers } from "../../monitor/poll.ts";
import { type Part, type Parts, partOf, partsOf } from "./joined-snapshot.ts";
import { type Fetching, fetchSnapshot } from "./snapshot-fetch.ts";
import { type SnapshotStream, writeSnapshot } from "./snapshot-job.ts";

const ROUNDS_MAX = 8;
/** Each group takes a few seconds to bring its state to disk, so several are asked together. */
const GROUPS_AT_ONCE = 8;

/**
 * Fetches snapshots into `scratch` until they hold every shard. Shards that are missed because they moved meanwhile are
 * fetched from their new owner in the next round.
 */
export async function fetchParts(first: SnapshotStream, scratch: string, fetching: Fetching): Promise<Parts> {
  const { client, timeoutMs, job } = fetching;
  let files = 0;
  const keep = async (id: GroupId, snapshot: SnapshotStream): Promise<Part> => {
    const file = join(scratch, `part-${files++}`);
    await writeSnapshot(snapshot, await WholeFile.create(file, false), job);
    return partOf(id, file, snapshot.manifest);
  };
  let parts = partsOf(await keep(HOME_GROUP, first), [], "backup");
  for (let round = 0; parts.cover.gaps.length > 0; round++) {
    if (round === ROUNDS_MAX) throw uncovered(parts.cover.gaps);
    const members = await pollMembers(client, timeoutMs);
    const { map, groups } = groupPoll(await viewOf(client), members);
    const wanted = ownersOf(map, parts.cover.gaps);
    // Only the target group knows whether released shards have changed since.
    if (round > 0 && map.move !== undefined && wanted.has(map.move.from)) wanted.add(map.move.to);
    const recent = round === 0 ? fetching : { ...fetching, maxAgeMs: 0 };
    const fetched = await inBatches(
      groups.filter(({ id }) => wanted.has(id)),
      async (group) => keep(group.id, await fetchSnapshot(await askGroup(client, group, members), recent)),
    );
    const home = fetched.find(({ ownedShards }) => ownedShards.group === HOME_GROUP) ?? parts.home;
    parts = partsOf(home, [...fetched.filter((part) => part !== home), ...parts.others], "backup");
  }
  return parts;
}

/** If one fetch fails, waits for the rest of its batch, so that nothing writes to the scratch directory afterwards. */
async function inBatches<Item>(
  items: readonly Item[],
  fetch: (item: Item) => Promise<Part>,
): Promise<readonly Part[]> {
  const parts: Part[] = [];
  for (let at = 0; at < items.length; at += GROUPS_AT_ONCE) {
    const batch = items.slice(at, at + GROUPS_AT_ONCE).map(fetch);
    await Promise.allSettled(batch);
    parts.push(...(await Promise.all(batch)));
  }
  return parts;
}

function ownersOf({ prefixes }: ShardMap, gaps: readonly Scope[]): Set<GroupId> {
  return new Set(
    gaps.flatMap(({ prefix, shards }) =>
      shardsIn(shards).map((shard) => entryFor(prefixes, prefix)?.owners[shard] ?? HOME_GROUP),
    ),
  );
}

async function viewOf(client: Client): Promise<ShardView> {
  try {
    return await client.shards.view();
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    const message =
      "nothing was saved, because the groups serve nothing while home has no leader: start a majority, or see kvadm recover";
    throw new ProgramError(message, { reason: "notApplied", code: "no_leader", cause: error });
  }
}

function uncovered(gaps: readonly Scope[]): ProgramError {
  const message = `nothing was saved, because no snapshot had ${gaps.map(showScope).join(" and ")}: try again when kvadm shard ls shows no move`;
  return new ProgramError(message, { reason: "notApplied", code: "moved" });
}
