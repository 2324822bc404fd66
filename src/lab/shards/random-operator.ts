import type { Client } from "../../client/client.ts";
import { type NodeId, ROOT_GROUP } from "../../core/base/ids.ts";
import { textBytes } from "../../core/kv/key-text.ts";
import { ALL_HOME } from "../../core/kv/shards/map.ts";
import type { MapChange } from "../../core/kv/shards/map-change.ts";
import { addition, GROUP_SIZE, removalPlan, replacementPlan } from "../../core/kv/shards/plans.ts";
import { entryFor, shardOf } from "../../core/kv/shards/shard.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { ShardedCluster } from "./cluster.ts";
import { checkSpread } from "./map-rules.ts";
import { FAMILIES, PREFIXES, type ShardPlan } from "./plan.ts";

export const ORDERS = [
  "spread",
  "move",
  "merge",
  "add-group",
  "replace-group",
  "remove-group",
  "lease",
  "cancel",
] as const;
type Order = (typeof ORDERS)[number];

/** An operator who changes the map and the members at random, and never waits for a move to end. */
export class RandomOperator {
  readonly #cluster: ShardedCluster;
  readonly #plan: ShardPlan;
  readonly #random: SeededRandom;

  constructor(cluster: ShardedCluster, plan: ShardPlan, random: SeededRandom) {
    this.#cluster = cluster;
    this.#plan = plan;
    this.#random = random;
  }

  /** Requests one change. Rejects if the cluster returns an error or does not respond. */
  async give(client: Client): Promise<void> {
    const random = this.#random;
    const { ledger, trace } = this.#cluster;
    if (this.#plan.faults.includes("change-members") && random.isLucky(0.3))
      return this.#changeMembers(client);
    const order =
      ledger.map.prefixes.length === 0 ? "spread" : random.pick<Order>([...ORDERS, "spread", "move", "move"]);
    const prefix = random.pick(PREFIXES);
    if (order === "lease") await client.operator.setLeaderLease(this.#plan.hasLeases ? 250 : 0);
    else if (order === "merge") await client.shards.spread(prefix, 0);
    else if (order === "spread") {
      const count = random.between(1, this.#plan.groupsMax);
      const sharded = entryFor((await client.shards.spread(prefix, count)).prefixes, textBytes(prefix));
      checkSpread(sharded ?? { prefix: textBytes(prefix), owners: ALL_HOME, targets: ALL_HOME }, count);
    } else await client.shards.change((view) => this.#changes(order, prefix, view));
    trace.add("ops", `order:${order}`);
  }

  #changes(order: Order, prefixText: string, { map, nodes }: ShardView): readonly MapChange[] {
    const random = this.#random;
    const groups = map.groups.filter(({ isRetired }) => !isRetired).map(({ id }) => id);
    const members = this.#someOf(nodes.map(({ id }) => id));
    const hasLearner = members.some((id) => memberOf(this.#cluster.membership, id)?.role === "learner");
    const wanted = {
      members,
      isPinned: random.isLucky(0.5) || hasLearner,
      size: members.length < GROUP_SIZE ? GROUP_SIZE : 0,
    };
    if (order === "cancel") return [{ kind: "cancel-moves" }];
    if (order === "add-group" || groups.length === 0) return addition(map.nextGroup, wanted);
    if (order === "replace-group") return replacementPlan(map, random.pick(groups), wanted);
    if (order === "remove-group") return removalPlan(map, random.pick(groups));
    const prefix = textBytes(prefixText);
    const family = random.pick(FAMILIES.filter((one) => one.startsWith(prefixText)));
    const targets = entryFor(map.prefixes, prefix)?.targets ?? ALL_HOME;
    return [
      {
        kind: "assign",
        prefix,
        targets: targets.with(shardOf(textBytes(family), prefix), random.pick([ROOT_GROUP, ...groups])),
      },
    ];
  }

  #someOf(nodes: NodeId[]): readonly NodeId[] {
    const size = this.#random.pick([GROUP_SIZE, GROUP_SIZE, nodes.length < 5 ? GROUP_SIZE : 5]);
    while (nodes.length > size) nodes.splice(this.#random.below(nodes.length), 1);
    return nodes;
  }

  /** Adds the next node, or removes one if enough remain. */
  async #changeMembers({ operator }: Client): Promise<void> {
    const { epoch, members, nextNodeId } = this.#cluster.membership;
    const joining = this.#cluster.members[nextNodeId - 1];
    const key = this.#cluster.keys[nextNodeId - 1]?.pairs[0]?.publicKey;
    const voters = members.filter(({ role }) => role === "voter");
    const spare = members.filter(
      ({ role }) => members.length > GROUP_SIZE && (role !== "voter" || voters.length > 2),
    );
    if (spare.length > 0 && (joining === undefined || this.#random.isLucky(0.5)))
      await operator.changeMembers({ epoch, step: { kind: "remove", name: this.#random.pick(spare).name } });
    else if (joining !== undefined)
      await operator.changeMembers({
        epoch,
        step: { kind: "add", name: joining.name, address: joining.address, vote: true, ...(key && { key }) },
      });
  }
}
