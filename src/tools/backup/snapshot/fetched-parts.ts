import { setMaxListeners } from "node:events";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { entryFor, type Scope, shardsIn } from "../../../core/kv/shards/shard.ts";
import type { ShardView } from "../../../core/wire/clients/shard-codec.ts";
import { showScope } from "../../../system/text/shard-text.ts";
import { askGroup, groupPoll } from "../../monitor/group-poll.ts";
import { awaitMembers, hasLeader } from "../../monitor/poll.ts";
import { type Part, type Parts, partsOf } from "./joined-snapshot.ts";
import type { KeptSnapshots } from "./kept-snapshots.ts";
import { type Fetching, fetchSnapshot, type RemoteSnapshot } from "./snapshot-fetch.ts";

const ROUNDS_MAX = 8;
/** Each group takes a few seconds to flush its state, so several are requested concurrently. */
const GROUPS_AT_ONCE = 8;

/**
 * Requests snapshots until every shard is covered, leaving them on their nodes. Shards missed because of a concurrent
 * move are requested from their new owner in the next round.
 */
export async function fetchParts(
  first: RemoteSnapshot,
  kept: KeptSnapshots,
  fetching: Fetching,
): Promise<Parts> {
  const { client, timeoutMs, job } = fetching;
  // Each open request listens to the signal, and Node warns above ten listeners.
  setMaxListeners(0, job.signal);
  let home = await kept.add(ROOT_GROUP, first);
  const others = new Map<GroupId, Part>();
  for (let round = 0; ; round++) {
    const parts = partsOf(home, [...others.values()], "backup");
    const { gaps } = parts.cover;
    if (gaps.length === 0) return parts;
    if (round === ROUNDS_MAX) throw uncovered(gaps);
    const members = await awaitMembers(client, timeoutMs, hasLeader);
    const { map, groups } = groupPoll(await viewOf(client), members);
    const wanted = ownersOf(map, gaps);
    // Only the target group knows whether released shards have changed since.
    if (round > 0 && map.move !== undefined && wanted.has(map.move.from)) wanted.add(map.move.to);
    const recent = round === 0 ? fetching : { ...fetching, maxAgeMs: 0 };
    const fetched = await inBatches(
      groups.filter(({ id }) => wanted.has(id)),
      async (group) => {
        // A node does not create a new snapshot while it is retaining one.
        kept.release(group.id);
        return kept.add(
          group.id,
          await fetchSnapshot(await askGroup(client, group, members, timeoutMs), recent),
        );
      },
    );
    for (const part of fetched)
      if (part.ownedShards.group === ROOT_GROUP) home = part;
      else others.set(part.ownedShards.group, part);
  }
}

/** If one fetch fails, waits for the rest of its batch, so that no snapshot is kept afterwards. */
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
      shardsIn(shards).map((shard) => entryFor(prefixes, prefix)?.owners[shard] ?? ROOT_GROUP),
    ),
  );
}

async function viewOf(client: Client): Promise<ShardView> {
  try {
    return await client.shards.view();
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    const message =
      "nothing was saved, because the groups are unavailable while the root group has no leader: start a majority, or see kvadm recover";
    throw new ProgramError(message, { reason: "notApplied", code: "no_leader", cause: error });
  }
}

function uncovered(gaps: readonly Scope[]): ProgramError {
  const message = `nothing was saved, because no snapshot contained ${gaps.map(showScope).join(" and ")}: try again when kvadm shard ls shows no move`;
  return new ProgramError(message, { reason: "notApplied", code: "moved" });
}
