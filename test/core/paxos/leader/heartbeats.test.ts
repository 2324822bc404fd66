import t from "tap";
import { Heartbeats } from "../../../../src/core/paxos/leader/heartbeats.ts";
import { QuorumSystem } from "../../../../src/core/paxos/membership/quorum.ts";
import { b, membershipOf, n } from "../../../framework/fixtures/paxos.ts";

function heartbeats(count = 3): Heartbeats {
  return new Heartbeats(n(1), new QuorumSystem(membershipOf(count)), 0);
}

t.test("a round is confirmed by a quorum that answered it or a later one", async (t) => {
  const beats = heartbeats(5);
  for (let round = 1; round <= 3; round++) beats.nextRound();
  beats.onAck(n(2), 2);
  beats.onAck(n(3), 1);
  t.equal(beats.isConfirmed(1), true);
  t.equal(beats.isConfirmed(2), false);
  beats.onAck(n(3), 3);
  t.equal(beats.isConfirmed(2), true);
  beats.onAck(n(4), 99);
  t.equal(beats.isConfirmed(3), false, "a round that was never sent is no answer");
});

t.test("a single leader is a quorum of one", async (t) => {
  const beats = heartbeats(1);
  t.equal(beats.isConfirmed(beats.nextRound()), true);
});

t.test(
  "a minority's reject counts only after a quorum replies; a blocking set's deposes the leader",
  async (t) => {
    const beats = heartbeats();
    beats.nextRound();
    beats.onAck(n(2), 1);
    t.equal(beats.onReject(n(3), b(9, 3)), false);
    t.equal(beats.isOvertakenByMinority, false, "the answer was from before");
    beats.nextRound();
    beats.onAck(n(2), 2);
    t.equal(beats.isOvertakenByMinority, true);
    t.equal(heartbeats(2).onReject(n(2), b(9, 2)), true);
  },
);
