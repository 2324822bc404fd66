import { ServiceOracle } from "../oracles/service.ts";
import type { Member } from "../world/member.ts";
import type { SwarmWorld } from "./world.ts";

/** A cluster whose clients keep writing. */
type World = Pick<
  SwarmWorld,
  "members" | "remaining" | "runFor" | "trace" | "plan" | "random" | "scheduler" | "history"
>;

/** Allows for infrequent writes, client backoff, slow clocks and long timeouts. */
const OUTAGE_MS_MAX = 8_000;
/** With scaled-down sizes on a slow disk, crash recovery can need hundreds of commits. */
const STARTUP_MS_MAX = 60_000;
/** In-flight responses from the failed leader arrive within this time. */
const LAST_ANSWERS_MS = 100;
/** How often a survivor crashes too. The other faults almost never leave one in its startup at this point. */
const CRASH_CHANCE = 0.3;

/**
 * Call right after the faults, while members may still be far behind. Kills the leader and the most up-to-date voters
 * until a bare majority remains, and checks that it serves. Every chosen value is on one of its disks, unless a disk
 * was corrupted; such runs are skipped.
 */
export async function loseMinority(world: World): Promise<void> {
  if (world.members.some(hasLostData)) return;
  const findLeader = () => world.remaining.find(leadsSettledMembers);
  await world.runFor(OUTAGE_MS_MAX, () => findLeader() !== undefined);
  const leader = findLeader();
  const names = leader?.status()?.voters ?? [];
  if (leader === undefined || names.length < 3) return;
  const chosenOf = (member: Member): number => member.status()?.chosen ?? 0;
  const followers = world.members.filter((member) => member !== leader && names.includes(member.name));
  followers.sort((left, right) => chosenOf(right) - chosenOf(left));
  const lost = [leader, ...followers].slice(0, Math.floor((names.length - 1) / 2));
  world.trace.count("situation:bare-majority");
  if (followers.some((member) => chosenOf(member) + world.plan.windowSlots < chosenOf(leader)))
    world.trace.count("situation:bare-majority-far-behind");
  const survivors = followers.filter((member) => !lost.includes(member));
  if (world.plan.script?.crashesSurvivor ?? world.random.isLucky(CRASH_CHANCE))
    restart(world.random.pick(survivors));
  if (survivors.some(isStarting)) world.trace.count("situation:bare-majority-starting");
  for (const member of lost) member.keepDown();
  await expectWrite(world, `the loss of ${lost.map(({ name }) => name).join(", ")}`, survivors);
  for (const member of lost) member.release();
}

async function expectWrite(world: World, fault: string, survivors: readonly Member[]): Promise<void> {
  const { scheduler, history } = world;
  await world.runFor(LAST_ANSWERS_MS);
  const oracle = new ServiceOracle(() => scheduler.nowMs, OUTAGE_MS_MAX);
  oracle.onFault(fault);
  const startedByMs = scheduler.nowMs + STARTUP_MS_MAX;
  const before = history.counts.acknowledgedWrites;
  while (history.counts.acknowledgedWrites === before) {
    await world.runFor(LAST_ANSWERS_MS);
    // There is no majority until every survivor has opened its storage.
    if (survivors.some(isStarting) && scheduler.nowMs < startedByMs) oracle.onFault(fault);
    oracle.check();
  }
}

function restart(member: Member): void {
  member.kill();
  member.start();
}

function isStarting({ isUp, groups }: Member): boolean {
  return isUp && groups.length === 0;
}

function hasLostData({ storage }: Member): boolean {
  return storage.isReplaced || storage.isStateDamaged || storage.logDamage !== undefined;
}

function leadsSettledMembers({ isServing, groups }: Member): boolean {
  const view = groups[0]?.consensus.view;
  return isServing && view !== undefined && view.settled === view.epoch && view.chosen === view.end;
}
