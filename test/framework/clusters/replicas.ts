import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { slot } from "../../../src/core/base/ids.ts";
import type { RangeItem } from "../../../src/core/wire/reply-messages.ts";
import type { NodeStatus } from "../../../src/core/wire/status-messages.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { runProgram } from "../processes/programs.ts";
import { NodeCaller } from "./node-caller.ts";

const CONVERGE_MS_MAX = 120_000;
const POLL_MS = 200;
const PAGE_MS = 60_000;

/** A node's status; undefined when it does not answer. */
export async function statusOf(
  client: Client,
  cluster: DevCluster,
  name: string,
): Promise<NodeStatus | undefined> {
  const index = cluster.list().findIndex(({ id }) => id === name);
  const address = cluster.addresses()[index];
  if (address === undefined) throw new Error(`there is no node ${name}`);
  return client.status(address, { timeoutMs: 2_000 }).catch(() => undefined);
}

/**
 * Compares all nodes of an idle cluster: the slots that they have applied, the digests of these, and every record in
 * each node's own replica. It retries, because keys may expire meanwhile. Returns a difference that persists, if any.
 */
export async function differenceOfReplicas(cluster: DevCluster): Promise<string | undefined> {
  const client = await openClient(cluster.access);
  const untilMs = performance.now() + CONVERGE_MS_MAX;
  try {
    for (;;) {
      const difference = await differenceNow(client, cluster);
      if (difference === undefined || performance.now() > untilMs) return difference;
      await sleep(POLL_MS);
    }
  } finally {
    client.close();
  }
}

/** The output of `kvadm check`, unless it finds the replicas of every group equal. */
export async function faultOfCheck(cluster: DevCluster): Promise<string | undefined> {
  const key = cluster.keyFile === undefined ? [] : ["--key-file", cluster.keyFile];
  const args = ["check", "--endpoints", cluster.endpoints().join(), "--timeout", "60s", ...key];
  const { status, stdout, stderr } = await runProgram("kvadm", args, { timeoutMs: CONVERGE_MS_MAX });
  return status === 0 ? undefined : `kvadm check ended with ${status}: ${stdout}${stderr}`;
}

async function differenceNow(client: Client, cluster: DevCluster): Promise<string | undefined> {
  const names = cluster.list().map(({ id }) => id);
  const answers = await Promise.all(names.map((name) => statusOf(client, cluster, name)));
  const states = answers.map((status, index) => {
    if (status === undefined) return `${names[index]} does not answer`;
    return `applied ${status.applied}, digest ${status.digest}, revision ${status.revision}, ${status.keys} keys`;
  });
  if (new Set(states).size > 1) return `the nodes differ: ${states.join("; ")}`;
  const hashes = await Promise.all(cluster.addresses().map((address) => hashOf(address, cluster)));
  return new Set(hashes).size === 1 ? undefined : `the records differ: ${hashes.join(", ")}`;
}

/** A hash of every key, value, version and revision of one node's own replica. */
async function hashOf(
  address: { readonly host: string; readonly port: number },
  { keyFile }: DevCluster,
): Promise<string> {
  const caller = await NodeCaller.open(address, keyFile);
  const hash = createHash("sha256");
  try {
    for await (const items of caller.pages(slot(0), PAGE_MS)) for (const item of items) hashItem(hash, item);
    return hash.digest("hex").slice(0, 16);
  } finally {
    caller.close();
  }
}

function hashItem(hash: ReturnType<typeof createHash>, item: RangeItem): void {
  hash.update(item.key);
  const { record } = item;
  hash.update(`/${record.version}/${record.createRevision}/${record.modRevision}/${record.leaseId}/`);
  hash.update(record.value);
}
