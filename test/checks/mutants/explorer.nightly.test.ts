import { once } from "node:events";
import { fileURLToPath } from "node:url";
import t from "tap";
import { endChild, startChild } from "../../framework/processes/processes.ts";
import type { SearchRequest, Violation } from "./searcher.ts";

/** A mutant, the scenario that must find it, and the rules that may break first. */
const EXPECTED: readonly (readonly [string, string, ...string[]])[] = [
  ["quorum-of-half", "two-ballots", "I9"],
  ["promise-not-written", "two-ballots", "I8", "I6"],
  ["promise-before-write", "slow-disk", "I8"],
  ["learns-at-another-ballot", "watermark", "I31", "I1"],
  ["reported-damage-counts-as-empty", "damage", "I7", "I1"],
  ["own-damage-counts-as-empty", "damage", "I7", "I1"],
  ["lowest-ballot-wins", "rivals", "I7", "I1"],
  ["read-not-confirmed", "reads", "I28"],
  ["heartbeat-below-promise", "reads", "I28", "I6"],
  ["heartbeat-below-unwritten-promise", "slow-reads", "I28", "I6"],
  ["serves-before-own-entry", "early-reads", "I28"],
  ["read-joins-open-round", "two-reads", "I28"],
  ["read-index-id-ignored", "asked-again", "I28"],
  ["question-votes-at-any-ballot", "voted-reads", "I28"],
  ["learner-confirms-read", "learner-reads", "I28"],
  ["read-index-serves-later-reads", "overlapping-reads", "I28"],
  ["page-skips-damaged-slot", "fetch-damaged", "I1"],
  ["vote-for-older-ballot-counts", "second-reign", "I1"],
  ["gap-not-filled", "gap", "I9"],
  ["repair-trusts-one-report", "repair", "I1"],
  ["late-hand-over-obeyed", "hand-over", "hand-over"],
  ["votes-below-promise", "two-ballots", "I6"],
  ["learned-above-gap", "gap", "I14", "I1", "I7"],
  ["proposes-after-hand-over", "hand-over", "hand-over"],
  ["prepare-before-write", "slow-disk", "I8"],
  ["own-vote-before-write", "slow-disk", "I1"],
  ["late-proposal-acknowledged", "outlived", "I7"],
  ["pre-vote-binds", "pre-votes", "I36"],
  ["two-voters-swapped-in-one-entry", "swap", "I9", "I1"],
  ["proposed-above-an-open-membership-entry", "remove", "I10"],
  ["acks-counted-against-an-old-membership", "grow", "I9", "I1"],
  ["phase-one-of-one", "grow", "I9", "I1"],
  ["removal-answered-before-it-is-settled", "remove", "settled"],
  ["learner-counts", "learner", "I1", "I9"],
  ["ballot-reused-after-crash", "crash", "I8", "I5", "I4"],
];

const beside = (file: string): string => fileURLToPath(new URL(file, import.meta.url));
const searcher = startChild([process.execPath, "--import", beside("preload.js"), beside("searcher.js")], {
  stdio: ["ignore", "ignore", "inherit", "ipc"],
});
const exited = new AbortController();
searcher.once("exit", () => exited.abort());
t.teardown(() => endChild(searcher));
t.setTimeout(0);

async function search(request: SearchRequest): Promise<Violation> {
  searcher.send(request);
  return (await once(searcher, "message", { signal: exited.signal }))[0];
}

for (const [mutant, scenario, ...rules] of EXPECTED)
  t.test(`the scenario ${scenario} finds the mutant ${mutant}`, { timeout: 300_000 }, async (t) => {
    const { rule, steps } = await search({ mutant, scenario });
    t.ok(rules.includes(rule), `${rule}, after ${steps} steps`);
  });

t.test(
  "with names reduced or not, a fault is found by equally many steps",
  { timeout: 300_000 },
  async (t) => {
    const request = { mutant: "votes-below-promise", scenario: "five-acceptors", statesMax: 100_000 };
    const { rule, steps } = await search(request);
    t.has(await search({ ...request, isReduced: false }), { rule, steps });
    t.ok(steps > 0, "it is found");
  },
);

t.test("a rule that breaks before the search begins is found, too", async (t) => {
  const violation = await search({ mutant: "promise-not-written", scenario: "watermark" });
  t.same(violation, { rule: "I8", steps: 1, depth: 0 });
});
