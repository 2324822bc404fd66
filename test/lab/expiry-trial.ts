import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import { keyText } from "../../src/core/kv/key-text.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { FIRST_ADMIN } from "../../src/lab/world/encrypted-transport.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import { SlowCluster } from "../framework/simulation/slow-cluster.ts";

const LEASES = 400;
/** In virtual ms. */
const PHASES = { bootstrap: 3_000, granting: 3_000, betweenEnds: 2, recovery: 5_000 };
const COMMIT_MS = 8;
const WRITE_COMMITS_MAX = 10;

/**
 * Leases expire faster than the disks commit, and the leader is killed halfway. Each lease must expire in a revision of its
 * own, and no write may wait for that. The clients of a seed seldom have two leases that expire in one slot.
 */
export class ExpiryTrial {
  readonly #cluster: SlowCluster;

  constructor(run: SeededRun) {
    this.#cluster = new SlowCluster(run, {});
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#story()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "expiry", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const { host, members } = this.#cluster;
    await host.sleep(PHASES.bootstrap);
    for (const { storage, groups } of members) {
      storage.pace = [COMMIT_MS, COMMIT_MS];
      // Leaders treat leases differently in a cluster with etcd listeners.
      present(groups[0], "the member runs").context.disks.etcdUrlOf = () => "etcd";
    }
    const client = this.#cluster.client(FIRST_ADMIN, members);
    const firstEndMs = host.nowMs() + PHASES.granting;
    await Promise.all(
      Array.from({ length: LEASES }, (_, index) =>
        grant(client, PHASES.granting + index * PHASES.betweenEnds),
      ),
    );
    const ends = endsOfLeases(client);
    await host.sleep(firstEndMs - host.nowMs());
    while (host.nowMs() < firstEndMs + (LEASES * PHASES.betweenEnds) / 2) {
      const beganMs = host.nowMs();
      await client.put("other", "");
      const tookMs = host.nowMs() - beganMs;
      demand(
        tookMs <= WRITE_COMMITS_MAX * COMMIT_MS,
        "no write waits for an expiry",
        () => `one took ${tookMs} ms`,
      );
    }
    members.find(({ isServing }) => isServing)?.kill();
    const revisions = await Promise.race([ends, host.sleep(PHASES.recovery)]);
    demand(
      revisions === LEASES,
      "I25 each lease ends in a revision of its own",
      () => `${LEASES} leases took ${revisions}`,
    );
  }
}

async function grant(client: Client, ttlMs: number): Promise<void> {
  const { leaseId } = await client.grantLease({ ttlMs });
  await client.put(`leased/${leaseId}`, "", { leaseId });
}

/** The number of revisions in which the keys of all leases are deleted. */
async function endsOfLeases(client: Client): Promise<number> {
  const revisions = new Map<string, number>();
  for await (const event of client.watch({ prefix: "leased/" }))
    if (event.kind === "delete" && revisions.set(keyText(event.key), event.revision).size === LEASES) break;
  return new Set(revisions.values()).size;
}
