import { Client } from "../../client/client.ts";
import { present, unreachable } from "../../core/base/assert.ts";
import { type GroupId, type NodeId, ROOT_GROUP } from "../../core/base/ids.ts";
import { groupOf, isInUse, type ShardGroup, type ShardMap } from "../../core/kv/shards/map.ts";
import { lossPlan, replacementPlan } from "../../core/kv/shards/plans.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import type { MemberStep } from "../../core/wire/member-messages.ts";
import { asRefusal } from "../workload/retries.ts";
import type { Host } from "../world/host.ts";
import type { Member } from "../world/member.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { ShardedCluster } from "./cluster.ts";
import { PREFIXES, type RareEvent, type ShardPlan } from "./plan.ts";
import { type SavedSnapshot, saveSnapshot } from "./saved-snapshot.ts";

const RETRY_MS = 500;
const PAUSE_MS_MAX = 6000;
/** How long an operator waits before giving up on a group. By then, no message of a dead node is still in flight. */
const DOUBT_MS = 4000;
const CHANCE = { abandon: 0.3, promote: 0.3 } as const;

/**
 * A second operator, who takes the cluster through the plan's rare events, one after the other, while the faults and the
 * moves go on. It repeats each step until it has succeeded.
 */
export class RareEvents {
  /** The event in progress. */
  current: RareEvent | undefined;
  snapshot: SavedSnapshot | undefined;
  readonly #cluster: ShardedCluster;
  readonly #random: SeededRandom;
  readonly #host: Host;
  readonly #client: Client;

  constructor(cluster: ShardedCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#host = cluster.newHost("ops");
    this.#host.start(() => undefined);
    const endpoints = cluster.members.map(({ address }) => address);
    this.#client = new Client({ endpoints }, cluster.seams(this.#host));
  }

  /** Rejects only with a Violation, or another bug. */
  async run(events: ShardPlan["rareEvents"]): Promise<void> {
    for (const event of events) {
      this.current = event;
      await this.#host.sleep(this.#random.below(PAUSE_MS_MAX));
      await this.#until(() => this.#isSettled);
      await this.#cause(event);
      this.#note(event);
    }
    this.current = undefined;
    this.#host.kill();
  }

