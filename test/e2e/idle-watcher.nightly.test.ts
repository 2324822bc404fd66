import { readdirSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:http";
import t from "tap";
import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { statusOf } from "../framework/clusters/replicas.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { until } from "../framework/until.ts";

const CHANGES = 20_000;
const CHANGES_OF_A_PUT = 100;
const VALUE = "v".repeat(2_000);
/** The share that a node may hold of the 40 MB that are written while the watcher does not read. */
const MIB_KEPT_MAX = 8;
const MIB = 1024 * 1024;
const DESCRIPTORS_MORE_MAX = 2;

t.test(
  "a stalled watcher costs its node bounded memory, and later gets each change once",
  { timeout: 300_000 },
  async (t) => {
    const { env } = process;
    process.env = {
      ...env,
      NODE_OPTIONS: `--expose-gc --import ${new URL("live-memory.js", import.meta.url)}`,
    };
    t.teardown(() => {
      process.env = env;
    });
    const cluster = await startCluster(t, { nodes: 1, hasHttp: true });
    const client = await cluster.client();
    // Fill the node's caches before the measurement.
    await change(client, "before/", CHANGES);
    const stream = await opened(`${cluster.urls()[0]}/v1/watch?prefix=w/`);
    const before = await usageOf(cluster, client);
    const first = await change(client, "w/", CHANGES);
    const after = await usageOf(cluster, client);
    const grown = after.bytes - before.bytes;
    t.ok(grown < MIB_KEPT_MAX * MIB, `${grown} bytes more`);
    t.ok(after.descriptors - before.descriptors <= DESCRIPTORS_MORE_MAX);

    const ids = await idsOf(stream, CHANGES);
    const wanted = Array.from({ length: CHANGES }, (_, index) => idAt(first, index));
    t.ok(
      ids.every((id, index) => id === wanted[index]),
      "each once, in order",
    );
    t.equal(ids.length, CHANGES);
  },
);

/** Puts keys, a hundred for each revision. Returns the first revision. */
async function change(client: Client, prefix: string, count: number): Promise<number> {
  let first = 0;
  for (let done = 0; done < count; done += CHANGES_OF_A_PUT) {
    const entries = Array.from(
      { length: CHANGES_OF_A_PUT },
      (_, index) => [`${prefix}${index}`, VALUE] as const,
    );
    const { revision } = await client.putAll(entries, { timeoutMs: 60_000 });
    if (done === 0) first = revision;
  }
  return first;
}

function idAt(first: number, index: number): string {
  const revision = first + Math.floor(index / CHANGES_OF_A_PUT);
  const place = (index % CHANGES_OF_A_PUT) + 1;
  return place === CHANGES_OF_A_PUT ? `${revision}` : `${revision}.${place}`;
}

/** The stream, of which nothing is read yet. */
function opened(url: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { headers: { accept: "text/event-stream" }, agent: false }, resolve);
    asked.on("error", reject);
    asked.end();
  });
}

/** The ids of the first changes that come. */
async function idsOf(stream: IncomingMessage, count: number): Promise<readonly string[]> {
  const ids: string[] = [];
  let rest = "";
  for await (const part of stream) {
    const events = `${rest}${String(part)}`.split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events) {
      const id = /^event: put\nid: (.+)$/m.exec(event)?.[1];
      if (id !== undefined) ids.push(id);
    }
    if (ids.length >= count) break;
  }
  return ids;
}

/** The node's reachable memory and open descriptors, once it has written all changes to disk. */
async function usageOf(cluster: DevCluster, client: Client) {
  const { id, pid, log } = present(cluster.list()[0], "the cluster has a node");
  const flushed = () =>
    until("the state is on disk", async () => {
      const status = await statusOf(client, cluster, id);
      return status !== undefined && status.stateDurable === status.applied;
    });
  await flushed();
  // The node caches the last flush that it wrote, whose size depends on timing. Replace it with a small one.
  await client.put("small", "", { timeoutMs: 60_000 });
  await flushed();
  const reports = () => readFileSync(log, "utf8").match(/(?<=live bytes: )\d+/g) ?? [];
  const known = reports().length;
  process.kill(present(pid, "the node runs"), "SIGUSR2");
  await until("the node reports its memory", async () => reports().length > known);
  return { bytes: Number(reports().at(-1)), descriptors: readdirSync(`/proc/${pid}/fd`).length };
}
