import t from "tap";
import { hunt } from "./hunt.ts";
import { testKeptMutants } from "./kept-mutants.ts";
import { testFile } from "./mutant.ts";

testKeptMutants(t, [
  { mutant: "event-ids-count-on", seed: 14, rule: /^I22 a watch delivers/ },
  { mutant: "long-poll-ends-inside-revision", seed: 5, rule: /^I22 a watch delivers/ },
  { mutant: "watches-evict-bookmarks", seed: 23, rule: /^I42 every poll/ },
  { mutant: "group-stamps-with-any-clock", seed: 112, rule: /^I25 nothing expires early/, hasShards: true },
  { mutant: "stale-history-continues-anywhere", seed: 13, rule: /^a history has no gaps/, hasShards: true },
  { mutant: "recovery-outruns-restore", seed: 12, rule: /^revisions rise across a restore/, hasShards: true },
  { mutant: "unable-group-leader-stays", seed: 2, rule: /^I46 a connected quorum/, hasShards: true },
]);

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
