import { judgeCalls, judgeHistory } from "../oracles/history/judgement.ts";
import { demand } from "../oracles/violation.ts";
import type { RunSize } from "../world/swarm-plan.ts";

import type { SwarmWorld } from "./world.ts";

/** Expected alarm of a member whose state was damaged on purpose. */
const STATE_LOST = /^the state is lost/;
/**
 * Expected alarm: a hello that was under way while its sender was killed and started again looks like one
 * from a copied disk.
 */
const STALE_HELLO =
  /^refused: \S+ has started \d+ times before, so this is an old copy of its disk: use kvadm /;

/** Checks the rules that need the whole history. */
export function judge(world: SwarmWorld, size: RunSize): void {
  judgeHistory(world.history, () => world.trace.count("oracle:gave-up"));
  judgeCalls(world.calls.calls, () => world.trace.count("oracle:gave-up"));
  world.snapshots.finish(world.history);
  world.cluster.finish();
  world.deliveries.finish(world.healedMs);
  const { acknowledgedWrites } = world.history.counts;
  demand(
    acknowledgedWrites > 0 && world.slots.learned > 0,
    "something was chosen",
    () => "no write was acknowledged, or no slot learned",
  );
  judgeCoverage(world, size);
  for (const member of world.members) {
    const alarm = [...member.alarms].find(
      (text) =>
        !STALE_HELLO.test(text) &&
        !isAboutReplaced(world, text) &&
        !(member.storage.isStateDamaged && STATE_LOST.test(text)),
    );
    demand(alarm === undefined, "no alarm", () => `${member.name}: ${alarm}`);
  }
}

/** The members that refuse a replaced disk raise an alarm about it. */
function isAboutReplaced(world: SwarmWorld, alarm: string): boolean {
  return world.members.some(({ name, storage }) => storage.isReplaced && alarm.includes(name));
}

/** A run in which too little happened proves nothing, so it counts as a failure of the lab itself. */
function judgeCoverage(world: SwarmWorld, { answersMin, faultKindsMin }: RunSize): void {
  const { answered } = world.clients;
  demand(answered >= answersMin, "a run answers enough requests", () => `${answered} answers`);
  const kinds = [...world.trace.counts.keys()].filter((name) => name.startsWith("fault:"));
  demand(kinds.length >= faultKindsMin, "a run injects enough kinds of faults", () => kinds.join(" "));
}
