import type { Slot } from "../../core/base/ids.ts";
import { SLEW_MAX } from "../oracles/cluster-time.ts";
import { demand } from "../oracles/violation.ts";
import { LEASE_TTL_MS, TTL_MS } from "../workload/drawn-change.ts";
import { loseMinority } from "./bare-majority.ts";
import { stateText } from "./state-text.ts";
import type { SwarmWorld } from "./world.ts";

/** After the faults end, a leader must be serving and all requests must complete within this time. */
const SERVICE_MS_MAX = 12_000;
/** How long the workload continues after the faults end. */
const CALM_MS = 1000;
/** The maximum time that the workload continues after the faults to reach the required response count. */
const CATCH_UP_MS_MAX = 120_000;
/**
 * After the last request, all TTLs expire within LIFETIME_MS_MAX on the slowest clock, plus ENDING_MS_MAX for the final
 * expiry slot.
 */
const LIFETIME_MS_MAX = Math.max(...TTL_MS, ...LEASE_TTL_MS);
const ENDING_MS_MAX = 1000;
/** All members must then converge, including on disk, within this time. */
const CONVERGENCE_MS_MAX = 30_000;

/** The maximum time that watches stay idle before their ports change. */
const WATCH_IDLE_MS_MAX = 1000;
const ROAMING_ROUNDS = 3;
/** Time for a keep-alive from the new port. It is too short for a watch to fail over to another node. */
const ROAMING_MS_MAX = 2500;

/** Clears all faults, and throws a Violation unless the cluster recovers in time. */
export async function recover(world: SwarmWorld, answersMin: number): Promise<void> {
  world.heal();
  await loseMinority(world);
  await awaitAnswers(world, answersMin);
  await awaitService(world);
  await awaitExpiries(world);
  await awaitWatchers(world);
  await awaitConvergence(world);
  await changeBehindNat(world);
}

/** Continues the workload on the recovered cluster until the run has enough responses. */
async function awaitAnswers(world: SwarmWorld, answersMin: number): Promise<void> {
  await world.runFor(CALM_MS);
  world.clients.hurry();
  await world.runFor(CATCH_UP_MS_MAX, () => world.clients.answered >= answersMin);
}

/** Waits for all pending requests to complete, then checks that new ones are served. */
async function awaitService(world: SwarmWorld): Promise<void> {
  const clients = world.clients;
  clients.stop();
  await awaitReplies(world, "I42 every request is answered");
  clients.confirmService();
  await awaitReplies(world, "I42 a healed cluster serves");
  const leaders = (): number => world.members.filter((member) => member.isServing).length;
  await world.runFor(SERVICE_MS_MAX, () => leaders() === 1);
  demand(leaders() === 1, "I42 one leader serves", () => `${leaders()} members serve as leader`);
  clients.readAll();
  await awaitReplies(world, "I42 every key can be read", 10 * SERVICE_MS_MAX);
}

async function awaitReplies(world: SwarmWorld, rule: string, withinMs = SERVICE_MS_MAX): Promise<void> {
  const { clients } = world;
  await world.runFor(withinMs, () => clients.outstanding === 0);
  demand(clients.outstanding === 0, rule, () => `${clients.outstanding} requests got no response`);
}

/** Checks that all TTLs expire on time, even in an idle cluster (I25). */
async function awaitExpiries(world: SwarmWorld): Promise<void> {
  const rateMin = Math.min(...world.plan.clockRates) * (1 - SLEW_MAX);
  await world.runFor(LIFETIME_MS_MAX / rateMin + ENDING_MS_MAX, () => world.cluster.hasEnded);
  demand(
    world.cluster.hasEnded,
    "I25 everything with a time to live expires",
    () => "a key or lease still exists after its time to live",
  );
}

async function awaitWatchers(world: SwarmWorld, limitMs = () => SERVICE_MS_MAX): Promise<void> {
  const { clients, scheduler } = world;
  const fromMs = scheduler.nowMs;
  await world.runFor(
    SERVICE_MS_MAX,
    () => clients.areWatchersCurrent || scheduler.nowMs >= fromMs + limitMs(),
  );
  const text = () => `a watch delivered nothing for ${limitMs()} ms, although a key has changed`;
  demand(clients.areWatchersCurrent, "I42 watchers receive every event", text);
}

/**
 * Gives the waiting watchers new ports, and changes a key. This comes last, because earlier in a run other requests or
 * faults would revive a stalled link and hide the bug.
 */
async function changeBehindNat(world: SwarmWorld): Promise<void> {
  const { clients, random, plan } = world;
  if (!plan.faults.includes("new-port") || plan.workload.watchers === 0) return;
  // An encrypted link survives an address change. An unencrypted one goes silent, and the client reconnects.
  const isRoaming = plan.transport === "encrypted";
  // A node that closes an expired link may notify the old port. The watch must then fail over, as it would without roaming.
  const closed = () => world.members.reduce((sum, member) => sum + member.closedClients, 0);
  const before = closed();
  const mustGoOn = () => plan.script?.roamsUntilLinkAges === true && closed() === before;
  for (let left = isRoaming ? ROAMING_ROUNDS : 1; left > 0 || mustGoOn(); left--) {
    await world.runFor(random.below(WATCH_IDLE_MS_MAX));
    world.changePorts();
    clients.changeWatched();
    await world.runFor(SERVICE_MS_MAX, () => clients.outstanding === 0);
    await awaitWatchers(world, () => (isRoaming && closed() === before ? ROAMING_MS_MAX : SERVICE_MS_MAX));
  }
  if (isRoaming && closed() > before) world.trace.count("situation:link-aged-while-roaming");
}

/** Waits until all members have persisted every slot chosen so far, and checks that their states match. */
async function awaitConvergence(world: SwarmWorld): Promise<void> {
  // The leader still adds slots that compact old changes, so the states only have to reach a fixed target.
  const target = Math.max(...world.remaining.map((member) => member.status()?.chosen ?? 1));
  await world.runFor(CONVERGENCE_MS_MAX, () => isConverged(world, target));
  demand(isConverged(world, target), "I42 all members reach one state", () =>
    world.members
      .map((member) => {
        const status = member.status();
        return `${member.name} ${status?.role} ${status?.stateDurable}/${status?.applied}/${status?.chosen}, ${status?.damaged} damaged`;
      })
      .join("; "),
  );
  const texts = new Map<Slot, string>();
  for (const { name, storage } of world.remaining) {
    const state = storage.readState();
    if (state === undefined) continue;
    const text = stateText(state);
    demand(
      texts.getOrInsertComputed(state.watermark, () => text) === text,
      "I3 equal states on disk",
      () => `${name} has a different state at watermark ${state.watermark}`,
    );
  }
}

/** Whether all members agree, and their states on disk hold every slot below `target`. */
function isConverged(world: SwarmWorld, target: number): boolean {
  // A member whose disk was replaced must detect that first.
  if (world.remaining.some(({ storage }) => storage.isReplaced)) return false;
  const all = world.remaining.map((member) => member.status());
  const first = all[0];
  return all.every(
    (status) =>
      status !== undefined &&
      first !== undefined &&
      status.damaged === 0 &&
      status.applied === status.chosen &&
      status.chosen === first.chosen &&
      status.stateDurable >= target,
  );
}
