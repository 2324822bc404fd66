import { metricOf } from "../../src/core/base/metrics.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { failureOf } from "../framework/simulation/slow-cluster.ts";
import { smallDisks } from "../framework/simulation/small-disks.ts";

const MIB = 2 ** 20;
const RESERVE_BYTES = 2 * MIB;
/** Lengths of keys and values. Deletes cost most for long keys, and compactions for short values. */
const SHAPES = [
  [1800, 1],
  [600, 200],
  [40, 600],
  [900, 20_000],
] as const;
const BATCH_BYTES = 100_000;
const TTL_MS = 40_000;
/** In virtual ms. Longer than applied changes wait for their flush. */
const FLUSHED_MS = 6000;
const ROUNDS_MAX = 60;
const CALL = { timeoutMs: 20_000 };

/**
 * Fills small disks of unequal size with keys, and then deletes in every way. No member may ever run out of space. Deleting and
 * compacting alone must then bring the writes back.
 */
export class SpaceTrial {
  readonly #random: SeededRandom;
  readonly #world: ReturnType<typeof smallDisks>;
  readonly #shape: (typeof SHAPES)[number];
  #keys = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(~seed);
    this.#world = smallDisks(seed % 3 === 0 ? 1 : 3, RESERVE_BYTES, seed);
    this.#shape = SHAPES[(seed - 1) % SHAPES.length] ?? SHAPES[0];
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#story().catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "space", this.#world.trace);
    });
  }

  async #story(): Promise<void> {
    const { members, client, ended } = this.#world;
    const random = this.#random;
    const { leaseId } = await ended(client.grantLease({ ttlMs: random.pick([TTL_MS, 3_600_000]) }));
    const lifetime = random.pick([{ leaseId }, { ttlMs: TTL_MS }]);
    while (this.#keys * (this.#shape[0] + this.#shape[1]) < RESERVE_BYTES) await this.#write(lifetime);
    await ended(Promise.all(members.map(({ address }) => client.operator.shrink(address))));
    // A member that is much smaller than the others is left behind by their writes, as the fitness trial shows.
    await this.#wait(FLUSHED_MS);
    for (const member of members) {
      const reserveBytes = metricOf(member.status()?.measures, "disk_reserve_bytes") ?? RESERVE_BYTES;
      member.storage.fill(reserveBytes * (1.3 + random.fraction() / 4));
    }
    await this.#wait(FLUSHED_MS);
    if (random.isLucky(0.5)) while ((await this.#write({})) === undefined) await this.#wait(200);
    const deletes = [
      () => client.deleteRange({ prefix: "k/", expectedCount: this.#keys, ...CALL }),
      () => client.deleteRange({ prefix: "k/", limit: random.between(1, this.#keys), ...CALL }),
      () => client.txn({ do: [{ deleteRange: { start: "k/", end: "k0" } }] }, CALL),
      () => client.revokeLease(leaseId, CALL),
    ];
    for (let round = 0; round < 3; round++) {
      await ended(Promise.all([1, 2].map(() => failureOf(random.pick(deletes)()))));
      await this.#wait(TTL_MS / 3);
    }
    await this.#freeSpace();
  }

  async #write(lifetime: { leaseId?: number; ttlMs?: number }) {
    const { client, ended } = this.#world;
    const [keyBytes, valueBytes] = this.#shape;
    const steps = Array.from({ length: Math.ceil(BATCH_BYTES / (keyBytes + valueBytes)) }, (_, index) => ({
      put: `k/${String(999_999 - this.#keys - index)}`.padEnd(keyBytes, "-"),
      value: new Uint8Array(valueBytes),
      ...lifetime,
    }));
    const failure = await ended(failureOf(client.txn({ do: steps }, CALL)));
    if (failure === undefined) this.#keys += steps.length;
    return failure;
  }

  /** Does what the errors advise. The newest keys go first, so compaction finds current values before the deleted ones. */
  async #freeSpace(): Promise<void> {
    const { members, client, ended, leader } = this.#world;
    const keyCount = (): number => leader().status()?.keys ?? 0;
    for (let round = 0; round < ROUNDS_MAX && keyCount() > 0; round++) {
      for (let limit = keyCount(); limit >= 1; limit = Math.floor(limit / 2))
        if ((await ended(failureOf(client.deleteRange({ prefix: "k/", limit, ...CALL })))) === undefined)
          break;
      await ended(failureOf(client.compact(leader().status()?.revision ?? 0, CALL)));
      await this.#wait(FLUSHED_MS);
    }
    // As `kvadm compact --history now` does. The last keys may have expired since the last round.
    await ended(client.compact(leader().status()?.revision ?? 0, CALL));
    await ended(Promise.all(members.map(({ address }) => client.operator.shrink(address))));
    await this.#wait(FLUSHED_MS);
    const failure = await ended(failureOf(client.put("again", "", CALL)));
    demand(
      keyCount() <= 1 && failure === undefined,
      "I47 deleting and compacting frees a full disk",
      () => `${keyCount()} keys are left, and a write gets: ${failure?.message}`,
    );
  }

  async #wait(forMs: number): Promise<void> {
    const { members, runFor } = this.#world;
    const exhausted = () => members.find(({ isUp, groups }) => !isUp || !groups[0]?.disk.storesEntries);
    await runFor(forMs, () => exhausted() !== undefined);
    demand(
      exhausted() === undefined,
      "I47 no delete exhausts a disk",
      () => `${exhausted()?.name} is out of space`,
    );
  }
}
