import { Learner } from "../../../src/core/paxos/log/learner.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { during, override } from "../override.ts";

/** Breaks I31, which gives the explorer's scenario `watermark` a counterexample with two elections. */
export function learnAtAnyBallot(): void {
  const isConcluding = during(Learner.prototype, "advance");
  override(Log.prototype, "entry", (entryAt) => (at) => {
    const entry = entryAt(at);
    return entry && isConcluding() ? { ...entry, chosen: true } : entry;
  });
}
