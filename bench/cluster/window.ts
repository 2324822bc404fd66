import {
  idleCpuUs,
  machineCpuUs,
  programsCpuUs,
  stolenCpuUs,
  threadCpuUs,
  usageOf,
} from "../../test/framework/processes/process-usage.ts";
import type { UsersLoad } from "../load/etcd-users.ts";
import type { Load, LoadResult, Timing } from "../load/load.ts";
import type { Cluster } from "../systems/cluster.ts";

const WARM_UP_MS_MAX = 1000;

/** The resources that a window used. */
export interface Cost {
  readonly serverCpuUs: number;
  readonly clientCpuUs: number;
  /** The time of everything else on the machine. */
  readonly otherCpuUs: number;
  /** The part of it that programs took. The rest went to the kernel's threads, interrupts and the hypervisor. */
  readonly otherProgramsCpuUs: number;
  /** The part of it that the hypervisor took. */
  readonly stolenCpuUs: number;
  readonly idleCpuUs: number;
  readonly leaderCpuUs: number;
  readonly leaderMainUs: number;
  readonly bytesWritten: number;
}

export interface Window extends LoadResult, Cost {
  /** The time that the work after the window would have added to it. */
  readonly deferredSecs?: number;
}

/** Operations per second, with the deferred work. */
export function rateOf({ ops, secs, deferredSecs = 0 }: Window): number {
  return ops / (secs + deferredSecs);
}

/** A window follows a warm-up of a quarter of its length. */
export function timingOf(seconds: number): Timing {
  const windowMs = Math.ceil(seconds * 1000);
  return { warmUpMs: Math.min(WARM_UP_MS_MAX, Math.ceil(windowMs / 4)), windowMs };
}

/** Runs one load. `event` starts with the window, and ends the window when it resolves. */
export async function measureWindow(
  cluster: Cluster,
  load: Load | UsersLoad["load"],
  timing: Timing,
  event?: () => Promise<void>,
): Promise<Window> {
  const { generator, system } = cluster;
  await cluster.fill(load);
  const leader = await cluster.leader();
  generator.send("window", { ...load, ...timing, leader: system.endpoints[leader] as string });
  await generator.read(timing.warmUpMs);
  const before = costSoFar(cluster, leader);
  const [cost] = await Promise.all([
    generator.read(timing.windowMs).then(() => costSoFar(cluster, leader)),
    event?.().then(() => generator.mark()),
  ]);
  for (const name of Object.keys(cost) as (keyof Cost)[]) cost[name] = Math.max(0, cost[name] - before[name]);
  return { ...(JSON.parse(await generator.read()) as LoadResult), ...cost };
}

function costSoFar(cluster: Cluster, leader: number): Record<keyof Cost, number> {
  const { cpuUs: serverCpuUs, bytesWritten } = usageOf(cluster.pids());
  const clientCpuUs = usageOf([cluster.generator.pid]).cpuUs;
  return {
    serverCpuUs,
    clientCpuUs,
    otherCpuUs: machineCpuUs() - serverCpuUs - clientCpuUs,
    otherProgramsCpuUs: programsCpuUs() - serverCpuUs - clientCpuUs,
    stolenCpuUs: stolenCpuUs(),
    idleCpuUs: idleCpuUs(),
    leaderCpuUs: usageOf([cluster.pid(leader)]).cpuUs,
    leaderMainUs: threadCpuUs(cluster.pid(leader)),
    bytesWritten,
  };
}
