import { checkAlarms } from "../oracles/alarms.ts";
import { judgeKeys } from "../oracles/history/judgement.ts";
import { resultOf, type SimulationOptions, type SimulationResult } from "../simulation.ts";
import type { ShardPlan } from "./plan.ts";
import { recoverShards } from "./recovery.ts";
import { Restore } from "./restore.ts";
import { ShardWorld } from "./world.ts";

/** Runs one seed that moves shards under fault injection, followed by a period in which the cluster must recover. */
export async function simulateShards(options: SimulationOptions<ShardPlan>): Promise<SimulationResult> {
  const world = new ShardWorld(options);
  const { plan, history, programs } = world;
  const { members, trace, scheduler, ledger } = world.cluster;
  options.observer?.onBegin?.(members.map(({ name }) => name));
  const failure = await runPhases(world).catch((error: unknown) => error);
  const answered = programs.reduce((sum, program) => sum + program.answered, 0);
  return resultOf({ plan, trace, scheduler, history }, options, { failure, answered, slots: ledger.slots });
}

async function runPhases(world: ShardWorld): Promise<void> {
  world.begin();
  await world.cluster.runFor(world.plan.faultsForMs);
  await recoverShards(world);
  judge(world);
  const snapshot = world.rareEvents?.snapshot;
  if (snapshot !== undefined) await new Restore(world, snapshot).run();
}

function judge({ cluster: { ledger, deliveries, members }, history, healedMs }: ShardWorld): void {
  judgeKeys(
    history,
    [...history.keys()].filter((key) => !ledger.reference.lostKeys.has(key)),
  );
  ledger.finish();
  deliveries.finish(healedMs);
  checkAlarms(members.filter(({ isLost }) => !isLost));
}
