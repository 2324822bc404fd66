import type { Test } from "tap";
import { hunt } from "./hunt.ts";

interface KeptMutant {
  readonly mutant: string;
  /** If a change to the code alters this seed's run, the search continues with the next ones. Keep the one that it prints. */
  readonly seed: number;
  readonly rule: RegExp;
  readonly hasShards?: true;
}

export function testKeptMutants(t: Test, kept: readonly KeptMutant[]): void {
  t.setTimeout(0);

  for (const { mutant, seed, rule, hasShards } of kept)
    t.test(`the simulator's default faults expose the mutant ${mutant}`, async (t) => {
      const search = { kind: hasShards ? "shard-swarm" : "swarm", first: seed, seeds: 200 } as const;
      // The runner ends a file that falls silent, and a search can take many runs.
      const { finding, effort } = await hunt(mutant, search, (ran) => t.comment(`seed ${ran} has run`));
      t.comment(`${mutant}: the search ended after ${effort}, counted from seed 1`);
      t.match(finding, { kind: "rule", rule }, finding?.text.split("\n")[0] ?? "no seed exposes it");
    });
}
