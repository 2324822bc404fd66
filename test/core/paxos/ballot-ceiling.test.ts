import t from "tap";
import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import { ROUND_JUMP_MAX } from "../../../src/core/base/limits.ts";
import { BallotCeiling } from "../../../src/core/paxos/ballot-ceiling.ts";
import { b, n } from "../../framework/fixtures/paxos.ts";

t.test("a node's next ballot is higher than any that it has seen", async (t) => {
  const ceiling = new BallotCeiling(BALLOT_ZERO);
  t.equal(ceiling.next(n(2)), b(1, 2));
  ceiling.raise(b(7, 3));
  ceiling.raise(b(6, 1));
  t.equal(ceiling.highest, b(7, 3));
  t.equal(ceiling.next(n(2)), b(8, 2));
});

t.test("a round that is too far ahead counts as a jump, and raises one alarm", async (t) => {
  const ceiling = new BallotCeiling(b(5, 1));
  t.equal(ceiling.isJump(b(5 + ROUND_JUMP_MAX, 1)), false);
  const jump = b(6 + ROUND_JUMP_MAX, 1);
  t.equal(ceiling.isJump(jump), true);
  t.equal(ceiling.shouldAlarm(jump), true);
  t.equal(ceiling.shouldAlarm(jump), false);
});
