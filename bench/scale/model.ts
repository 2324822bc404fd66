import { assert, present } from "../../src/base/assert.ts";
import { type NodeId, nodeId } from "../../src/base/ids.ts";
import { BATCH_BYTES_MAX } from "../../src/base/limits.ts";
import { EMPTY_MAP } from "../../src/kv/shards/map.ts";
import { changedMap } from "../../src/kv/shards/map-change.ts";
import { preferredLeaders } from "../../src/kv/shards/placement.ts";
import { GROUP_SIZE, spreadPlan } from "../../src/kv/shards/plans.ts";
import { Scheduler } from "../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";

/**
 * Microseconds, as bench:stages gives them on a slow, busy machine. `put` is the total with 256 requests outstanding,
 * and `alone` that with one. Of the latter, all groups of a node share `turn`: a follower's event loop and storage.
 */
export const COST_US = {
  turn: 589,
  leader: { alone: 1657, put: 57.5 },
  follower: { alone: 1206, put: 42.6 },
} as const;
const HOP_MS = 0.1;
/** A put with a value of 256 bytes takes about 320 in a batch. */
const BATCH_PUTS_MAX = Math.floor(BATCH_BYTES_MAX / 320);
/** The run is measured in answers for each outstanding put. */
const ROUNDS = { warmUp: 5, measured: 20 } as const;

export interface ModelSize {
  readonly nodes: number;
  readonly groups: number;
  /** Puts under way in the whole cluster. */
  readonly outstanding: number;
}

interface ModelGroup {
  readonly leader: Processor;
  readonly followers: readonly Processor[];
  waiting: number;
}

interface Batch {
  readonly group: ModelGroup;
  readonly puts: number;
  acceptances: number;
}

interface Processor {
  readonly led: ModelGroup[];
  readonly accepts: Batch[];
  isBusy: boolean;
}

/**
 * A queueing model of puts in a closed loop. Placement, leaders and the shares of shards are kvd's own. Each node is one
 * processor, which takes all that waits for it in one turn. A put counts when all members have it, so no backlog hides.
 */
export class ScaleModel {
  readonly #scheduler = new Scheduler();
  readonly #random = new SeededRandom(1);
  readonly #size: ModelSize;
  /** By shard. */
  readonly #owners: readonly ModelGroup[];
  #done = { puts: 0, batches: 0 };

  constructor(size: ModelSize) {
    const nodes = Array.from({ length: size.nodes }, (_, index) => nodeId(index + 1));
    const map = changedMap(
      EMPTY_MAP,
      spreadPlan(EMPTY_MAP, { prefix: Uint8Array.of(1), groups: size.groups, nodes, size: GROUP_SIZE }),
    );
    assert(typeof map !== "string", "the spread is valid");
    const leaders = preferredLeaders(map, nodes);
    const processors = nodes.map((): Processor => ({ led: [], accepts: [], isBusy: false }));
    const at = (node: NodeId | undefined): Processor =>
      present(processors[(node ?? 0) - 1], "the node exists");
    const groups = map.groups.map(({ id, members }): ModelGroup => {
      const leader = at(leaders.get(id));
      return { leader, followers: members.map(at).filter((one) => one !== leader), waiting: 0 };
    });
    for (const group of groups) group.leader.led.push(group);
    this.#size = size;
    this.#owners = map.prefixes.flatMap(({ targets }) =>
      targets.map((id) => present(groups[id - 1], "the group exists")),
    );
  }

  async run(): Promise<{ readonly putsPerSecond: number; readonly putsPerBatch: number }> {
    this.#send(this.#size.outstanding);
    await this.#runRounds(ROUNDS.warmUp);
    const ms = await this.#runRounds(ROUNDS.measured);
    const { puts, batches } = this.#done;
    return { putsPerSecond: (1000 * puts) / ms, putsPerBatch: puts / batches };
  }

  /** Returns the virtual time that they took. */
  async #runRounds(rounds: number): Promise<number> {
    const startMs = this.#scheduler.nowMs;
    this.#done = { puts: 0, batches: 0 };
    await this.#scheduler.run(
      Number.POSITIVE_INFINITY,
      async () => undefined,
      () => this.#done.puts >= rounds * this.#size.outstanding,
    );
    return this.#scheduler.nowMs - startMs;
  }

  #send(puts: number): void {
    for (let count = 0; count < puts; count++) {
      const group = this.#random.pick(this.#owners);
      group.waiting++;
      this.#wake(group.leader);
    }
  }

  #wake(processor: Processor): void {
    if (processor.isBusy) return;
    processor.isBusy = true;
    this.#scheduler.after(0, () => this.#turn(processor));
  }

  #turn(processor: Processor): void {
    const accepted = processor.accepts.splice(0);
    const proposed = processor.led.flatMap((group) => takeBatch(group));
    processor.isBusy = accepted.length + proposed.length > 0;
    if (!processor.isBusy) return;
    const ms = (COST_US.turn + costUs(proposed, "leader") + costUs(accepted, "follower")) / 1000;
    this.#scheduler.after(ms, () => this.#turn(processor));
    // Accepts leave before the leader's own write and its applying.
    this.#scheduler.after(HOP_MS, () => {
      for (const batch of proposed)
        for (const follower of batch.group.followers) this.#deliver(batch, follower);
    });
    // The hops are those of the acceptance, the answer, and the client's next put.
    this.#scheduler.after(ms + 3 * HOP_MS, () => {
      for (const batch of [...proposed, ...accepted]) this.#onAccepted(batch);
    });
  }

  #deliver(batch: Batch, follower: Processor): void {
    follower.accepts.push(batch);
    this.#wake(follower);
  }

  #onAccepted(batch: Batch): void {
    if (++batch.acceptances <= batch.group.followers.length) return;
    this.#done.puts += batch.puts;
    this.#done.batches++;
    this.#send(batch.puts);
  }
}

function takeBatch(group: ModelGroup): readonly Batch[] {
  const puts = Math.min(group.waiting, BATCH_PUTS_MAX);
  group.waiting -= puts;
  return puts === 0 ? [] : [{ group, puts, acceptances: 0 }];
}

function costUs(batches: readonly Batch[], role: "leader" | "follower"): number {
  const { alone, put } = COST_US[role];
  return batches.reduce((sum, { puts }) => sum + alone - COST_US.turn + (puts - 1) * put, 0);
}
