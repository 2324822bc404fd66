import t from "tap";
import { type Fitness, isClearlyFitter } from "../../../../src/core/paxos/fitness.ts";
import type { Leadership } from "../../../../src/core/paxos/leader/leadership.ts";
import { SteppingAside } from "../../../../src/core/paxos/leader/stepping-aside.ts";
import type { Outbox } from "../../../../src/core/paxos/outbox.ts";

/** The seconds, out of 100, at which a leader begins a hand-over to its follower. It keeps the lead each time. */
function handOvers(ownAt: (second: number) => Fitness, follower: Fitness): number[] {
  const steppingAside = new SteppingAside();
  const outbox = { notice: () => undefined } as unknown as Outbox;
  const seconds: number[] = [];
  for (let second = 0; second < 100; second++) {
    const leadership = {
      successorFor: (own: Fitness) => (isClearlyFitter(follower, own) ? 2 : undefined),
      beginHandOver: () => seconds.push(second),
    } as unknown as Leadership;
    steppingAside.onTick(leadership, ownAt(second), outbox, 1000 * second);
  }
  return seconds;
}

t.test("a full leader hands over to a fit voter at once, and to a tight one if it stays full", async (t) => {
  t.equal(handOvers(() => "full", "fit")[0], 0);
  t.same(
    handOvers(() => "full", "tight"),
    [3, 63],
  );
  t.same(
    handOvers((second) => (second % 3 === 0 ? "tight" : "full"), "tight"),
    [],
  );
  t.same(
    handOvers(() => "full", "full"),
    [],
  );
});
