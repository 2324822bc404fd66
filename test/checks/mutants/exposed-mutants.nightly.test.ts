import t from "tap";
import { hunt } from "./hunt.ts";
import { testFile } from "./mutant.ts";

interface Exposed {
  readonly mutant: string;
  readonly rule: RegExp;
  readonly hasShards?: true;
}

const EXPOSED: readonly Exposed[] = [
  { mutant: "forwarded-write-matched-by-id", rule: /^I20 / },
  { mutant: "read-vote-ignores-shared-votes", rule: /linearizable/ },
  { mutant: "slot-ignores-stored-values", rule: /^I55 / },
  { mutant: "event-ids-count-on", rule: /^I22 a watch delivers/ },
  { mutant: "long-poll-ends-inside-revision", rule: /^I22 a watch delivers/ },
  { mutant: "watches-evict-bookmarks", rule: /^I42 every poll/ },
  { mutant: "group-stamps-with-any-clock", rule: /^I25 nothing expires early/, hasShards: true },
  { mutant: "stale-history-continues-anywhere", rule: /^a history has no gaps/, hasShards: true },
  { mutant: "recovery-outruns-restore", rule: /^revisions rise across a restore/, hasShards: true },
  { mutant: "unable-group-leader-stays", rule: /^I46 a connected quorum/, hasShards: true },
];

t.setTimeout(0);

for (const { mutant, rule, hasShards } of EXPOSED)
  t.test(`the simulator's default faults expose the mutant ${mutant}`, async (t) => {
    const search = { kind: hasShards ? "shard-swarm" : "swarm", seeds: 200 } as const;
    // The runner ends a file that falls silent, and a search can take many runs.
    const { finding, effort } = await hunt(mutant, search, (ran) => t.comment(`seed ${ran} has run`));
    t.comment(`${mutant}: the search ended after ${effort}`);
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
