import t from "tap";
import type { Ballot } from "../../../../src/core/base/ids.ts";
import type { Effects } from "../../../../src/core/paxos/effects.ts";
import { Bench, messagesOf, s } from "../../../framework/fixtures/paxos.ts";

function leading(): { bench: Bench; ballot: Ballot } {
  const bench = new Bench();
  const ballot = bench.lead();
  const range = { from: s(1), next: s(1), end: s(1), learned: s(1), firstKept: s(1) };
  bench.durable(bench.receive(2, { kind: "promise", ballot, ...range, reports: [] }).writeSequence);
  return { bench, ballot };
}

function beats(effects: readonly Effects[]): number {
  return effects.flatMap((each) => messagesOf(each, "heartbeat")).length;
}

t.test("heartbeats go out every 50 ms", async (t) => {
  const { bench, ballot } = leading();
  bench.run(40);
  const progress = { learned: s(1), stateDurable: s(1), writeAgeMs: 0, epoch: 1 };
  bench.receive(2, { kind: "heartbeat-ack", ballot, round: 1, digest: 0, granted: false, progress });
  t.equal(beats(bench.run(200)), 4);
});

t.test("all slots are needed until every member, learners too, has reported at this ballot", async (t) => {
  const { bench, ballot } = leading();
  bench.step({ kind: "state-durable", watermark: s(900) });
  const everywhere = () => {
    const sent = bench.run(60).flatMap((effects) => messagesOf(effects, "heartbeat"));
    return sent.at(-1)?.durableEverywhere;
  };
  const ack = (from: number, stateDurable: number) => {
    const progress = { learned: s(1), stateDurable: s(stateDurable), writeAgeMs: 0, epoch: 1 };
    bench.receive(from, { kind: "heartbeat-ack", ballot, round: 1, digest: 0, granted: false, progress });
  };
  ack(2, 700);
  t.equal(everywhere(), s(1));
  ack(3, 800);
  t.equal(everywhere(), s(700));
});

t.test("a member with another digest is reported, and gets the digest of its own watermark", async (t) => {
  const { bench, ballot } = leading();
  const progress = { learned: s(1), stateDurable: s(1), writeAgeMs: 0, epoch: 1 };
  const { notices, messages } = bench.receive(2, {
    kind: "heartbeat-ack",
    ballot,
    round: 1,
    digest: 99,
    granted: false,
    progress,
  });
  t.match(notices, [{ kind: "disagreement", member: 2, isLeader: false }]);
  t.match(messages, [{ to: [2], message: { kind: "heartbeat", chosen: 1, digest: 0 } }]);
});
