import type { GroupId } from "../../core/base/ids.ts";
import { textBytes } from "../../core/kv/key-text.ts";
import type { MovePart } from "../../core/kv/shards/owned-shards.ts";
import { PAGE_ROWS_MAX } from "../../core/kv/shards/page.ts";
import { isInScope } from "../../core/kv/shards/shard.ts";
import { History } from "../oracles/history/history.ts";
import type { SwarmWorldOptions } from "../swarm/world.ts";
import { Nemesis } from "../world/nemesis.ts";
import { SeededRandom } from "../world/seeded-random.ts";
import { CALM } from "../world/simulated-network.ts";
import { ShardedCluster } from "./cluster.ts";
import { drawShardPlan, FAMILIES, type ShardPlan } from "./plan.ts";
import { ShardProgram } from "./program.ts";
import { RandomOperator } from "./random-operator.ts";

/** The requests for moving keys that follow each step of a move. */
const BURST = 3;
/** How often the operator cancels a move right after one of its steps. */
const CANCEL_CHANCE = 0.04;

/** A cluster, its clients, an operator who moves shards, and the faults of one seed. */
export class ShardWorld {
  readonly plan: ShardPlan;
  readonly cluster: ShardedCluster;
  readonly history: History;
  readonly programs: readonly ShardProgram[];
  readonly #random: SeededRandom;
  readonly #nemesis: Nemesis;
  #isHealed = false;

  constructor(options: SwarmWorldOptions) {
    const random = new SeededRandom(options.seed);
    const plan = drawShardPlan(random.fork(), options.faultsForMs, options.without);
    const cluster = new ShardedCluster({
      ...options,
      plan,
      random: random.fork(),
      onDown: (member) => this.#nemesis.onDown(member),
      onPart: (group, part) => this.#onPart(group, part),
    });
    const { scheduler, network, trace, members } = cluster;
    const history = new History(() => scheduler.nowMs);
    this.#random = random;
    this.plan = plan;
    this.cluster = cluster;
    this.history = history;
    this.programs = Array.from({ length: plan.workload.clients }, (_, index) => {
      return new ShardProgram(`c${index + 1}`, {
        cluster,
        history,
        random: random.fork(),
        hasFaults: plan.faults.length > 0,
        isWatching: index < plan.workload.watchers,
      });
    });
    this.#nemesis = new Nemesis({
      scheduler,
      network,
      trace,
      members,
      crypto: options.crypto,
      random: random.fork(),
      // The operator changes the members, because only a request is checked against the groups.
      plan: { ...plan, faults: plan.faults.filter((fault) => fault !== "change-members") },
      clients: this.programs,
      handOver: (to) => this.#someProgram.attempt(({ operator }) => operator.handOver(to)),
      stand: ({ address }) => this.#someProgram.attempt(({ operator }) => operator.stand(address)),
    });
  }

  begin(): void {
    const { plan, cluster } = this;
    const orders = new RandomOperator(cluster, plan, this.#random.fork());
    for (const program of this.programs) program.start();
    if (plan.faults.includes("drift")) cluster.trace.count("fault:drift");
    if (plan.hasBallast) {
      const entries = Array.from(
        { length: PAGE_ROWS_MAX },
        (_, index) => [`a/{ballast}${index}`, ""] as const,
      );
      this.#someProgram.attempt((client) => client.putAll(entries));
    }
    this.#nemesis.start();
    this.#repeat(plan.orderEveryMs, () => this.#someProgram.attempt((client) => orders.give(client)));
    this.#repeat(1000 / plan.workload.ratePerSecond, () => {
      if (cluster.scheduler.nowMs % (plan.busyMs + plan.quietMs) < plan.busyMs)
        this.#someProgram.request(this.#random.pick(FAMILIES));
    });
  }

  /** Stops the faults, the operator and the workload. */
  heal(): void {
    this.#isHealed = true;
    this.cluster.trace.add("lab", "heal");
    this.cluster.network.weather = CALM;
    this.#nemesis.heal();
  }

  get #someProgram(): ShardProgram {
    return this.#random.pick(this.programs);
  }

  #repeat(meanMs: number, action: () => void): void {
    this.cluster.scheduler.after(2 * meanMs * this.#random.fraction(), () => {
      if (this.#isHealed) return;
      action();
      this.#repeat(meanMs, action);
    });
  }

  /** Targets the move with requests, cancellations and faults. */
  #onPart(group: GroupId, { move }: MovePart): void {
    if (this.#isHealed) return;
    const random = this.#random;
    const moving = FAMILIES.filter((family) => isInScope(textBytes(family), move));
    for (let count = 0; count < BURST && moving.length > 0; count++)
      this.#someProgram.request(random.pick(moving));
    if (random.isLucky(CANCEL_CHANCE))
      this.#someProgram.attempt(({ shards }) => shards.change(() => [{ kind: "cancel-moves" }]));
    if (!random.isLucky(this.plan.strikeChance)) return;
    const leader = this.cluster.members.find(({ groups }) =>
      groups.some(({ id, isLeading }) => id === group && isLeading),
    );
    this.#nemesis.strike(leader);
  }
}
