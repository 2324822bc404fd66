import { DEFAULT_LOAD, type Load } from "../load/load.ts";
import type { Cluster } from "../systems/cluster.ts";
import { type Cell, measurementsOf, stolenCpus } from "./cell.ts";
import { charged, settle } from "./deferred-work.ts";
import { measureWindow, rateOf, timingOf, type Window } from "./window.ts";

const STOLEN_CPUS_MAX = 0.05;
const BUSY_SECONDS_MAX = 10;
const CLIENTS_SECONDS_MAX = 5;
/** V8 and the JVM optimise a function fully only after five to seven thousand calls. */
const WARM_REQUESTS = 8000;
/** Even when they are idle, this many clients would slow the windows of other clusters. */
const CROWD_CONNECTIONS_MIN = 100;

export interface Schedule {
  /** The length of one window. */
  readonly seconds: number;
  readonly rounds: number;
  /** How often a window that the hypervisor has disturbed is measured again. */
  readonly retries: number;
  /** Each op first runs unrecorded on each cluster for at most this long, for the compilers. */
  readonly warmUpSeconds: number;
  /** Whether to wait after each window for work that a system has put off but not yet begun. */
  readonly awaitsDeferredWork?: boolean;
}

export interface Trial {
  readonly cluster: Cluster;
  readonly load: Load;
}

interface Run extends Trial {
  /** Its place among all trials, for the progress lines. */
  readonly cell: string;
  readonly windows: Window[];
}

/** Returns a cell for each trial. */
export async function measureRounds(trials: readonly Trial[], schedule: Schedule): Promise<readonly Cell[]> {
  const cold = await warmUp(trials, schedule.warmUpSeconds);
  if (schedule.awaitsDeferredWork)
    for (const cluster of new Set(trials.map((trial) => trial.cluster))) await settle(cluster, true);
  const runs = trials.map(
    (trial, index): Run => ({ ...trial, cell: `${index + 1} of ${trials.length}`, windows: [] }),
  );
  // The history of large values leaves a store work for minutes, which would run in the windows of small ones.
  const sizes = [...new Set(runs.map(({ load }) => load.valueBytes))].sort((left, right) => left - right);
  for (const size of sizes)
    await runRounds(
      runs.filter(({ load }) => load.valueBytes === size),
      schedule,
    );
  return runs.map(({ cluster: { system }, load, windows }) => ({
    system: system.name,
    nodes: system.servers.length,
    ...load,
    ...measurementsOf(windows),
    isCold: cold.some((trial) => trial.cluster.system === system && trial.load.op === load.op),
  }));
}

/** A round gives each run one window. Every second round goes backwards, so that a drift of the machine affects all alike. */
async function runRounds(runs: readonly Run[], schedule: Schedule): Promise<void> {
  // A crowd takes seconds to connect, so the trials of each cluster's crowd follow each other.
  const rankOf = ({ cluster, load }: Trial): number =>
    load.connections < CROWD_CONNECTIONS_MIN ? -1 : runs.findIndex((other) => other.cluster === cluster);
  const order = runs.toSorted((left, right) => rankOf(left) - rankOf(right));
  const isShared = runs.some(({ cluster }) => cluster !== runs[0]?.cluster);
  for (let round = 1; round <= schedule.rounds; round++, order.reverse()) {
    for (const [at, { cluster, load, cell, windows }] of order.entries()) {
      const before = order.slice(0, at).findLast((run) => run.cluster === cluster);
      if (load.connections > (before?.load.connections ?? 1))
        await warmUpClients({ cluster, load }, schedule);
      const window = await calmestOf(schedule.retries, async () => {
        const tried = await measureWindow(cluster, load, timingOf(schedule.seconds));
        return charged(tried, await settle(cluster, schedule.awaitsDeferredWork));
      });
      windows.push(window);
      const isAnotherNext = isShared && order[at + 1]?.cluster !== cluster;
      if (isAnotherNext && load.connections >= CROWD_CONNECTIONS_MIN) await dismissCrowd({ cluster, load });
      const pace = load.rate === 0 ? load.outstanding : `${load.rate}/s`;
      const what = `cell ${cell}, ${cluster.system.name}, ${load.op} of ${load.valueBytes} bytes at ${pace}`;
      console.error(`round ${round} of ${schedule.rounds}: ${what}: ${Math.round(rateOf(window))} ops/s`);
    }
  }
}

