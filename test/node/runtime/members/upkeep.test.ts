import t from "tap";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { MovedMember } from "../../../../src/node/runtime/base/roster.ts";
import { MembershipUpkeep } from "../../../../src/node/runtime/members/upkeep.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { joining, membershipOf } from "../../../framework/fixtures/paxos.ts";
import { FakeLeader } from "../requests/fake-leader.ts";

const JOINING = withLearner(membershipOf(3), joining(4), "joining");

function harness(membership: Membership = JOINING, hasLastingKey = true, moved: readonly MovedMember[] = []) {
  const leader = new FakeLeader(membership, moved);
  const upkeep = new MembershipUpkeep(
    fakeContext({
      clock: { nowMs: () => leader.nowMs },
      roster: leader.roster,
      peers: { hasLastingKey: () => hasLastingKey },
    }),
    leader,
  );
  const run = (ms: number): void => {
    for (const endMs = leader.nowMs + ms; leader.nowMs < endMs;) {
      leader.nowMs += 10;
      const membership = upkeep.tick();
      if (membership !== undefined) leader.step({ kind: "change", membership });
    }
  };
  return { leader, run };
}

t.test("a joining node gets its vote after keeping up for a while", async (t) => {
  const { leader, run } = harness();
  leader.refusal = "behind";
  run(5_000);
  t.equal(leader.begun, undefined);
  leader.refusal = undefined;
  run(900);
  t.equal(leader.begun, undefined, "it was met at a good moment, perhaps");
  run(200);
  t.match(leader.begun, { members: { 3: { name: "n4", role: "voter" } } });
});

t.test("a node whose key is about to end gets no vote", async (t) => {
  const { leader, run } = harness(JOINING, false);
  run(5_000);
  t.equal(leader.begun, undefined);
});

t.test("the wait restarts if it falls behind", async (t) => {
  const { leader, run } = harness();
  run(900);
  leader.refusal = "behind";
  run(20);
  leader.refusal = undefined;
  run(900);
  t.equal(leader.begun, undefined);
});

t.test("a learner stays one, and only the leader promotes", async (t) => {
  const learner = harness(withLearner(membershipOf(3), joining(4)));
  learner.run(5_000);
  t.equal(learner.leader.begun, undefined);
  const follower = harness();
  follower.leader.role = "follower";
  follower.run(5_000);
  t.equal(follower.leader.begun, undefined);
});

t.test("two joining nodes get their votes one at a time", async (t) => {
  const { leader, run } = harness(withLearner(JOINING, joining(5), "joining"));
  run(1_100);
  t.match(
    leader.begun?.members.map(({ role }) => role),
    ["voter", "voter", "voter", "voter", "joining"],
  );
  leader.choose(true);
  run(900);
  t.equal(leader.begun, undefined, "the other waits its own while");
  run(200);
  t.match(leader.begun?.members.at(-1), { name: "n5", role: "voter" });
});

t.test("the leader writes the address of a moved member into the membership, once", async (t) => {
  const [three, to] = [membershipOf(3), { host: "10.9.9.9", port: 7400 }];
  const { leader, run } = harness(three, true, [{ name: "n2", from: three.members[1]!.address, to }]);
  run(1_000);
  t.same(leader.begun?.members[1]?.address, to);
  leader.choose(true);
  run(1_000);
  t.equal(leader.begun, undefined);
});