  /** Whether every node has the latest membership, so that the others can do without any one of them. */
  get #isSettled(): boolean {
    const { present: nodes, membership } = this.#cluster;
    return nodes.every(({ disk }) => {
      const stored = disk.log(ROOT_GROUP).summary.membership?.membership;
      return stored?.epoch === membership.epoch;
    });
  }

  get #voters(): readonly NodeId[] {
    return this.#cluster.membership.members.filter(({ role }) => role === "voter").map(({ id }) => id);
  }

  #cause(event: RareEvent): Promise<void> {
    switch (event) {
      case "add-learner":
        return this.#add(false);
      case "replace-disk":
        return this.#replace([this.#random.pick(this.#cluster.present)]);
      case "lose-group":
        return this.#loseGroup();
      case "save-snapshot":
        return this.#until(
          () => this.snapshot !== undefined,
          async (client) => {
            this.snapshot = await saveSnapshot(this.#cluster, client, this.#host);
          },
        );
      default:
        return unreachable(event);
    }
  }

  async #add(vote: boolean): Promise<void> {
    const cluster = this.#cluster;
    const { id, name, address } = present(
      cluster.members[cluster.membership.nextNodeId - 1],
      "a node is left",
    );
    const key = cluster.keys[id - 1]?.pairs[0]?.publicKey;
    const roleOf = () => memberOf(cluster.membership, id)?.role;
    await this.#change(
      { kind: "add", name, address, vote, ...(key && { key }) },
      () => roleOf() !== undefined,
    );
    await this.#until(() => roleOf() !== "joining");
    if (vote || !this.#random.isLucky(CHANCE.promote)) return;
    await this.#change({ kind: "promote", name }, () => roleOf() === "voter");
    this.#note("promote-learner");
  }

  /** The manual's procedure: recover the groups that have no quorum left, remove the dead nodes, and add new ones. */
  async #replace(dead: readonly Member[]): Promise<void> {
    const cluster = this.#cluster;
    const votes = dead.map(({ id }) => this.#voters.includes(id));
    for (const member of dead) member.scrap();
    await this.#host.sleep(DOUBT_MS);
    for (const { id, name } of dead)
      await this.#change({ kind: "remove", name }, () => memberOf(cluster.membership, id) === undefined);
    for (const vote of votes) await this.#add(vote);
  }

  /** Destroys two nodes that the root group can spare, and that are the majority of another group. */
  async #loseGroup(): Promise<void> {
    const { present: nodes, ledger } = this.#cluster;
    const voters = this.#voters;
    const pairs = nodes.flatMap((one, at) => nodes.slice(at + 1).map((other) => [one, other]));
    const spare = pairs.filter((pair) => isMinority(pair, voters));
    const owners = ({ groups, prefixes }: ShardMap): readonly ShardGroup[] =>
      groups.filter(({ id }) => prefixes.some(({ targets }) => targets.includes(id)));
    const endsQuorum = (pair: typeof nodes) => (group: ShardGroup) =>
      pair.every(({ id }) => group.members.includes(id)) && !isMinority(pair, group.members);
    const fatal = () => spare.filter((pair) => owners(ledger.map).some(endsQuorum(pair)));
    await this.#until(
      () => fatal().length > 0,
      async ({ shards }) => {
        const pair = this.#random.pick(spare);
        const third = this.#random.pick(nodes.filter((node) => !pair.includes(node)));
        const wanted = { members: [...pair, third].map(({ id }) => id), isPinned: true };
        const [group] = owners(ledger.map);
        if (group === undefined) await shards.spread(PREFIXES[0], 1);
        else
          await shards.change(({ map }) =>
            groupOf(map, group.id) ? replacementPlan(map, group.id, wanted) : [],
          );
        // The loss then meets the move at any of its steps, or after its end.
        await this.#host.sleep(this.#random.below(PAUSE_MS_MAX));
      },
    );
    await this.#replace(this.#random.pick(fatal()));
  }

  /** Like `kvadm group recover` or `abandon`, for each group whose majority is dead. */
  async #repairGroups(): Promise<void> {
    const { ledger, members: nodes } = this.#cluster;
    const isAlive = (id: NodeId): boolean =>
      nodes[id - 1]?.isLost === false && this.#cluster.present.some((node) => node.id === id);
    // A group that was declared lost has only its survivor left, who may die too.
    const isBroken = (map: ShardMap, { id, members, isRetired }: ShardGroup): boolean =>
      members.length > 0 &&
      2 * members.filter(isAlive).length <= members.length &&
      (!isRetired || isInUse(map, id));
    for (const { id } of ledger.map.groups.filter((group) => isBroken(ledger.map, group))) {
      const isAbandoned = this.#random.isLucky(CHANCE.abandon);
      await this.#client.shards.change(({ map }) => {
        const group = groupOf(map, id);
        if (group === undefined || !isBroken(map, group)) return [];
        const survivor = isAbandoned ? undefined : group.members.find(isAlive);
        return lossPlan(map, group, survivor, this.#voters.filter(isAlive));
      });
      this.#note(isAbandoned ? "abandon-group" : "recover-group", id);
    }
  }

  #change(step: MemberStep, isDone: () => boolean): Promise<void> {
    return this.#until(isDone, ({ operator }) =>
      operator.changeMembers({ epoch: this.#cluster.membership.epoch, step }),
    );
  }

  /** Meanwhile it repairs groups, because the other operator may still place one on dead nodes. */
  async #until(isDone: () => boolean, attempt?: (client: Client) => Promise<unknown>): Promise<void> {
    while (!isDone()) {
      await this.#repairGroups()
        .then(() => attempt?.(this.#client))
        .catch((thrown) => this.#cluster.trace.add("ops", "refused", asRefusal(thrown).message));
      if (!isDone()) await this.#host.sleep(RETRY_MS);
    }
  }

  #note(event: string, group?: GroupId): void {
    this.#cluster.trace.add("ops", `rare:${event}`, `${group ?? ""}`);
  }
}

/** Whether the voters keep their quorum without these nodes. */
function isMinority(nodes: readonly { readonly id: NodeId }[], voters: readonly NodeId[]): boolean {
  return 2 * nodes.filter(({ id }) => voters.includes(id)).length < voters.length;
}
