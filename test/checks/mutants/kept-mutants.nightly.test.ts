import t from "tap";
import { hunt } from "./hunt.ts";
import { testFile } from "./mutant.ts";

interface KeptMutant {
  readonly mutant: string;
  /** If a change to the code alters this seed's run, the search continues with the next ones. Keep the one that it prints. */
  readonly seed: number;
  readonly rule: RegExp;
  readonly hasShards?: true;
}

const KEPT: readonly KeptMutant[] = [
  { mutant: "forwarded-write-matched-by-id", seed: 2, rule: /^I20 / },
  { mutant: "read-vote-ignores-shared-votes", seed: 4, rule: /linearizable/ },
  { mutant: "slot-ignores-stored-values", seed: 1, rule: /^I55 / },
  { mutant: "event-ids-count-on", seed: 14, rule: /^I22 a watch delivers/ },
  { mutant: "long-poll-ends-inside-revision", seed: 5, rule: /^I22 a watch delivers/ },
  { mutant: "watches-evict-bookmarks", seed: 51, rule: /^I42 every poll/ },
  { mutant: "group-stamps-with-any-clock", seed: 47, rule: /^I25 nothing expires early/, hasShards: true },
  { mutant: "stale-history-continues-anywhere", seed: 4, rule: /^a history has no gaps/, hasShards: true },
  { mutant: "recovery-outruns-restore", seed: 12, rule: /^revisions rise across a restore/, hasShards: true },
  { mutant: "unable-group-leader-stays", seed: 3, rule: /^I46 a connected quorum/, hasShards: true },
];

t.setTimeout(0);

for (const { mutant, seed, rule, hasShards } of KEPT)
  t.test(`the simulator's default faults expose the mutant ${mutant}`, async (t) => {
    const search = { kind: hasShards ? "shard-swarm" : "swarm", first: seed, seeds: 200 } as const;
    // The runner ends a file that falls silent, and a search can take many runs.
    const { finding, effort } = await hunt(mutant, search, (ran) => t.comment(`seed ${ran} has run`));
    t.comment(`${mutant}: the search ended after ${effort}, counted from seed 1`);
    t.match(finding, { kind: "rule", rule }, finding?.text.split("\n")[0] ?? "no seed exposes it");
  });

/** Generated tests, which keep their own seeds. */
const GENERATED = {
  "late-release-frees-lock": "core/calls/contenders",
  "list-joins-current-pages": "client/ranges/generated-lists",
  "restore-cuts-by-time": "tools/backup/restore/cut.long",
};

for (const [mutant, file] of Object.entries(GENERATED))
  t.test(`the seeds of ${file} expose the mutant ${mutant}`, async (t) => {
    t.match((await hunt(mutant, testFile(file))).finding, { kind: "rule" });
  });
