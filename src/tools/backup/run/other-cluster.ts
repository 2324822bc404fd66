import type { Client } from "../../../client/client.ts";
import type { Revisions } from "../../../client/options.ts";
import { hasCode } from "../../../core/base/errors.ts";
import { shareLineage } from "../../../core/base/lineage.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import type { RestorePlan } from "../restore/restore-plan.ts";
import { hasOtherHistory } from "./side-feed.ts";

/** Every new cluster numbers its leases from 1. Ids above this are random or clock-based, and do not repeat. */
const COUNTED_LEASE_MAX = 2 ** 40;
const ENDED_LEASE = Number.MAX_SAFE_INTEGER;

/**
 * Whether the cluster is definitely unrelated to the backup. A restored cluster is related, since it inherits the
 * sequential lease IDs. Matching IDs are not enough: a cluster recreated from its node files keeps its ID.
 */
export async function isOtherCluster(
  client: Client,
  now: Revisions,
  { full, changes }: RestorePlan,
): Promise<boolean> {
  const { to, side } = changes.at(-1) ?? full;
  if (full.cluster_id !== client.clusterId.toHex())
    return !shareLineage(Buffer.from(full.cluster_id, "hex"), client.clusterId);
  if (typeof now === "number" && typeof to === "number" && now + 1 < to) return true;
  try {
    return side !== undefined && (await hasOtherHistory(client, side.to));
  } catch (error) {
    // Only admins may read the side log.
    if (hasCode(error, "forbidden")) return false;
    throw error;
  }
}

/** Attaches a key from another cluster to an expired lease if its lease id could collide with an unrelated lease here. */
export function withoutCountedLease(item: RangeItem): RangeItem {
  const { leaseId } = item.record;
  const isCounted = leaseId !== 0 && leaseId <= COUNTED_LEASE_MAX;
  return isCounted ? { ...item, record: { ...item.record, leaseId: ENDED_LEASE } } : item;
}
