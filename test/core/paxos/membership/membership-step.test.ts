import t from "tap";
import type { Member, Membership } from "../../../../src/core/paxos/membership/membership.ts";
import {
  hasFreeNodeId,
  isOnlyVoter,
  isStep,
  withAddress,
  withLearner,
  without,
  withVote,
} from "../../../../src/core/paxos/membership/membership-step.ts";
import { joining, membershipOf, n } from "../../../framework/fixtures/paxos.ts";

const THREE = membershipOf(3);
const GROWN = withLearner(THREE, joining(4));

function isStepFrom(current: Membership, membership: Membership, replaces = current.epoch): boolean {
  return isStep(current, { replaces, membership });
}

function renamed(membership: Membership, id: number, part: Partial<Member>): Membership {
  const members = membership.members.map((member) => (member.id === id ? { ...member, ...part } : member));
  return { ...membership, epoch: membership.epoch + 1, members };
}

t.test("adding a learner, promoting one and removing a member are each a valid step", async (t) => {
  t.equal(isStepFrom(THREE, GROWN), true);
  t.equal(isStepFrom(GROWN, withVote(GROWN, n(4))), true);
  t.equal(isStepFrom(GROWN, without(GROWN, n(4))), true);
  t.equal(isStepFrom(THREE, without(THREE, n(1))), true);
});

t.test("a joining node is a learner, and is promoted like any other", async (t) => {
  const grown = withLearner(THREE, joining(4), "joining");
  t.equal(grown.members.at(-1)?.role, "joining");
  t.equal(isStepFrom(THREE, grown), true);
  t.equal(isStepFrom(grown, withVote(grown, n(4))), true);
  t.equal(isStepFrom(grown, renamed(grown, 4, { role: "learner" })), false);
});

t.test("an entry with two changes, such as a swap of voters, is not a step", async (t) => {
  const smaller = without(THREE, n(3));
  const swapped = { ...withVote(withLearner(smaller, joining(4)), n(4)), epoch: 2 };
  t.equal(isStepFrom(THREE, swapped), false);
  t.equal(isStepFrom(THREE, { ...without(smaller, n(2)), epoch: 2 }), false);
  t.equal(isStepFrom(THREE, { ...withLearner(GROWN, joining(5)), epoch: 2 }), false);
  t.equal(isStepFrom(THREE, { ...withVote(GROWN, n(4)), epoch: 2 }), false, "a voter that was no learner");
  t.equal(isStepFrom(THREE, { ...THREE, epoch: 2 }), false, "no change at all");
});

t.test("an entry made for another membership is not a step", async (t) => {
  t.equal(isStepFrom(THREE, GROWN, 2), false);
  t.equal(isStepFrom(THREE, { ...GROWN, epoch: 3 }), false);
});

t.test("node ids are never reused", async (t) => {
  const gone = without(withLearner(THREE, joining(4)), n(4));
  t.equal(withLearner(gone, joining(4)).members.at(-1)?.id, 5);
  const again = { ...GROWN, epoch: gone.epoch + 1 };
  t.equal(isStepFrom(gone, again), false);
  t.equal(isStepFrom(gone, { ...again, nextNodeId: gone.nextNodeId + 1 }), false);
  t.equal(isStepFrom(THREE, { ...without(THREE, n(2)), nextNodeId: 2 }), false);
  t.equal(hasFreeNodeId({ ...THREE, nextNodeId: 1023 }), true);
  t.equal(hasFreeNodeId({ ...THREE, nextNodeId: 1024 }), false);
});

t.test("a step cannot rename, re-create or demote a member, or duplicate a name", async (t) => {
  t.equal(isStepFrom(THREE, renamed(THREE, 2, { name: "other" })), false);
  t.equal(isStepFrom(THREE, renamed(THREE, 2, { incarnation: new Uint8Array(16).fill(1) })), false);
  t.equal(isStepFrom(THREE, renamed(THREE, 2, { role: "learner" })), false);
  t.equal(isStepFrom(GROWN, renamed(GROWN, 4, { role: "voter", name: "other" })), false);
  t.equal(isStepFrom(THREE, withLearner(THREE, joining(3))), false, "a name twice");
});

t.test("a step may change a member's address or key, but nothing else at the same time", async (t) => {
  const elsewhere = { host: "127.0.0.2", port: 7500 };
  const key = new Uint8Array(32).fill(7);
  t.equal(isStepFrom(THREE, withAddress(THREE, n(2), elsewhere)), true);
  t.equal(isStepFrom(GROWN, withAddress(GROWN, n(4), elsewhere, key)), true, "a learner, too");
  t.same(withAddress(THREE, n(2), elsewhere, key).members[1], {
    ...THREE.members[1],
    address: elsewhere,
    key,
  });
  t.equal(isStepFrom(THREE, renamed(THREE, 2, { key })), true);
  t.equal(isStepFrom(THREE, renamed(THREE, 2, { address: elsewhere, name: "other" })), false);
  t.equal(isStepFrom(GROWN, renamed(GROWN, 4, { address: elsewhere, role: "voter" })), false, "two changes");
  const both = withAddress(withAddress(THREE, n(1), elsewhere), n(2), elsewhere);
  t.equal(isStepFrom(THREE, { ...both, epoch: 2 }), false, "two members");
  t.equal(
    isStepFrom(THREE, withAddress(THREE, n(2), (THREE.members[1] as Member).address)),
    false,
    "no change",
  );
});

t.test("the only voter is distinguished from one of several", async (t) => {
  t.equal(isOnlyVoter(withLearner(membershipOf(1), joining(2)), n(1)), true);
  t.equal(isOnlyVoter(withLearner(membershipOf(1), joining(2)), n(2)), false);
  t.equal(isOnlyVoter(THREE, n(1)), false);
});

t.test("the last voter cannot be removed", async (t) => {
  const one = membershipOf(1);
  t.equal(isStepFrom(one, without(one, n(1))), false);
  const watched = membershipOf(2, (id) => (id === 2 ? "learner" : "voter"));
  t.equal(isStepFrom(watched, without(watched, n(1))), false);
});
