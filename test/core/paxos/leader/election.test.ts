import t from "tap";
import { BALLOT_ZERO, NOBODY } from "../../../../src/core/base/ids.ts";
import { CANDIDATE_LAG_SLOTS_MAX, ELECTION_TIMEOUT_MS_MIN } from "../../../../src/core/base/limits.ts";
import type { Effects } from "../../../../src/core/paxos/effects.ts";
import { Election } from "../../../../src/core/paxos/leader/election.ts";
import { QuorumSystem } from "../../../../src/core/paxos/membership/quorum.ts";
import type { HeartbeatMessage, PreVoteMessage } from "../../../../src/core/paxos/messages.ts";
import { Bench, b, membershipOf, messagesOf, n, SeededRandom, s } from "../../../framework/fixtures/paxos.ts";

const WAIT_MS_MAX = 1.1 * ELECTION_TIMEOUT_MS_MIN;

function election(count = 3, seed = 1): Election {
  return new Election(
    { quorum: new QuorumSystem(membershipOf(count)) },
    new SeededRandom(seed),
    ELECTION_TIMEOUT_MS_MIN,
    0,
  );
}

const HEARTBEAT: HeartbeatMessage = {
  kind: "heartbeat",
  ballot: b(1, 2),
  round: 1,
  chosen: s(1),
  digest: 0,
  durableEverywhere: s(1),
  serving: true,
  leaseMs: 0,
  settled: 1,
};

function preVote(learned = 1): PreVoteMessage {
  return { kind: "pre-vote", ballot: b(5, 3), learned: s(learned) };
}

t.test("election timeouts are randomized within the given range", async (t) => {
  const due = Array.from({ length: 50 }, (_, seed) => {
    const one = election(3, seed);
    let nowMs = 0;
    while (!one.isDue(nowMs)) nowMs++;
    return nowMs;
  });
  t.ok(Math.min(...due) >= ELECTION_TIMEOUT_MS_MIN);
  t.ok(Math.max(...due) <= WAIT_MS_MAX);
  t.ok(new Set(due).size > 20);
});

t.test("failed ballots back off until a leader is heard from", async (t) => {
  const one = election();
  for (let count = 0; count < 5; count++) one.onBallotFailed(0);
  t.equal(one.isDue(2 * ELECTION_TIMEOUT_MS_MIN - 1), false);
  t.equal(one.isDue(2 * WAIT_MS_MAX), true);
  one.onLeaderHeard(b(1, 2), 0);
  t.equal(one.isDue(WAIT_MS_MAX), true);
});

t.test(
  "a starting node uses the shortest timeout, and its configured one once it has a leader",
  async (t) => {
    const one = new Election({ quorum: new QuorumSystem(membershipOf(3)) }, new SeededRandom(1), 5000, 0);
    t.same([one.isDue(WAIT_MS_MAX), one.objectsTo(n(3), ELECTION_TIMEOUT_MS_MIN)], [true, false]);
    one.onLeaderHeard(b(1, 2), 0);
    t.same([one.isDue(4999), one.objectsTo(n(3), 4999)], [false, true]);
  },
);

t.test("the only voter does not wait", async (t) => {
  const bench = new Bench({ count: 1 });
  const effects = bench.run(20);
  t.ok(effects.some(({ notices }) => notices.some(({ kind }) => kind === "became-candidate")));
});

t.test("a leader is reported for one timeout, and not after a promise to another node", async (t) => {
  const one = election();
  one.onLeaderHeard(b(1, 2), 100);
  t.equal(one.leader(100 + ELECTION_TIMEOUT_MS_MIN - 1), n(2));
  t.equal(one.leader(100 + ELECTION_TIMEOUT_MS_MIN), NOBODY);
  one.onLeaderHeard(b(1, 2), 500);
  one.onPromised(501);
  t.equal(one.leader(502), NOBODY);
});

t.test("a pre-vote changes nothing on disk, and asks before any ballot is used", async (t) => {
  const bench = new Bench();
  const asked = bench.run(700).find(({ messages }) => messages.length > 0);
  t.equal(messagesOf(asked ?? bench.step({ kind: "tick" }), "pre-vote").length, 1);
  t.equal(asked?.writes.length, 0);
  t.equal(bench.replica.view(bench.nowMs).promised, BALLOT_ZERO);
  const other = new Bench();
  other.nowMs += 400;
  t.equal(other.receive(3, preVote()).writes.length, 0);
});

t.test("a pre-vote is refused while a leader was heard lately, or this node has just started", async (t) => {
  const bench = new Bench();
  const granted = () => messagesOf(bench.receive(3, preVote()), "pre-vote-reply")[0]?.granted;
  bench.nowMs += ELECTION_TIMEOUT_MS_MIN - 1;
  t.equal(granted(), false);
  bench.nowMs += 1;
  t.equal(granted(), true);
  bench.receive(2, HEARTBEAT);
  t.equal(granted(), false);
  bench.nowMs += ELECTION_TIMEOUT_MS_MIN;
  t.equal(granted(), true);
});

