import t from "tap";
import { Outbox } from "../../../src/core/paxos/outbox.ts";
import { Replica } from "../../../src/core/paxos/replica.ts";
import type { SearchStep } from "../../../src/lab/explore/counter-example.ts";
import { SCENARIOS } from "../../../src/lab/explore/scenarios.ts";
import type { Search } from "../../../src/lab/explore/search.ts";
import { transcript } from "../../../src/lab/explore/transcript.ts";
import { override, restoreOverrides } from "../../framework/override.ts";
import { learnAtAnyBallot } from "../../framework/simulation/learn-at-any-ballot.ts";
import { ONE_CANDIDATE, searchOf } from "./tiny.ts";

function brokenBy(search: Search): readonly SearchStep[] {
  const { end } = search.run();
  return end.kind === "broken" ? end.counterExample.steps : [];
}

t.test("a counter-example reads as numbered steps in a column per member, up to what breaks", async (t) => {
  t.teardown(restoreOverrides);
  override(Outbox.prototype, "writePromised", () => () => {});
  const search = searchOf(ONE_CANDIDATE);
  t.equal(
    transcript(search.table, brokenBy(search), 100),
    [
      "  # n1                              n2                              n3",
      "  1 its election timeout expires",
      "    -> n2 prepare 1.1 from slot 1",
      "    !! invariant violated here",
      "",
    ].join("\n"),
  );
});

t.test("a prelude is part of the counter-example, so that it can be followed from nothing", async (t) => {
  const scenario = SCENARIOS.find(({ name }) => name === "watermark");
  t.teardown(restoreOverrides);
  learnAtAnyBallot();
  const search = searchOf(scenario ?? ONE_CANDIDATE, { statesMax: 10_000 });
  const steps = brokenBy(search);
  const text = transcript(search.table, steps, 120);
  t.match(text, /^ {2}# n1 +n2 +n3\n {2}1 its election timeout expires\n/);
  t.match(text, new RegExp(`^ *${steps.length} .*<- n2 heartbeat 2\\.2`, "m"));
  t.match(text, /!! invariant violated here\n$/);
  t.ok(text.split("\n").every((line) => line.length <= 120));
});

t.test("the build opens the private fields of the protocol", async (t) => {
  t.notMatch(Replica.toString(), /#/);
  t.match(Replica.toString(), /_proposer/);
});
