import t from "tap";
import { MEMBERS_MAX } from "../../../../src/core/base/limits.ts";
import { isStep, withLearner } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { MemberStep } from "../../../../src/core/wire/member-messages.ts";
import { isAsWanted, nextMembership } from "../../../../src/node/runtime/members/next-membership.ts";
import { joining, membershipOf } from "../../../framework/fixtures/paxos.ts";

const THREE = membershipOf(3);
const ADD: MemberStep = {
  kind: "add",
  name: "n4",
  address: { host: "127.0.0.1", port: 9999 },
  vote: true,
};

t.test("each change that is made is one step", async (t) => {
  const grown = nextMembership(THREE, ADD);
  if ("code" in grown) throw new Error(grown.message);
  t.equal(isStep(THREE, { replaces: THREE.epoch, membership: grown }), true);
  t.match(grown.members.at(-1), { id: 4, name: "n4", role: "joining", address: { port: 9999 } });
  t.match(nextMembership(THREE, { ...ADD, vote: false }), {
    members: { 3: { role: "learner" } },
  });
  const promoted = nextMembership(grown, { kind: "promote", name: "n4" });
  if ("code" in promoted) throw new Error(promoted.message);
  t.equal(isStep(grown, { replaces: grown.epoch, membership: promoted }), true);
  const smaller = nextMembership(grown, { kind: "remove", name: "n1" });
  if ("code" in smaller) throw new Error(smaller.message);
  t.equal(isStep(grown, { replaces: grown.epoch, membership: smaller }), true);
});

t.test("names and addresses are one member's, and a name can be typed", async (t) => {
  t.match(nextMembership(THREE, { ...ADD, name: "n2" }), {
    code: "bad_request",
    message: /named n2 already exists/,
  });
  const [, second] = THREE.members;
  const taken = { ...ADD, address: second?.address ?? ADD.address };
  t.match(nextMembership(THREE, taken), { code: "bad_request", message: /is already the address of n2/ });
  t.match(nextMembership(THREE, { ...ADD, name: "4" }), {
    code: "bad_request",
    message: /not a valid node name/,
  });
  t.match(nextMembership(THREE, { kind: "remove", name: "n9" }), {
    message: /'n9'; the members are n1, n2, n3/,
  });
  t.match(nextMembership(THREE, { kind: "promote", name: "n9" }), { code: "bad_request" });
});

t.test("a member moves to an address that is free, and keeps all else", async (t) => {
  const [first, second] = THREE.members;
  const address = { host: "db1.example", port: 7400 };
  const move: MemberStep = { kind: "update", name: "n1", address };
  const moved = nextMembership(THREE, move);
  if ("code" in moved) throw new Error(moved.message);
  t.same(moved.members, [{ ...first, address }, ...THREE.members.slice(1)]);
  t.same([isAsWanted(THREE, move), isAsWanted(moved, move)], [false, true]);
  const taken = { ...move, address: second?.address ?? address };
  t.match(nextMembership(THREE, taken), { code: "bad_request", message: /is already the address of n2/ });
});

t.test("a member's key changes with its address, or by itself", async (t) => {
  const key = new Uint8Array(32).fill(7);
  const renew: MemberStep = { kind: "update", name: "n1", key };
  const renewed = nextMembership(THREE, renew);
  if ("code" in renewed) throw new Error(renewed.message);
  t.same(renewed.members[0], { ...THREE.members[0], key });
  t.same([isAsWanted(THREE, renew), isAsWanted(renewed, renew)], [false, true]);
  t.match(nextMembership(THREE, { ...ADD, key }), { members: { 3: { key } } });
});

t.test("the last voter stays, a learner may go", async (t) => {
  const watched = withLearner(membershipOf(1), joining(2));
  t.match(nextMembership(watched, { kind: "remove", name: "n1" }), { code: "unsafe" });
  t.match(nextMembership(watched, { kind: "remove", name: "n2" }), { epoch: 3, members: { length: 1 } });
});

t.test("members and ids come to an end", async (t) => {
  const many = membershipOf(MEMBERS_MAX);
  t.match(nextMembership(many, { ...ADD, name: "more" }), { message: /at most 30 members/ });
  t.match(nextMembership({ ...THREE, nextNodeId: 1024 }, ADD), { message: /ids are exhausted/ });
});

t.test("a step that is already done is distinguished from a new one", async (t) => {
  const grown = nextMembership(THREE, ADD);
  if ("code" in grown) throw new Error(grown.message);
  t.equal(isAsWanted(THREE, ADD), false);
  t.equal(isAsWanted(grown, ADD), true);
  t.equal(isAsWanted(grown, { ...ADD, address: { host: "127.0.0.1", port: 1 } }), false);
  t.equal(isAsWanted(grown, { kind: "promote", name: "n4" }), false);
  t.equal(isAsWanted(grown, { kind: "promote", name: "n1" }), true);
  t.equal(isAsWanted(grown, { kind: "remove", name: "n4" }), false);
  t.equal(isAsWanted(THREE, { kind: "remove", name: "n4" }), true);
});
