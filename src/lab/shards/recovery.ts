import type { Client } from "../../client/client.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../core/base/ids.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { groupOf, misplacedCount } from "../../core/kv/shards/map.ts";
import { placementPlan } from "../../core/kv/shards/placement.ts";
import { demand } from "../oracles/violation.ts";
import { loseMinority } from "../swarm/bare-majority.ts";
import { breakOneLink } from "./broken-link.ts";
import type { ShardedCluster } from "./cluster.ts";
import { areLeadersEven, checkSize } from "./map-rules.ts";
import { FAMILIES } from "./plan.ts";
import type { ShardWorld } from "./world.ts";

/** The timeout per stage. Placement and group deletion have deliberate delays, on clocks that may be slow. */
const STAGE_MS_MAX = 90_000;
/** A member whose leadership was reverted twice waits this long to regain it (`transfer-backoff.ts`). */
const BACKOFF_MS_MAX = 600_000;
const REPAIRS_MS_MAX = 3 * STAGE_MS_MAX;

/** Returns the remaining problems, if any. */
type Complaints = () => readonly string[];

/** Clears all faults. Throws a Violation unless the cluster finishes its moves and becomes idle. */
export async function recoverShards(world: ShardWorld): Promise<void> {
  const { cluster, programs } = world;
  const { reference } = cluster.ledger;
  const waiting: Complaints = () =>
    programs.filter(({ outstanding }) => outstanding > 0).map(({ host }) => `${host.name} waits`);
  world.heal();
  await awaitRule(
    cluster,
    "every repair ends",
    () => (world.rareEvents?.current ? [world.rareEvents.current] : []),
    REPAIRS_MS_MAX,
  );
  await world.writeWhile(loseMinority(withRemaining(world)));
  await awaitRule(cluster, "I42 every request is answered", waiting);
  await awaitMoves(cluster);
  await awaitRule(cluster, "I25 everything with a time to live expires", () =>
    reference.dueKeys(Number.POSITIVE_INFINITY),
  );
  if (world.plan.faults.length > 0) await breakOneLink(world);
  await awaitRule(cluster, "I42 all replicas catch up", () => laggards(cluster));
  confirmService(world);
  await awaitRule(cluster, "I42 a healed cluster serves", waiting);
  await awaitRule(cluster, "a watch misses nothing", () =>
    programs.flatMap(({ watched }) => watched?.untold ?? []),
  );
  for (const program of [...programs, ...world.gateways]) program.kill();
  // After a restart, a node keeps retired groups for a backup for up to ten minutes.
  await (world.plan.hasBackup ? awaitIdle(cluster) : awaitOrder(cluster, BACKOFF_MS_MAX));
  await awaitRule(cluster, "a disk works off its backlog", () =>
    cluster.present.flatMap(
      (member) => member.status()?.alarms.filter((text) => text.includes("stalled")) ?? [],
    ),
  );
  for (const group of cluster.ledger.map.groups.filter(({ isRetired }) => !isRetired))
    checkSize(group, cluster.membership);
}

function withRemaining({ cluster, plan, random, history }: ShardWorld): Parameters<typeof loseMinority>[0] {
  const { members, present: remaining, trace, scheduler } = cluster;
  const runFor = cluster.runFor.bind(cluster);
  return { members, remaining, trace, scheduler, plan, random, history, runFor };
}

/** Waits until every shard has reached its target, and every group is hosted on current members. */
export function awaitMoves(cluster: ShardedCluster): Promise<void> {
  return awaitRule(cluster, "every move ends", () => {
    const { map } = cluster.ledger;
    const nodes = cluster.present.map(({ id }) => id);
    if (map.move !== undefined)
      return [`move ${map.move.epoch} from group ${map.move.from} to ${map.move.to}`];
    const learners = cluster.membership.members.filter(({ role }) => role === "learner").map(({ id }) => id);
    if (placementPlan(map, { members: nodes, available: nodes, learners }).length > 0)
      return ["a group is to be replaced"];
    return [
      ...map.prefixes
        .filter((one) => misplacedCount(one) > 0)
        .map(({ prefix }) => `${keyText(prefix)} has misplaced shards`),
      ...map.groups
        .filter(({ members, isRetired }) => !isRetired && !members.every((id) => nodes.includes(id)))
        .map(({ id }) => `group ${id} is missing a member`),
    ];
  });
}

