import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { isInUse } from "../../../src/core/kv/shards/map.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

/** The keys of the workloads are `c1/...` and `store/{1}/...`. */
const PREFIXES = ["c", "store/"] as const;
const GROUP_COUNTS = [0, 1, 2, 3, 4];
const PERIOD_MS = 4_000;
const POLL_MS = 20;
const PATIENT = { timeoutMs: 60_000 };
/** Keys that never change. They give a move several pages, so that faults fall between them. */
const CARGO = Array.from({ length: 4_000 }, (_, index) => `cargo${index}`);

/** Spreads the torture's keys over another number of groups every four seconds, even if the last moves are not over. */
export class ShardMoves {
  readonly #client: Client;
  readonly #random: SeededRandom;
  readonly #stopping = new AbortController();
  /** The epochs of the moves whose shards have changed their owner. */
  readonly #made = new Set<number>();
  #running: Promise<void> = Promise.resolve();
  #fault: string | undefined;

  constructor(client: Client, random: SeededRandom) {
    this.#client = client;
    this.#random = random;
  }

  get count(): number {
    return this.#made.size;
  }

  async start(): Promise<void> {
    for (let from = 0; from < CARGO.length; from += 1_000)
      await this.#client.putAll(
        CARGO.slice(from, from + 1_000).map((key) => [key, key]),
        PATIENT,
      );
    this.#running = this.#run().catch((error: unknown) => {
      if (!this.#stopping.signal.aborted) this.#fault = `the map could not be changed: ${error}`;
    });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /** Waits up to a period for a move, and draws home, its source or its target. Without one, any group with shards. */
  async target(
    statuses: () => Promise<readonly (NodeStatus | undefined)[]>,
  ): Promise<{ readonly leader: string | undefined; readonly role: string }> {
    const untilMs = performance.now() + PERIOD_MS;
    let { map } = await this.#client.shards.view(PATIENT);
    while (map.move === undefined && performance.now() < untilMs) {
      await sleep(POLL_MS);
      ({ map } = await this.#client.shards.view(PATIENT));
    }
    const { move, groups } = map;
    const others =
      move === undefined ? groups.map(({ id }) => id).filter((id) => isInUse(map, id)) : [move.from, move.to];
    const id = this.#random.pick([0, ...others]);
    await sleep(this.#random.below(200));
    const leader = (await statuses()).find((status) =>
      status?.groups?.some((group) => group.id === id && group.leader === status.name),
    );
    return {
      leader: leader?.name,
      role: `leader of group ${id}${move === undefined ? "" : `, move ${move.from} to ${move.to}`}`,
    };
  }

  /** Whether all groups with shards answer a linearizable read in time. */
  async isServed(timeoutMs: number): Promise<boolean> {
    const reads = await Promise.allSettled(
      PREFIXES.map((prefix) => this.#client.range({ prefix, limit: 1, timeoutMs })),
    );
    return reads.every(({ status }) => status === "fulfilled");
  }

  /** Call after `stop`. The moves must end, and the cargo must be whole. */
  async finalFault(): Promise<string | undefined> {
    const map = await this.#client.shards
      .settled({ ...PATIENT, signal: AbortSignal.timeout(PATIENT.timeoutMs) })
      .catch(() => undefined);
    if (map === undefined) return "the moves did not end";
    for (const { epoch } of map.past) this.#made.add(epoch);
    let whole = 0;
    for await (const { key, record } of this.#client.scan({ prefix: "cargo", ...PATIENT }))
      if (keyText(key) === keyText(record.value) && record.version === 1) whole++;
    return whole === CARGO.length
      ? this.#fault
      : `${whole} of ${CARGO.length} untouched keys are as they were put`;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    const counts = new Map<string, number>();
    for (;;) {
      const nextMs = performance.now() + PERIOD_MS;
      for (const prefix of PREFIXES) {
        const count = this.#random.pick(GROUP_COUNTS.filter((one) => one !== (counts.get(prefix) ?? 0)));
        counts.set(prefix, count);
        const { past } = await this.#client.shards.spread(prefix, count, PATIENT);
        for (const { epoch } of past) this.#made.add(epoch);
      }
      await sleep(Math.max(0, nextMs - performance.now()), undefined, { signal });
    }
  }
}
