import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import type { Member } from "../../../../src/core/paxos/membership/membership.ts";
import type { Remote } from "../../../../src/core/transport/handshake/keyring.ts";
import { PinnedKeys } from "../../../../src/node/runtime/keys/pinned-keys.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const key = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);
const holderOf = (fill: number): Remote => ({ kind: "node", key: key(fill), clusterKey: key(0) });
const [N1, N2, NEW] = [nodeId(1), nodeId(2), nodeId(9)];

function world() {
  const clock = { nowMs: () => times.nowMs, wallMs: () => 0 };
  const times = { nowMs: 0 };
  const pins = new PinnedKeys(clock);
  const members = membershipOf(3).members.map((member): Member => ({ ...member, key: key(member.id) }));
  pins.follow(members);
  const rekey = (id: number, fill: number): void =>
    pins.follow(members.map((member) => (member.id === id ? { ...member, key: key(fill) } : member)));
  return { pins, times, members, rekey };
}

t.test("a member is identified by its key in the membership", async (t) => {
  const { pins } = world();
  t.equal(pins.problem(N1, holderOf(1)), undefined);
  t.equal(pins.problem(N1, holderOf(2)), "other-key");
  t.equal(pins.problem(N1, { kind: "principal", id: "root", secret: key(1) }), "no-key");
  t.equal(pins.problem(N1, { kind: "unproven" }), "no-key");
  t.equal(pins.problem(N1, undefined), "no-key");
});

t.test("both keys are accepted for a while after a change, then only the new one", async (t) => {
  const { pins, times, rekey } = world();
  rekey(1, 11);
  t.same(pins.keyOf(N1), key(11));
  t.equal(pins.problem(N1, holderOf(1)), undefined);
  t.equal(pins.problem(N1, holderOf(11)), undefined);
  times.nowMs = 60_000;
  t.equal(pins.problem(N1, holderOf(1)), "other-key");
  t.equal(pins.problem(N1, holderOf(11)), undefined);
});

t.test("a removed member is a stranger, under its own id or a new one", async (t) => {
  const { pins, members } = world();
  pins.follow(members.filter(({ id }) => id !== N2));
  t.equal(pins.problem(N2, holderOf(2)), "stranger");
  t.equal(pins.problem(NEW, holderOf(2)), "stranger");
  t.equal(pins.problem(NEW, holderOf(9)), "stranger");
});
