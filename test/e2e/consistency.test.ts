import t from "tap";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import type { ReadOptions } from "../../src/client/options.ts";
import type { GetReply } from "../../src/client/replies.ts";
import { present } from "../../src/core/base/assert.ts";
import type { KvdError } from "../../src/core/base/errors.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { servingLeader } from "../framework/clusters/leader.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";

/** For reads that cannot succeed. */
const TIMEOUT_MS = 800;
const STALE: ReadOptions = { consistency: "stale", timeoutMs: 20_000 };

async function read(client: Client, options: ReadOptions): Promise<string | GetReply> {
  const asked = client.get("colour", { timeoutMs: TIMEOUT_MS, ...options });
  return asked.catch((error: KvdError) => error.failure.code);
}

/** The node that keeps running while all others are paused. */
async function loneNode(cluster: DevCluster, which: "leader" | "follower"): Promise<string> {
  const leader = await servingLeader(cluster);
  const lone = cluster.list().find(({ id }) => (id === leader) === (which === "leader"));
  return present(lone, "there is such a node").id;
}

t.test(
  "without a majority a node serves only reads that allow stale data",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.client();
    await client.put("colour", "green");
    for (const which of ["leader", "follower"] as const) {
      const id = await loneNode(cluster, which);
      const index = cluster.list().findIndex((node) => node.id === id);
      const address = present(cluster.addresses()[index], "it has an address");
      const alone = await openClient({ endpoints: [address], onlyEndpoints: true });
      // It knows the value, and how fresh it is.
      const seen = await alone.get("colour", { timeoutMs: 20_000 });
      await alone.get("colour", { ...STALE, minRevision: seen.revision });
      const others = cluster.list().filter((node) => node.id !== id);
      for (const other of others) cluster.pause(other.id);
      try {
        // Longer than a read before the pause can vouch for.
        const bounded: ReadOptions = { consistency: "stale", maxStalenessMs: 1 };
        t.match(await read(alone, STALE), { level: "stale", record: {} }, which);
        const refusals = ["no_leader", "timeout", "unavailable", "behind"];
        for (const options of [bounded, { consistency: "linearizable" } as const]) {
          const answer = await read(alone, options);
          t.ok(typeof answer === "string" && refusals.includes(answer), `${which}: ${String(answer)}`);
        }
        const old = await read(alone, STALE);
        t.ok(typeof old !== "string" && (old.stalenessMs ?? Number.POSITIVE_INFINITY) > 1, "it says its age");
        const ahead = await read(alone, { consistency: "stale", minRevision: seen.revision + 1 });
        t.ok(typeof ahead === "string" && refusals.includes(ahead), `${which}: ${String(ahead)}`);
        const endpoint = `${address.host}:${address.port}`;
        const told = await runProgram("kvcli", [
          ...["get", "colour", "-E", endpoint, "--consistency", "stale", "-o", "json"],
          ...["--timeout", "20s"],
        ]);
        t.match(JSON.parse(told.stdout), { value: "green", consistency: "stale" });
        const refused = await runProgram("kvcli", [
          ...["get", "colour", "-E", endpoint, "--consistency", "stale", "--max-staleness", "1ms"],
          ...["--timeout", "500ms"],
        ]);
        t.equal(refused.status, 3);
      } finally {
        for (const other of others) cluster.resume(other.id);
        alone.close();
      }
      await client.put("colour", "green", { timeoutMs: 30_000 });
    }
  },
);

t.test("a session never sees less at another node than it has seen", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.client();
  for (let round = 1; round <= 8; round++) {
    const { revision } = await client.put("round", `${round}`);
    for (const consistency of ["sequential", "stale"] as const) {
      const minRevision = consistency === "stale" ? { minRevision: revision } : {};
      const reply = await client.get("round", { consistency, ...minRevision });
      t.equal(Buffer.from(reply.record?.value ?? []).toString(), `${round}`, consistency);
      t.equal(reply.level, consistency);
    }
  }
  t.ok(cluster.list().length === 3);
});
