import { isInUse } from "../../core/kv/shards/map.ts";
import { demand } from "../oracles/violation.ts";
import { FAMILIES } from "./plan.ts";
import type { ShardWorld } from "./world.ts";

/** Allows for a leader that gives way, an election, slow clocks and the clients' backoff. */
const OUTAGE_MS_MAX = 30_000;

/**
 * Checks that a connected quorum makes progress (I46). Call it on a healed cluster. It cuts one node off from the root group's
 * leader alone, and has it campaign in a shard group. Every group still has a quorum, so each must take a write.
 */
export async function breakOneLink({ cluster, programs, random }: ShardWorld): Promise<void> {
  const { network, ledger, present, trace } = cluster;
  const root = present.find(({ isServing }) => isServing);
  const groups = ledger.map.groups.filter(({ id }) => isInUse(ledger.map, id));
  const voters = cluster.membership.members.filter(({ role }) => role === "voter");
  if (root === undefined || groups.length === 0) return;
  if (voters.length < 3 || groups.some(({ members }) => members.length < 3)) return;
  const [group, program] = [random.pick(groups), random.pick(programs)];
  const victim = random.pick(
    present.filter((member) => member !== root && group.members.includes(member.id)),
  );
  trace.add("net", "broken-link", `${root.name} ${victim.name}`);
  trace.count("situation:broken-link");
  network.cut(root.name, victim.name);
  network.cut(victim.name, root.name);
  program.attempt(({ shards }) => shards.operator(group.id).stand(victim.address));
  await cluster.runFor(1_000);
  const [unwritten, untilMs] = [new Set<string>(FAMILIES), cluster.scheduler.nowMs + OUTAGE_MS_MAX];
  while (unwritten.size > 0 && cluster.scheduler.nowMs < untilMs) {
    for (const family of unwritten)
      program.attempt((client) =>
        program.requests.make(client, "incr", family).then(() => unwritten.delete(family)),
      );
    await cluster.runFor(3_000, () => unwritten.size === 0);
  }
  demand(
    unwritten.size === 0,
    "I46 a connected quorum serves",
    () => `without the link from ${root.name} to ${victim.name}, ${[...unwritten].join(" ")} took no write`,
  );
  network.mend(root.name, victim.name);
  network.mend(victim.name, root.name);
}
