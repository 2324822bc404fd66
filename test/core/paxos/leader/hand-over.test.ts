import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { BALLOT_ZERO, NOBODY } from "../../../../src/core/base/ids.ts";
import { HandOver, TakeOver } from "../../../../src/core/paxos/leader/hand-over.ts";
import { Bench, b, messagesOf, n, s } from "../../../framework/fixtures/paxos.ts";

const anyway = (): boolean => true;

t.test("the transfer request is sent once the target is ready, and repeated until it acts", async (t) => {
  const handOver = new HandOver();
  handOver.begin(n(2), 0);
  t.equal(handOver.advance(false, 10), "nothing");
  t.equal(handOver.advance(true, 20), "send");
  t.equal(handOver.advance(true, 30), "nothing");
  t.equal(handOver.advance(true, 220), "send");
  t.equal(handOver.isUnderWay, true);
});

t.test("a leadership transfer is abandoned if the target does not catch up", async (t) => {
  const handOver = new HandOver();
  handOver.begin(n(2), 0);
  handOver.advance(false, 600);
  t.equal(handOver.isUnderWay, false);
});

t.test("once the transfer request is sent, only a new round ends the transfer", async (t) => {
  const handOver = new HandOver();
  handOver.begin(n(2), 0);
  handOver.advance(true, 0);
  t.equal(handOver.advance(false, 600), "prepare-again");
});

t.test(
  "a transfer request is pending until the target catches up, it times out, or its ballot is stale",
  async (t) => {
    const call = () => {
      const takeOver = new TakeOver();
      takeOver.onHandOver(b(3, 2), s(5), 0);
      return takeOver;
    };
    const patient = call();
    t.equal(patient.take({ learned: s(4), promised: b(3, 2) }, 10, anyway), undefined);
    t.equal(patient.take({ learned: s(5), promised: b(3, 2) }, 20, anyway), b(3, 2));
    t.equal(patient.take({ learned: s(5), promised: b(3, 2) }, 30, anyway), undefined, "once");
    t.equal(call().take({ learned: s(5), promised: b(3, 2) }, 600, anyway), undefined);
    t.equal(call().take({ learned: s(5), promised: b(4, 3) }, 10, anyway), undefined);
  },
);

t.test("a node accepts a leadership transfer only from its current leader", async (t) => {
  const bench = new Bench();
  const handOver = { kind: "hand-over", ballot: b(3, 2), chosen: s(1) } as const;
  t.equal(bench.receive(2, handOver).writes.length, 0);
  const beat = {
    round: 1,
    chosen: s(1),
    digest: 0,
    durableEverywhere: s(1),
    serving: true,
    leaseMs: 0,
    settled: 1,
  };
  bench.receive(2, { kind: "heartbeat", ballot: b(3, 2), ...beat });
  t.equal(bench.receive(3, handOver).writes.length, 0);
  const effects = bench.receive(2, handOver);
  t.same(effects.writes, [{ kind: "promised", ballot: b(4, 1) }]);
  t.equal(messagesOf(effects, "prepare")[0]?.handOver, b(3, 2));
});

t.test("a node campaigns at once on an operator's request, and leads after a quorum promises", async (t) => {
  const bench = new Bench();
  const beat = {
    round: 1,
    chosen: s(1),
    digest: 0,
    durableEverywhere: s(1),
    serving: true,
    leaseMs: 0,
    settled: 1,
  };
  bench.receive(2, { kind: "heartbeat", ballot: b(3, 2), ...beat });
  const effects = bench.step({ kind: "stand" });
  t.same(messagesOf(effects, "pre-vote"), [], "without a pre-vote");
  t.match(messagesOf(effects, "prepare"), [{ ballot: b(4, 1), handOver: BALLOT_ZERO }, {}]);
  t.same(bench.step({ kind: "stand" }).writes, [], "once");
  bench.durable(effects.writeSequence);
  t.equal(bench.replica.view(bench.nowMs).role, "candidate");
  const range = { from: s(1), next: s(1), end: s(1), learned: s(1), firstKept: s(1) };
  bench.receive(3, { kind: "promise", ballot: b(4, 1), ...range, reports: [] });
  t.equal(bench.replica.view(bench.nowMs).role, "leader");
});

t.test("a node that is already a candidate continues unchanged", async (t) => {
  const leader = new Bench();
  leader.lead();
  t.same(leader.step({ kind: "stand" }).writes, []);
});

t.test("a voter without a state reports that, and is never a transfer target, even by name", async (t) => {
  const leader = new Bench();
  const ballot = leader.lead();
  const range = { from: s(1), next: s(1), end: s(1), learned: s(1), firstKept: s(1) };
  leader.durable(leader.receive(2, { kind: "promise", ballot, ...range, reports: [] }).writeSequence);
  const follower = new Bench();
  follower.step({ kind: "state-lost" });
  const beat = { round: 1, chosen: s(1), digest: 0, durableEverywhere: s(1), leaseMs: 0, settled: 1 };
  const heard = follower.receive(2, { kind: "heartbeat", ballot: b(3, 2), serving: true, ...beat });
  const ack = present(messagesOf(heard, "heartbeat-ack")[0], "a heartbeat is answered");
  t.equal(ack.progress.lacksState, true);
  const sound = { learned: s(2), stateDurable: s(1), writeAgeMs: 0, epoch: 1 };
  for (const [voter, progress] of [[2, { ...sound, lacksState: true }] as const, [3, sound] as const])
    leader.receive(voter, { kind: "accepted", ballot, slots: [s(1)], progress });
  const targets = (to: number) =>
    leader
      .step({ kind: "hand-over", to: to === 0 ? NOBODY : n(to) })
      .messages.flatMap((sent) => (sent.message.kind === "hand-over" ? sent.to : []));
  t.same(targets(2), []);
  t.same(targets(0), [3]);
});
