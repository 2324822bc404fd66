import t from "tap";
import { ELECTION_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import { RESPONSIVE_MS } from "../../../../src/core/paxos/leader/failure-detector.ts";
import { Followers } from "../../../../src/core/paxos/leader/followers.ts";
import { QuorumSystem } from "../../../../src/core/paxos/membership/quorum.ts";
import type { Progress } from "../../../../src/core/paxos/messages.ts";
import { membershipOf, n, s } from "../../../framework/fixtures/paxos.ts";

const THREE = new QuorumSystem(membershipOf(3));
const at = (learned: number, epoch = 1): Progress => {
  return { learned: s(learned), stateDurable: s(learned), writeAgeMs: 0, epoch };
};

t.test("a member's marks only rise, even if its messages are reordered", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(2), at(9, 2), 0);
  followers.note(n(2), at(4, 1), 1);
  t.equal(followers.learned(n(2)), 9);
  t.equal(followers.learned(n(3)), 0);
  t.equal(followers.reported(THREE, 2, 1), THREE.bitOf(n(2)));
});

t.test("only voters are counted (I13)", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(4), at(9, 2), 0);
  t.equal(THREE.isQuorum(followers.working(THREE, 1)), false);
  t.equal(THREE.isQuorum(followers.reported(THREE, 2, 2)), false);
  followers.note(n(3), at(9, 2), 0);
  t.equal(THREE.isQuorum(followers.working(THREE, 1)), true);
  t.equal(THREE.isQuorum(followers.reported(THREE, 2, 2)), true);
  t.equal(THREE.isQuorum(followers.reported(THREE, 2, 1)), false, "the own disk does not have it yet");
});

t.test("a single leader is a quorum of one", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  t.equal(followers.hasLostQuorum(new QuorumSystem(membershipOf(1)), 10 * ELECTION_TIMEOUT_MS), false);
});

t.test("a quorum is lost after one timeout of silence", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  t.equal(followers.hasQuorum(THREE, 0), false, "nobody was heard yet");
  t.equal(followers.hasLostQuorum(THREE, ELECTION_TIMEOUT_MS - 1), false);
  followers.note(n(2), at(1), 200);
  t.equal(followers.hasQuorum(THREE, 199 + ELECTION_TIMEOUT_MS), true);
  t.equal(followers.hasLostQuorum(THREE, 200 + ELECTION_TIMEOUT_MS), true);
});

t.test("after a pause earlier replies are discarded, and the voters get one more timeout", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(2), at(1), 1000);
  followers.onPause(1010);
  t.equal(followers.hasQuorum(THREE, 1010), false);
  t.equal(followers.hasLostQuorum(THREE, 1009 + ELECTION_TIMEOUT_MS), false);
  t.equal(followers.hasLostQuorum(THREE, 1010 + ELECTION_TIMEOUT_MS), true);
});

t.test("only recent replies since the last pause count toward a membership change", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(2), at(1), 0);
  t.equal(THREE.isQuorum(followers.working(THREE, RESPONSIVE_MS)), false);
  followers.note(n(2), at(1), 500);
  followers.onPause(500);
  t.equal(THREE.isQuorum(followers.working(THREE, 501)), false);
});

t.test("the best successor is the most advanced voter that has replied recently", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  t.equal(followers.best(THREE.voters, 0), undefined);
  followers.note(n(2), at(3), 0);
  followers.note(n(3), at(5), 0);
  followers.note(n(4), at(9), 0);
  t.equal(followers.best(THREE.voters, 1), n(3));
  followers.note(n(2), at(3), RESPONSIVE_MS);
  t.equal(followers.best(THREE.voters, RESPONSIVE_MS), n(2));
});

t.test("a slot is needed until every member reports it on disk", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(2), at(7), 0);
  t.equal(followers.stateDurableEverywhere([n(2)], s(9)), 7);
  t.equal(followers.stateDurableEverywhere([n(2), n(3)], s(9)), 1);
});

t.test("a voter without a state is never the best one, however much it has learned", async (t) => {
  const followers = new Followers(n(1), ELECTION_TIMEOUT_MS, 0);
  followers.note(n(2), { ...at(9), lacksState: true }, 0);
  t.equal(followers.best(THREE.voters, 1), undefined);
  followers.note(n(3), at(8), 0);
  t.equal(followers.best(THREE.voters, 1), n(3));
  followers.note(n(2), at(9), 1);
  t.equal(followers.best(THREE.voters, 1), n(2), "once it has fetched one");
});
