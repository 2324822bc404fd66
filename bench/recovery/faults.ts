import { setTimeout as sleep } from "node:timers/promises";
import { impairHost, onHost, setPlugged } from "../../test/framework/machines/network.ts";
import type { Way } from "../../test/framework/machines/relay.ts";
import { endChild, startChild } from "../../test/framework/processes/processes.ts";
import { type Fault, KILL, measureOutage } from "../cluster/outage.ts";
import { DEFAULT_LOAD, type LoadResult } from "../load/load.ts";
import type { Cluster } from "../systems/cluster.ts";
import { bulkOf, type Contender, NEWCOMER } from "./contender.ts";

export const PAUSE_MS = 700;
/** An election that a pause has started is over by then. */
const AFTERMATH_MS = 1000;
/** The follower that lacks data has run for this long when the leader dies. */
const RETURN_MS = 1000;
/** At 400 MB the follower also lacks 4,500 single puts, because some bounds count slots. */
const SINGLE_PUTS_PER_MEGABYTE = 4500 / 400;
const SETTLE_MS_MAX = 30_000;

function signal(cluster: Cluster, server: number, name: NodeJS.Signals): undefined {
  for (const pid of cluster.pidsOf(server)) process.kill(pid, name);
}

export const FREEZE: Fault = {
  begin: (cluster, leader) => signal(cluster, leader, "SIGSTOP"),
  end: (cluster, leader) => signal(cluster, leader, "SIGCONT"),
};

export const CUT_OFF: Fault = {
  begin: (_, leader) => setPlugged(leader, false),
  end: (_, leader) => setPlugged(leader, true),
};

/** Returns when all servers have applied the same changes, so that the next fault meets a healthy cluster. */
export async function settle({ cluster, revision }: Contender): Promise<void> {
  const isSettled = await cluster.waitFor(async () => {
    const revisions = await Promise.all([...cluster.system.servers.keys()].map(revision));
    return new Set(revisions).size === 1;
  }, SETTLE_MS_MAX);
  if (!isSettled) throw new Error(`the servers of ${cluster.system.name} did not catch up with each other`);
}

/** Whether there was an election between the start of `work` and its end. */
export async function causesElection(contender: Contender, work: () => Promise<unknown>): Promise<boolean> {
  const before = await contender.term();
  await work();
  await settle(contender);
  return before !== (await contender.term());
}

export async function pauseLeader({ cluster }: Contender): Promise<void> {
  await measureOutage(cluster, {
    async begin(_, leader) {
      signal(cluster, leader, "SIGSTOP");
      await sleep(PAUSE_MS);
      signal(cluster, leader, "SIGCONT");
    },
    end: () => sleep(AFTERMATH_MS),
  });
}

/** The ms without writes, when the leader dies just after a follower that lacks this much has come back. */
export async function outageWhileBehind({ cluster }: Contender, megabytes: number): Promise<number> {
  const follower = await cluster.follower();
  await cluster.killServer(follower);
  await cluster.fill(bulkOf(megabytes));
  await putSingly(cluster, megabytes * SINGLE_PUTS_PER_MEGABYTE);
  return measureOutage(cluster, {
    prepare() {
      cluster.startServer(follower);
      return sleep(RETURN_MS);
    },
    begin: KILL.begin,
    end: () => undefined,
  });
}

async function putSingly(cluster: Cluster, count: number): Promise<void> {
  const { generator, system } = cluster;
  const window = { ...DEFAULT_LOAD, outstanding: 1, keys: 1, warmUpMs: 0, windowMs: 500 };
  for (let puts = 0; puts < count;) {
    generator.send("window", { ...window, leader: system.endpoints[await cluster.leader()] as string });
    // START and END come before the result.
    for (let line = 0; line < 2; line++) await generator.read();
    const { ops, errors } = JSON.parse(await generator.read()) as LoadResult;
    puts += ops + errors;
  }
}

export const NEAR: Way = { delayMs: 1 };
export const FAR: Way = { delayMs: 15, loss: 0.01 };

export interface Joining {
  /** Each direction between the new member and the others. */
  readonly way: Way;
  readonly limitMs: number;
}

/** The ms from the start of a new member until it has applied all changes. Undefined if the limit passes first. */
export async function joinTime(contender: Contender, { way, limitMs }: Joining) {
  const { cluster, revision } = contender;
  await settle(contender);
  const goal = await revision(await cluster.leader());
  const relay = await impairHost(NEWCOMER, way);
  const command = await contender.addNewcomer();
  const startMs = performance.now();
  const newcomer = startChild(onHost(NEWCOMER, command), { cwd: cluster.system.directory, stdio: "ignore" });
  const hasEnded = () => newcomer.exitCode !== null;
  const isDone = await cluster.waitFor(async () => hasEnded() || (await revision(NEWCOMER)) >= goal, limitMs);
  const tookMs = performance.now() - startMs;
  if (hasEnded())
    throw new Error(`the new member ended with status ${newcomer.exitCode}: ${command.join(" ")}`);
  await endChild(newcomer);
  await relay.close();
  await contender.removeNewcomer();
  return isDone ? tookMs : undefined;
}
