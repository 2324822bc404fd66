import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { NodeId } from "../../../../src/core/base/ids.ts";
import type { Member, Membership } from "../../../../src/core/paxos/membership/membership.ts";
import {
  decodeMembership,
  encodeMembership,
  MEMBERSHIP_CODEC,
} from "../../../../src/core/wire/members/membership-codec.ts";
import { fc } from "../../../framework/fast-check.ts";
import { bytes, shape } from "../../../framework/fixtures/arbitraries.ts";
import { survivesDamage } from "../../../framework/fixtures/hostile-bytes.ts";

const membership: fc.Arbitrary<Membership> = fc
  .uniqueArray(fc.integer({ min: 1, max: 1023 }), { minLength: 1, maxLength: 7 })
  .chain((ids) =>
    shape({
      epoch: fc.integer({ min: 1 }),
      members: fc.tuple(
        ...ids
          .toSorted((left, right) => left - right)
          .map((id, index) =>
            shape({
              id: fc.constant(id as NodeId),
              name: fc.constant(`n${id}`),
              address: shape({ host: fc.ipV6(), port: fc.integer({ min: 1, max: 65_535 }) }),
              role: index === 0 ? fc.constant("voter") : fc.constantFrom("voter", "learner", "joining"),
              incarnation: fc.oneof(bytes({ minLength: 16, maxLength: 16 }), fc.constant(new Uint8Array(0))),
              key: fc.option(bytes({ minLength: 32, maxLength: 32 }), { nil: undefined }),
            }).map(({ key, ...member }) => (key === undefined ? member : { ...member, key })),
          ),
      ),
      nextNodeId: fc.integer({ min: Math.max(...ids) + 1, max: 1024 }),
    }),
  );

t.test("a membership round-trips", async () => {
  await fc.assert(
    fc.property(membership, (membership) => {
      deepStrictEqual(decodeMembership(encodeMembership(membership)), membership);
    }),
    { numRuns: 300 },
  );
});

t.test("a membership entry round-trips, and corrupt ones are refused", async (t) => {
  const entry = shape({ replaces: fc.integer({ min: 1 }), membership });
  await fc.assert(
    fc.property(entry, (entry) => {
      deepStrictEqual(MEMBERSHIP_CODEC.decode(MEMBERSHIP_CODEC.encode(entry)), entry);
    }),
    { numRuns: 100 },
  );
  const samples = (await fc.sample(entry, { numRuns: 50 })).map(MEMBERSHIP_CODEC.encode);
  survivesDamage(t, MEMBERSHIP_CODEC.decode, samples);
  t.match(MEMBERSHIP_CODEC.decode(new Uint8Array([9, 0, 0, 0, 0, 0, 0, 0xf0, 0x3f])), /without a membership/);
});

t.test("a non-canonical encoding is refused", async (t) => {
  const bytes = encodeMembership(of({}));
  t.match(decodeMembership(new Uint8Array([...bytes, 0xf8, 0x7f, 1])), /not in its canonical encoding/);
});

t.test("an invalid membership is refused with a reason", async (t) => {
  const bad: readonly [Membership, RegExp][] = [
    [{ ...of({}), epoch: 0 }, /epoch 0/],
    [{ epoch: 1, members: [], nextNodeId: 1 }, /no voter/],
    [of({ role: "learner" }), /no voter/],
    [of({ id: 0 as NodeId }), /member 0/],
    [of({ name: "" }), /without a name/],
    [of({ address: { host: "h", port: 0 } }), /port 0/],
    [of({ incarnation: new Uint8Array(3) }), /incarnation has 3/],
    [{ ...of({}), members: [...of({}).members, ...of({}).members] }, /member 1 after member 1/],
    [{ ...of({}), nextNodeId: 1 }, /next node id 1 is out of range: the last member has id 1/],
    [{ ...of({}), nextNodeId: 1025 }, /next node id 1025/],
  ];
  for (const [membership, reason] of bad) t.match(decodeMembership(encodeMembership(membership)), reason);
});

t.test("corrupt memberships are refused without throwing", async (t) => {
  survivesDamage(t, decodeMembership, (await fc.sample(membership, { numRuns: 100 })).map(encodeMembership));
});

function of(part: Partial<Member>): Membership {
  const member: Member = {
    id: 1 as NodeId,
    name: "n1",
    address: { host: "10.0.0.1", port: 7400 },
    role: "voter",
    incarnation: new Uint8Array(16),
  };
  return { epoch: 1, members: [{ ...member, ...part }], nextNodeId: 2 };
}
