import { setTimeout as sleep } from "node:timers/promises";
import { type ProcessUsage, usageOf } from "../../test/framework/processes/process-usage.ts";
import { outputOf } from "../../test/framework/processes/processes.ts";
import type { Cluster } from "../systems/cluster.ts";
import type { Window } from "./window.ts";

const POLL_MS = 100;
/** Asking a system for its deferred work costs it time too. */
const PENDING_POLL_MS = 400;
/** Idle processes keep no more cores busy than this. */
const IDLE_CPUS_MAX = 0.2;
const IDLE_WAIT_MS_MAX = 3000;
/** kvd puts work off for up to 6 s. */
const PENDING_WAIT_MS_MAX = 15_000;
/** A snapshot of a long history keeps the servers busy long after its window. */
const DEFERRED_WAIT_MS_MAX = 120_000;

/**
 * Waits until a cluster is idle, so that its work does not slow the next window. With `awaitsDeferredWork`, it also waits
 * for work that has not begun, and for the kernel's dirty pages. Returns what the servers used beyond their idle load.
 */
export async function settle(cluster: Cluster, awaitsDeferredWork = false): Promise<ProcessUsage> {
  const { system } = cluster;
  const sample = () => ({ ...usageOf(cluster.pids()), atMs: performance.now() });
  const first = sample();
  let last = first;
  let leastCpus = IDLE_CPUS_MAX;
  /** Returns the cores that the servers kept busy since the last poll. */
  const poll = async (ms: number): Promise<number> => {
    await sleep(ms);
    const before = last;
    last = sample();
    const cpus = (last.cpuUs - before.cpuUs) / 1000 / (last.atMs - before.atMs);
    leastCpus = Math.min(leastCpus, cpus);
    return cpus;
  };
  while (
    awaitsDeferredWork &&
    last.atMs - first.atMs < PENDING_WAIT_MS_MAX &&
    (await system.hasDeferredWork?.().catch(() => true))
  )
    await poll(PENDING_POLL_MS);
  const endMs = last.atMs + (awaitsDeferredWork ? DEFERRED_WAIT_MS_MAX : IDLE_WAIT_MS_MAX);
  while ((await poll(POLL_MS)) > IDLE_CPUS_MAX && last.atMs < endMs);
  if (awaitsDeferredWork) await outputOf(["sync", "--file-system", system.directory]);
  const idleUs = leastCpus * (last.atMs - first.atMs) * 1000;
  return {
    cpuUs: Math.max(0, last.cpuUs - first.cpuUs - idleUs),
    bytesWritten: last.bytesWritten - first.bytesWritten,
  };
}

/** Adds deferred work to a window's cost, and the time that it would have taken at the window's use of the processors. */
export function charged(window: Window, deferred: ProcessUsage): Window {
  const { secs, serverCpuUs, clientCpuUs, bytesWritten } = window;
  return {
    ...window,
    serverCpuUs: serverCpuUs + deferred.cpuUs,
    bytesWritten: bytesWritten + deferred.bytesWritten,
    deferredSecs: (secs * deferred.cpuUs) / Math.max(1, serverCpuUs + clientCpuUs),
  };
}
