import { setTimeout as sleep } from "node:timers/promises";
import { onHost } from "../../test/framework/machines/network.ts";
import type { Relay } from "../../test/framework/machines/relay.ts";
import type { LoadResult, Timing } from "../load/load.ts";
import type { Cluster } from "../systems/cluster.ts";
import { Generator } from "../systems/generator.ts";
import { type Case, NEAR, type Path, STARVED } from "./cases.ts";

const SERVERS = [0, 1, 2];
/** The load has a host of its own, so that the bench's questions to the servers do not pass the relay. */
const CLIENT = SERVERS.length;
export const HOSTS = [...SERVERS, CLIENT];
export const PAIRS = HOSTS.flatMap((host) => HOSTS.slice(0, host).map((lower) => [lower, host] as const));
const POLL_MS = 250;
/** An open loop, so that a distant cluster serves as many requests as a near one. */
const WARM_UP = { rate: 1000, outstanding: 128 };

export interface Times extends Timing {
  /** The time between the start of the case and its window. The warm-up comes before both. */
  readonly afterMs: number;
}

export interface Measured extends LoadResult {
  /** Whether another server led at the end. */
  readonly hasMoved: boolean;
  /** The time from the fault of a leader until another server led. */
  readonly movedAfterMs: number | undefined;
}

/** Measures one case. */
export async function measure(cluster: Cluster, relay: Relay, wanted: Case, times: Times): Promise<Measured> {
  const { load, otherLoad, path, clientAt, sick } = wanted;
  const { system } = cluster;
  const generator = new Generator(onHost(CLIENT, system.generator), system.directory);
  const rolesNow = async () => {
    const leader = await cluster.leader();
    return { leader, apart: leader, follower: (leader + 1) % SERVERS.length };
  };
  const run = async (calls: Case["load"], server: number, timing: Timing, on = generator) => {
    on.send("window", { ...calls, ...timing, leader: system.endpoints[server] as string });
    // START and END come before the result.
    await on.read(timing.warmUpMs);
    await on.read(timing.windowMs);
    return JSON.parse(await on.read()) as LoadResult;
  };
  const runOther = async (calls: Case["load"], follower: number, timing: Timing): Promise<void> => {
    const server = (follower + 1) % SERVERS.length;
    const other = new Generator(onHost(server, system.generator), system.directory);
    await run(calls, server, timing, other);
    await other.stop();
  };
  const soundPathOf = (near: number) => (lower: number, higher: number) =>
    lower === near && higher === CLIENT && clientAt !== "apart" ? { ...NEAR, loss: path.loss } : path;

  if (load.op !== "put") await cluster.fill({ ...load, op: "put" });
  const first = await rolesNow();
  setPaths(relay, soundPathOf(first[clientAt]));
  const warmUp = { warmUpMs: 0, windowMs: times.warmUpMs };
  if (warmUp.windowMs > 0)
    await Promise.all([
      run({ ...load, ...WARM_UP }, first[clientAt], warmUp),
      otherLoad && runOther(otherLoad, first.follower, warmUp),
    ]);

  const roles = await rolesNow();
  setPaths(relay, (...pair) =>
    sick !== undefined && sick.fault !== "starved" && pair.includes(roles[sick.role])
      ? sick.fault
      : soundPathOf(roles[clientAt])(...pair),
  );
  const window = { warmUpMs: times.afterMs, windowMs: times.windowMs };
  const end = new AbortController();
  const [result, movedAfterMs] = await Promise.all([
    run(load, roles[clientAt], window).finally(() => end.abort()),
    sick?.role === "leader" ? timeOfMove(cluster, roles.leader, end.signal) : undefined,
    sick?.fault === "starved" && starve(cluster, roles[sick.role], end.signal),
    otherLoad && runOther(otherLoad, roles.follower, window),
  ]);
  await generator.stop();
  setPaths(relay, () => path);
  return { ...result, movedAfterMs, hasMoved: (await cluster.leader()) !== roles.leader };
}

export function setPaths(relay: Relay, pathOf: (lower: number, higher: number) => Path): void {
  for (const [lower, higher] of PAIRS) {
    const { roundTripMs, ...limits } = pathOf(lower, higher);
    const way = { delayMs: roundTripMs / 2, ...limits };
    relay.set(lower, higher, way);
    relay.set(higher, lower, way);
  }
}

async function timeOfMove(
  { system }: Cluster,
  leader: number,
  end: AbortSignal,
): Promise<number | undefined> {
  const others = SERVERS.filter((server) => server !== leader);
  for (const startMs = performance.now(); !end.aborted; await sleep(POLL_MS)) {
    const leads = await Promise.all(others.map((server) => system.isLeader(server).catch(() => false)));
    if (leads.includes(true)) return performance.now() - startMs;
  }
  return undefined;
}

async function starve(cluster: Cluster, server: number, end: AbortSignal): Promise<void> {
  while (!end.aborted) {
    const pids = cluster.pidsOf(server);
    for (const pid of pids) process.kill(pid, "SIGSTOP");
    await sleep(STARVED.periodMs - STARVED.runsMs);
    for (const pid of pids) process.kill(pid, "SIGCONT");
    await sleep(STARVED.runsMs);
  }
}