t.test("a pre-vote is refused to a node that is too far behind, or behind the truncation", async (t) => {
  const learned = CANDIDATE_LAG_SLOTS_MAX + 10;
  const bench = new Bench({ recovered: { learned: s(learned), end: s(learned) } });
  bench.nowMs += ELECTION_TIMEOUT_MS_MIN;
  t.equal(messagesOf(bench.receive(3, preVote(9)), "pre-vote-reply")[0]?.granted, false);
  t.equal(messagesOf(bench.receive(3, preVote(10)), "pre-vote-reply")[0]?.granted, true);
  const truncated = new Bench({ recovered: { firstKept: s(50), learned: s(60), end: s(60) } });
  truncated.nowMs += ELECTION_TIMEOUT_MS_MIN;
  t.equal(messagesOf(truncated.receive(3, preVote(49)), "pre-vote-reply")[0]?.granted, false);
});

t.test("a lagging node leaves the election to a voter that is ahead, but not forever", async (t) => {
  const bench = new Bench();
  const preVotes = (ms: number) => bench.run(ms).flatMap((effects) => messagesOf(effects, "pre-vote"));
  const ballot = bench.lead([2]);
  t.equal(bench.replica.view(bench.nowMs).role, "candidate");
  const learned = s(CANDIDATE_LAG_SLOTS_MAX + 10);
  const refusal = {
    kind: "pre-vote-reply",
    ballot,
    granted: false,
    promised: BALLOT_ZERO,
    learned,
  } as const;
  bench.receive(3, refusal);
  t.equal(bench.replica.view(bench.nowMs).role, "follower");
  t.same(preVotes(2 * WAIT_MS_MAX), [], "the other one has time to stand");
  const again = preVotes(WAIT_MS_MAX).at(-1)?.ballot ?? BALLOT_ZERO;
  bench.receive(3, { ...refusal, ballot: again });
  bench.receive(2, { ...refusal, ballot: again, granted: true, learned: s(1) });
  t.equal(bench.replica.view(bench.nowMs).role, "candidate", "it has not, so this node does");
});

t.test("a pause of the local process does not count as leader silence", async (t) => {
  const bench = new Bench();
  bench.run(100);
  bench.nowMs += 5000;
  t.equal(bench.step({ kind: "tick" }).messages.length, 0);
  t.equal(
    messagesOf(bench.run(700).find(({ messages }) => messages.length > 0) as never, "pre-vote").length,
    1,
  );
});

/** A follower of n2. */
function following(): Bench {
  const bench = new Bench();
  bench.receive(2, HEARTBEAT);
  return bench;
}

const probesOf = ({ notices }: Effects) => notices.filter(({ kind }) => kind === "probe");
const grants = (effects: Effects) => messagesOf(effects, "pre-vote-reply")[0]?.granted;

t.test("a refused connection starts a pre-vote immediately, but only if it was to the leader", async (t) => {
  const bench = following();
  t.same(bench.step({ kind: "refused", member: n(3) }).messages, [], "n3 does not lead");
  const effects = bench.step({ kind: "refused", member: n(2) });
  t.same([effects.messages.map(({ message }) => message.kind), effects.writes], [["pre-vote"], []]);
  t.equal(bench.run(60).flatMap((later) => messagesOf(later, "pre-vote")).length, 1, "it is repeated soon");
  bench.receive(2, HEARTBEAT);
  t.equal(bench.replica.view(bench.nowMs).leader, n(2), "the next heartbeat ends the suspicion");
  t.same(
    bench.run(200).flatMap((later) => messagesOf(later, "pre-vote")),
    [],
  );
});

t.test("a voter probes the leader on a pre-vote, and trusts only its own probe's result", async (t) => {
  const bench = following();
  const asked = bench.receive(3, preVote());
  t.same([grants(asked), probesOf(asked)], [false, [{ kind: "probe", leader: n(2) }]]);
  bench.step({ kind: "refused", member: n(2) });
  t.equal(grants(bench.receive(3, preVote())), true);
});

t.test("a follower probes once when a heartbeat is overdue", async (t) => {
  const bench = following();
  t.same(bench.run(60).flatMap(probesOf), []);
  t.equal(bench.run(200).flatMap(probesOf).length, 1);
});

t.test("a leader that asks for a pre-vote has stopped leading, so it need not wait", async (t) => {
  t.equal(grants(following().receive(2, { ...preVote(), ballot: b(5, 2) })), true);
});
