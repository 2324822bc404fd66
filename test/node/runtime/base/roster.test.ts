import t from "tap";
import { withAddress, withLearner, without } from "../../../../src/core/paxos/membership/membership-step.ts";
import { ownMember, Roster } from "../../../../src/node/runtime/base/roster.ts";
import { joining, membershipOf, n } from "../../../framework/fixtures/paxos.ts";

const GENESIS = membershipOf(1);
const JOINED = withLearner(withLearner(GENESIS, joining(2)), joining(3), "joining");

t.test("a joining node uses the members in its file until its log knows more", async (t) => {
  const roster = new Roster({ joined: JOINED }, GENESIS);
  t.same(
    roster.members.map(({ name }) => name),
    ["n1", "n2", "n3"],
  );
  t.equal(roster.update(withLearner(GENESIS, joining(2)), true), false, "its log is still behind that");
  t.equal(roster.nameOf(n(3)), "n3");
  t.equal(roster.isRemoved(n(2)), false);
  const later = without(JOINED, n(2));
  t.equal(roster.update(later, true), true);
  t.equal(roster.isRemoved(n(2)), true);
  t.same(
    roster.hints.map(({ name }) => name),
    ["n1", "n3"],
  );
});

t.test("a log with a newer membership than the file takes effect immediately", async (t) => {
  const later = without(JOINED, n(2));
  t.equal(new Roster({ joined: JOINED }, later).membership, later);
});

t.test("a node finds its own member in the initial membership, or in the one that it joined", async (t) => {
  const identity = { clusterId: new Uint8Array(32), incarnation: new Uint8Array(16), genesis: GENESIS };
  t.match(ownMember({ ...identity, node: n(1) }), { name: "n1" });
  t.match(ownMember({ ...identity, node: n(3), joined: JOINED }), { name: "n3" });
  t.throws(() => ownMember({ ...identity, node: n(3) }), /I35/);
});

const THREE = membershipOf(3);
const [FIRST] = THREE.members;
const NEW = { host: "10.1.0.1", port: 7400 };

t.test("a member whose address changed while all were down is contacted at the new one", async (t) => {
  const from = FIRST?.address ?? NEW;
  const roster = new Roster({}, THREE, [{ name: "n1", from, to: NEW }]);
  t.equal(roster.hasMoved, true);
  t.same(roster.members, [{ ...FIRST, address: NEW }, ...THREE.members.slice(1)]);
  t.match(roster.hints, { 0: { name: "n1", ...NEW } });
  t.equal(roster.membership, THREE, "the log says otherwise, until the leader has written it there");
});

t.test("a later membership in the log overrides the one that the node was given", async (t) => {
  const roster = new Roster({}, THREE, [{ name: "n1", from: { host: "10.9.9.9", port: 1 }, to: NEW }]);
  t.equal(roster.hasMoved, false);
  t.equal(roster.members, THREE.members);
});

t.test(
  "clients are sent to where a member is connected, until it has moved to its updated address",
  async (t) => {
    const roster = new Roster({}, THREE);
    const linked = { host: "10.2.0.1", port: 7400 };
    roster.onLinked(n(1), 1, linked);
    t.match(roster.hintOf(n(1)), FIRST?.address, "the listed address counts until it changes");
    roster.update(withAddress(THREE, n(1), NEW), true);
    t.match(roster.hintOf(n(1)), linked);
    roster.onLinked(n(1), 1, linked);
    t.match(roster.hintOf(n(1)), linked, "also after the link is renewed");
    roster.onLinked(n(1), 2, NEW);
    t.match(roster.hintOf(n(1)), NEW);
  },
);
