import { setTimeout as sleep } from "node:timers/promises";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { servingLeader } from "../../framework/clusters/leader.ts";
import { NodeCaller } from "../../framework/clusters/node-caller.ts";
import { statusOf } from "../../framework/clusters/replicas.ts";
import { quantile } from "../../framework/quantile.ts";
import type { Load } from "./load.ts";
import type { LoadReport, Slowest } from "./load-report.ts";

/** How long the load goes on between one node and the next, besides the wait until the node keeps up. */
const BREATH_MS = 500;
const POLL_MS = 50;
const READY_MS_MAX = 120_000;
/** A node keeps up when it is at most this many slots behind the leader, under load. */
const LAG_MAX = 50;

/** The clients' view of one round, in which each node is restarted once. */
export interface Round {
  /** In the order of their restarts. */
  readonly nodes: readonly string[];
  readonly versions: readonly string[];
  readonly requests: number;
  readonly p99Ms: number;
  readonly slowest: Slowest;
  readonly slowestLockMs: number;
  readonly failures: readonly string[];
  /** The longest time from the stop of a node until it kept up again. */
  readonly awayMs: number;
}

export interface RoundPlan {
  /** The cluster, opened through the build whose programs are to run. */
  readonly cluster: () => Promise<DevCluster>;
  /**
   * Whether an operator lets the leader hand over before it is stopped. Otherwise the stop makes it do so.
   */
  readonly handsOver: boolean;
}

/** Restarts every node, the leader last. Each waits until the one before keeps up again. */
export async function restartAll(plan: RoundPlan, load: Load): Promise<Round> {
  const before = await plan.cluster();
  await load.report();
  const leader = await servingLeader(before);
  const followers = before.list().flatMap(({ id }) => (id === leader ? [] : [id]));
  const nodes = [...followers, leader];
  const reports: LoadReport[] = [];
  let awayMs = 0;
  for (const name of nodes) {
    if (name === leader && plan.handsOver) await handOver(before);
    const startMs = performance.now();
    // Opened anew, since the cluster's file says which process runs which node.
    const cluster = await plan.cluster();
    await cluster.restart(name);
    await untilReady(cluster, name);
    awayMs = Math.max(awayMs, performance.now() - startMs);
    await sleep(BREATH_MS);
    reports.push(await load.report());
  }
  const latencies = reports.flatMap(({ latenciesMs }) => latenciesMs);
  const slowest = reports.map((report) => report.slowest).reduce((a, b) => (b.ms > a.ms ? b : a));
  return {
    nodes,
    versions: await versionsOf(await plan.cluster()),
    requests: latencies.length,
    p99Ms: quantile(latencies, 0.99),
    slowest,
    slowestLockMs: Math.max(...reports.map((report) => report.slowestLockMs)),
    failures: reports.flatMap(({ failures }) => failures),
    awayMs,
  };
}

async function handOver(cluster: DevCluster): Promise<void> {
  const client = await openClient(cluster.access);
  try {
    await client.operator.handOver("");
  } finally {
    client.close();
  }
}

/** Waits until the node answers linearizable reads, and has applied about as much as the leader. */
async function untilReady(cluster: DevCluster, name: string): Promise<void> {
  const index = cluster.list().findIndex(({ id }) => id === name);
  const address = cluster.addresses()[index];
  if (address === undefined) throw new Error(`there is no node ${name}`);
  const untilMs = performance.now() + READY_MS_MAX;
  const client = await openClient(cluster.access);
  const caller = await NodeCaller.open(address, cluster.keyFile);
  try {
    for (;;) {
      const isServing = await caller.get("ready", 2_000).then(
        () => true,
        () => false,
      );
      const all = await Promise.all(cluster.list().map(({ id }) => statusOf(client, cluster, id)));
      const goal = Math.max(...all.map((status) => status?.chosen ?? 0));
      if (isServing && goal - (all[index]?.applied ?? 0) <= LAG_MAX) return;
      if (performance.now() > untilMs) throw new Error(`${name} does not keep up after its restart`);
      await sleep(POLL_MS);
    }
  } finally {
    caller.close();
    client.close();
  }
}

async function versionsOf(cluster: DevCluster): Promise<readonly string[]> {
  const client = await openClient(cluster.access);
  try {
    const all = await Promise.all(cluster.list().map(({ id }) => statusOf(client, cluster, id)));
    return [...new Set(all.map((status) => status?.version ?? "?"))];
  } finally {
    client.close();
  }
}
