import t from "tap";
import { slot } from "../../../../src/core/base/ids.ts";
import { withDisks } from "../../../../src/core/paxos/membership/bootstrap-entry.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import {
  withAddress,
  withLearner,
  without,
  withVote,
} from "../../../../src/core/paxos/membership/membership-step.ts";
import { GoverningHistory } from "../../../../src/lab/oracles/protocol/governing-history.ts";
import {
  batch,
  beforeBootstrap,
  entryFor,
  joining,
  membershipOf,
  n,
} from "../../../framework/fixtures/paxos.ts";

const GROWN = withLearner(membershipOf(3), joining(4));

t.test("an entry governs the slots above its own", async (t) => {
  const governing = new GoverningHistory(membershipOf(3));
  t.equal(governing.onChosen(slot(3), batch("x")), false);
  t.equal(governing.onChosen(slot(4), entryFor(GROWN)), true);
  t.equal(governing.onChosen(slot(9), entryFor(withVote(GROWN, n(4)))), true);
  t.same(
    [1, 4, 5, 9, 10].map((at) => governing.membershipAt(at).epoch),
    [1, 1, 2, 2, 3],
  );
  const isOf =
    (...ids: number[]) =>
    (node: number) =>
      ids.includes(node);
  t.equal(governing.isQuorumAt(5, isOf(1, 4)), false, "a learner does not count");
  t.equal(governing.isQuorumAt(9, isOf(1, 2)), true);
  t.equal(governing.isQuorumAt(10, isOf(1, 2)), false);
  t.equal(governing.isQuorumOf(3, isOf(1, 2, 4)), true);
  t.equal(
    governing.isQuorumOf(4, () => true),
    false,
    "nothing has brought it",
  );
});

t.test("bootstrap needs all voters, and later slots a majority", async (t) => {
  const genesis = beforeBootstrap(membershipOf(3));
  const governing = new GoverningHistory(genesis);
  const isOf = (node: number) => node < 3;
  t.equal(governing.isQuorumAt(1, isOf), false);
  const named = withDisks(genesis, () => new Uint8Array(16)) as Membership;
  t.equal(new GoverningHistory(genesis).onChosen(slot(1), entryFor(without(genesis, n(3)))), false);
  t.equal(governing.onChosen(slot(1), entryFor(named)), true);
  t.equal(governing.isQuorumAt(2, isOf), true);
  const moved = withAddress(named, n(2), { host: "127.0.0.9", port: 1 });
  t.equal(governing.onChosen(slot(2), entryFor(moved)), true, "a member may move");
});

t.test("an entry that is not a single step changes nothing", async (t) => {
  const bad = [
    entryFor(GROWN, 2),
    entryFor({ ...without(GROWN, n(3)), epoch: 2 }, 1),
    entryFor({ ...membershipOf(3), epoch: 2 }, 1),
    { kind: "membership", bytes: new Uint8Array(2) } as const,
  ];
  for (const value of bad) t.equal(new GoverningHistory(membershipOf(3)).onChosen(slot(4), value), false);
  const returning = new GoverningHistory(membershipOf(3));
  returning.onChosen(slot(4), entryFor(without(membershipOf(3), n(3))));
  t.equal(returning.onChosen(slot(5), entryFor({ ...membershipOf(3), epoch: 3 }, 2)), false, "an id returns");
});