/** Waits for an idle cluster to finish its background work, and then checks every replica. */
export async function awaitOrder(cluster: ShardedCluster, backoffMs = 0): Promise<void> {
  await awaitRule(cluster, "retired groups are deleted", () => leftovers(cluster));
  await awaitRule(
    cluster,
    "leaders are spread evenly",
    () => unevenLeaders(cluster),
    STAGE_MS_MAX + backoffMs,
  );
  await awaitIdle(cluster);
}

async function awaitIdle(cluster: ShardedCluster): Promise<void> {
  await awaitRule(cluster, "idle groups quiesce", () =>
    cluster.present.flatMap((member) =>
      (member.status()?.groups ?? [])
        .filter(({ id, resting }) => id !== ROOT_GROUP && !resting)
        .map(({ id }) => `group ${id} at ${member.name}`),
    ),
  );
  await awaitRule(cluster, "I42 all replicas catch up", () => laggards(cluster));
  for (const { name, groups } of cluster.present) {
    for (const { id, state } of groups) {
      if (id !== ROOT_GROUP && groupOf(cluster.ledger.map, id)?.isRetired !== false) continue;
      const who = `group ${id} at ${name}`;
      cluster.ledger.reference.checkReplica(who, state);
      const served = [...state.reader.range(EMPTY_BYTES, undefined)].filter(([key]) =>
        state.machine.ownedShards.serves(key),
      );
      demand(
        served.length === state.machine.keyCount,
        "a source group forgets its rows",
        () => `${who} counts ${state.machine.keyCount} keys, and serves ${served.length}`,
      );
    }
  }
}

async function awaitRule(
  cluster: ShardedCluster,
  rule: string,
  complaints: Complaints,
  withinMs = STAGE_MS_MAX,
): Promise<void> {
  await cluster.runFor(withinMs, () => complaints().length === 0);
  demand(complaints().length === 0, rule, () =>
    [complaints().join("; "), ...replicaLines(cluster)].join("\n"),
  );
}

/** Any rejected request fails the run. */
function confirmService({ programs, cluster }: ShardWorld): void {
  for (const program of programs) {
    const work = async (client: Client): Promise<void> => {
      for (const family of FAMILIES) await program.requests.make(client, "incr", family);
      await program.requests.scan(client, "");
    };
    program.attempt((client) => work(client).catch(cluster.scheduler.fail));
  }
}

function laggards({ present, ledger }: ShardedCluster): readonly string[] {
  return present.flatMap(({ id: node, name, groups }) => {
    const own = ledger.map.groups.filter(({ members, isRetired }) => !isRetired && members.includes(node));
    return [ROOT_GROUP, ...own.map(({ id }) => id)]
      .filter(
        (id) =>
          groups.find((group) => group.id === id)?.state.applied !== ledger.replicaOf(id).rows.watermark,
      )
      .map((id) => `group ${id} at ${name}`);
  });
}

function leftovers({ present, ledger }: ShardedCluster): readonly string[] {
  const kept = ledger.map.groups.filter(({ isRetired }) => !isRetired).map(({ id }) => id);
  if (kept.length < ledger.map.groups.length) return ["the map has retired groups"];
  return present.flatMap(({ name, storage }) =>
    storage.groups.filter((id) => !kept.includes(id)).map((id) => `group ${id} at ${name}`),
  );
}

function unevenLeaders({ present, ledger }: ShardedCluster): readonly string[] {
  const leaders = new Map<GroupId, NodeId>();
  for (const { id: node, groups } of present)
    for (const { id, isLeading } of groups) if (isLeading) leaders.set(id, node);
  const { groups } = ledger.map;
  return areLeadersEven(groups, leaders)
    ? []
    : groups.map(({ id, members }) => `${leaders.get(id)} leads group ${id} of ${members.join()}`);
}

/** Describes every replica's state for a failure report. */
function replicaLines({ present }: ShardedCluster): readonly string[] {
  return present.map((member) => {
    const groups = (member.status()?.groups ?? []).map(
      ({ id, leader, applied, chosen, resting }) =>
        `${id}: ${applied}/${chosen} under ${leader || "no leader"}${resting ? ", quiescent" : ""}`,
    );
    return `${member.name}  ${groups.join("; ")}`;
  });
}