/** New clients open further links and search for the size of packets, and the compilers see that code for the first time. */
async function warmUpClients({ cluster, load }: Trial, schedule: Schedule): Promise<void> {
  const seconds = Math.min(CLIENTS_SECONDS_MAX, schedule.warmUpSeconds / 2);
  if (seconds === 0) return;
  await measureWindow(cluster, load, { ...timingOf(seconds), warmUpMs: 0 });
  await settle(cluster, schedule.awaitsDeferredWork);
}

/** A generator closes the clients that a window does not need. */
async function dismissCrowd({ cluster, load }: Trial): Promise<void> {
  await measureWindow(
    cluster,
    { ...load, op: "get", rate: 0, connections: 1, outstanding: 1 },
    timingOf(0.01),
  );
  await settle(cluster);
}

/**
 * Returns the first undisturbed window, or else the least disturbed. The choice ignores the rate and the
 * latencies. Failed requests count in any case.
 */
export async function calmestOf(retries: number, measure: () => Promise<Window>): Promise<Window> {
  let calmest = await measure();
  let { errors } = calmest;
  for (let left = retries; left > 0 && stolenCpus(calmest) > STOLEN_CPUS_MAX; left--) {
    const window = await measure();
    errors += window.errors;
    if (stolenCpus(window) < stolenCpus(calmest)) calmest = window;
  }
  return { ...calmest, errors };
}

/** Writes the keys of all trials, and runs each of their ops once on each cluster. Returns those that stayed cold. */
export async function warmUp(trials: readonly Trial[], seconds: number): Promise<readonly Trial[]> {
  for (const { cluster, load } of trials) await cluster.fill(load);
  const cold: Trial[] = [];
  for (const trial of trials) {
    const { cluster, load } = trial;
    const alike = trials.filter((other) => other.cluster === cluster && other.load.op === load.op);
    if (trial !== alike[0]) continue;
    console.error(`warming up: ${cluster.system.name}, ${load.op}`);
    if (seconds === 0 || !(await warmUpOp(trial, alike, seconds))) cold.push(trial);
    await settle(cluster);
  }
  return cold;
}

/**
 * Runs many requests at once, of each size among the trials. Then it runs single ones, because code that runs once per
 * batch stays cold while batches are large.
 */
async function warmUpOp(
  { cluster, load }: Trial,
  alike: readonly Trial[],
  seconds: number,
): Promise<boolean> {
  const run = (outstanding: number, length: number, { valueBytes, keys } = load) =>
    measureWindow(
      cluster,
      { ...load, valueBytes, keys, rate: 0, outstanding },
      { ...timingOf(length), warmUpMs: 0 },
    );
  const sizes = new Map(alike.toReversed().map((trial) => [trial.load.valueBytes, trial.load]));
  const busySeconds = Math.min(BUSY_SECONDS_MAX, seconds / 2);
  for (const sized of sizes.values()) await run(DEFAULT_LOAD.outstanding, busySeconds / sizes.size, sized);
  let requests = 0;
  for (let left = seconds - busySeconds; left > 0 && requests < WARM_REQUESTS; left -= 2)
    requests += (await run(1, Math.min(left, 2))).ops;
  if (requests < WARM_REQUESTS)
    console.error(`not fully warm after ${requests} of ${WARM_REQUESTS} single requests: raise --warm-up`);
  return requests >= WARM_REQUESTS;
}
