import type { ChiWorld } from "./chi-world.ts";

/** The pause between two checks of who leads. */
const PAUSE_MS = 100;
/** Enough for five seconds of pauses, besides the time that the hand-overs take. */
const LOOKS_MAX = 50;

/** Asks the leader to hand over to `node`. Rejects if there is no leader, or it cannot reach the node. */
export async function failOver(world: ChiWorld, node: string): Promise<void> {
  let leader: string | undefined;
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    leader = await world.leader();
    if (leader === node) return;
    if (leader !== undefined) await world.handOver(leader, node);
    await world.wait(PAUSE_MS);
  }
  throw new Error(`${node} was not made the leader: ${leader ?? "no node"} leads`);
}
