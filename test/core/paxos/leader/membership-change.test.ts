import t from "tap";
import { BALLOT_ZERO } from "../../../../src/core/base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN, IN_FLIGHT_SLOTS_MAX } from "../../../../src/core/base/limits.ts";
import type { Effects } from "../../../../src/core/paxos/effects.ts";
import type { LogEntry } from "../../../../src/core/paxos/log/log-reader.ts";
import type { Membership } from "../../../../src/core/paxos/membership/membership.ts";
import { withLearner, without, withVote } from "../../../../src/core/paxos/membership/membership-step.ts";
import type { Message, SlotReport } from "../../../../src/core/paxos/messages.ts";
import {
  Bench,
  b,
  batch,
  entryFor,
  entryOf,
  joining,
  membershipOf,
  messagesOf,
  n,
  s,
  textOf,
} from "../../../framework/fixtures/paxos.ts";
import { LeaderBench, progress, promise } from "../leader-bench.ts";

const LEARNER = withLearner(membershipOf(3), joining(4));
const FOUR = withVote(LEARNER, n(4));
const TWO = without(membershipOf(3), n(3));

const acceptsOf = (effects: Effects) =>
  messagesOf(effects, "accept").map(({ slot, value }) => `${slot} ${textOf(value)}`);
const preparesOf = (effects: Effects) =>
  effects.messages.flatMap(({ to, message }) => (message.kind === "prepare" ? [{ to, message }] : []));

t.test(
  "nothing follows an entry until it is chosen, and then phase 1 is repeated at the same ballot",
  async (t) => {
    const leading = new LeaderBench(LEARNER);
    leading.ack(4, 2);
    t.equal(leading.replica.changeRefusal(FOUR), undefined);
    t.same(acceptsOf(leading.change(FOUR)), ["2 membership"]);
    t.equal(leading.replica.canPropose(0), false, "I10: barred by its own entry");

    const chosen = leading.accept(2, 2);
    t.match(
      chosen.writes.map(({ kind }) => kind),
      ["membership", "learned"],
      "in one batch",
    );
    t.equal(chosen.urgent, true);
    const prepares = preparesOf(chosen);
    t.same(
      prepares.map(({ to }) => to[0]),
      [2, 3, 4],
      "the new voter too",
    );
    for (const { message } of prepares) t.match(message, { ballot: leading.ballot, from: 3 });
    t.match(leading.view(), { role: "candidate", epoch: 3, serving: false });

    leading.settleDisk(leading.receive(2, promise(leading.ballot, 3)));
    t.equal(leading.view().role, "candidate", "two of four are no quorum, though they were one of three");
    const back = leading.settleDisk(leading.receive(4, promise(leading.ballot, 3)));
    t.same(acceptsOf(back), ["3 noop"], "an entry of its own comes first again");
    leading.accept(2, 3);
    t.equal(leading.view().serving, false, "two of four");
    leading.accept(4, 3);
    t.match(leading.view(), { serving: true, ballot: leading.ballot, chosen: 4 });
  },
);

t.test("a learner's answers never count (I13)", async (t) => {
  const leading = new LeaderBench(LEARNER);
  leading.settleDisk(leading.step({ kind: "propose", bytes: batch("x").bytes }));
  leading.accept(4, 2);
  t.equal(leading.view().chosen, 2);
  for (let beats = 0; beats < 12; beats++) leading.beat([4], 2);
  t.equal(leading.view().role, "follower", "a quorum of voters was not heard of");
});

t.test("slots in flight are chosen first, and nothing new is proposed meanwhile", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  leading.settleDisk(leading.step({ kind: "propose", bytes: batch("x").bytes }));
  t.same(acceptsOf(leading.change(TWO)), []);
  t.equal(leading.replica.canPropose(0), false);
  t.same(acceptsOf(leading.accept(2, 2)), ["3 membership"]);
});

t.test("a change that cannot start in time is abandoned, and writes resume", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  leading.settleDisk(leading.step({ kind: "propose", bytes: batch("x").bytes }));
  leading.change(TWO);
  const notices: unknown[] = [];
  for (let ms = 0; ms < 600; ms += 50) {
    for (const effects of leading.run(50)) notices.push(...leading.settleDisk(effects).notices);
    leading.ack(2, 2);
  }
  t.match(notices, [{ kind: "change-dropped", epoch: 2, reason: "busy" }]);
  leading.accept(2, 2);
  t.equal(leading.replica.canPropose(0), true);
});

t.test("a change is refused with the reason", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  t.equal(new Bench().replica.changeRefusal(TWO), "not-serving");
  t.equal(leading.replica.changeRefusal({ ...TWO, epoch: 5 }), "no-step");
  t.equal(leading.replica.changeRefusal(without(membershipOf(3), n(1))), "no-quorum", "n2 would be alone");
  t.equal(leading.replica.changeRefusal(without(membershipOf(3), n(2))), "no-quorum", "n3 was not heard of");
  t.equal(leading.replica.changeRefusal(TWO), undefined);
  leading.change(TWO);
  t.equal(leading.replica.changeRefusal(TWO), "busy", "its entry is not chosen yet");
  t.throws(() => leading.step({ kind: "change", membership: TWO }), /I12/);

  const heard = new LeaderBench(membershipOf(3));
  heard.ack(3, 2);
  t.equal(heard.replica.changeRefusal(without(membershipOf(3), n(1))), "removes-leader");

  const grown = new LeaderBench(LEARNER);
  t.equal(grown.replica.changeRefusal(FOUR), "no-quorum", "n2 and n1 are no quorum of four but with n4");
});

t.test("a learner votes once it has caught up and answers", async (t) => {
  const one = withLearner(membershipOf(1), joining(2));
  const two = withVote(one, n(2));
  const leading = new LeaderBench(one, []);
  t.equal(leading.replica.changeRefusal(two), "no-quorum");
  for (let slot = 2; slot < IN_FLIGHT_SLOTS_MAX + 10; slot++) {
    leading.settleDisk(leading.step({ kind: "propose", bytes: batch("x").bytes }));
  }
  leading.ack(2, 1);
  t.equal(leading.replica.changeRefusal(two), "behind");
  leading.ack(2, 20);
  t.equal(leading.replica.changeRefusal(two), undefined);
  leading.run(ELECTION_TIMEOUT_MS_MIN);
  t.equal(leading.replica.changeRefusal(two), "no-quorum", "it fell silent");
});

t.test("an unresponsive learner is not promoted, even if the others would form a quorum", async (t) => {
  const leading = new LeaderBench(LEARNER, [2, 3]);
  t.equal(leading.replica.changeRefusal(FOUR), "behind", "it was never heard of");
  leading.ack(4, 2);
  t.equal(leading.replica.changeRefusal(FOUR), undefined);
  for (let ms = 0; ms < ELECTION_TIMEOUT_MS_MIN; ms += 50) {
    leading.run(50);
    leading.ack(2, 2);
    leading.ack(3, 2);
  }
  t.equal(leading.replica.changeRefusal(FOUR), "behind", "it fell silent");
});

t.test("a change is dropped if members go silent between its check and its proposal", async (t) => {
  const leading = new LeaderBench(LEARNER);
  leading.ack(4, 2);
  t.equal(leading.replica.changeRefusal(FOUR), undefined);
  leading.nowMs += ELECTION_TIMEOUT_MS_MIN;
  const effects = leading.change(FOUR);
  t.same(acceptsOf(effects), []);
  t.match(effects.notices, [{ kind: "change-dropped" }]);
});

t.test("a change is settled when a majority of the new members has it on disk, and not before", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  leading.change(TWO);
  leading.accept(2, 2);
  leading.settleDisk(leading.receive(2, promise(leading.ballot, 3)));
  leading.accept(2, 3);
  t.match(leading.view(), { serving: true, epoch: 2, settled: 1 });
  t.equal(leading.replica.changeRefusal(withLearner(TWO, joining(4))), "unsettled");
  const told = leading.run(60).flatMap((effects) => leading.settleDisk(effects).messages);
  t.ok(
    told.some(({ to, message }) => message.kind === "heartbeat" && to.includes(n(3))),
    "n3 is still told",
  );
  leading.ack(3, 4, 2);
  t.equal(leading.view().settled, 1, "a missing member reports nothing");
  const { notices } = leading.ack(2, 4, 2);
  t.match(notices.at(-1), { kind: "membership-settled", epoch: 2 });
  const beats = leading.run(60).flatMap((effects) => effects.messages);
  t.notOk(
    beats.some(({ to }) => to.includes(n(3))),
    "and n3 no more",
  );
  t.ok(beats.some(({ message }) => message.kind === "heartbeat" && message.settled === 2));
});

t.test("a reply to a round from before the change confirms no round after it (I29)", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  for (let beats = 0; beats < 5; beats++) leading.beat([2], 2);
  const before = leading.round;
  leading.change(TWO);
  leading.accept(2, 2);
  leading.settleDisk(leading.receive(2, promise(leading.ballot, 3)));
  leading.accept(2, 3);
  leading.settleDisk(leading.step({ kind: "read", id: 9 }));
  t.ok(leading.round > before, "rounds of one ballot only rise");
  t.same(leading.ack(2, 3, 1, before).reads, []);
  t.match(leading.ack(2, 3).reads, [{ id: 9 }]);
});

/** n1 stands, and n2 reports what is given. */
function recovering(membership: Membership, reports: readonly SlotReport[]): { bench: Bench; all: Effects } {
  const bench = new Bench({ recovered: { membership: { since: s(1), membership } } });
  const ballot = bench.lead(membership.members.length > 3 ? [2, 3] : [2]);
  const all = bench.receive(2, promise(ballot, 1, reports));
  return { bench, all };
}

t.test(
  "a candidate proposes nothing above an entry that it finds, whatever is reported there (I10)",
  async (t) => {
    const old = b(1, 2);
    const { bench, all } = recovering(membershipOf(3), [
      { kind: "accepted", slot: s(1), ballot: old, value: batch("x") },
      { kind: "accepted", slot: s(2), ballot: old, value: entryFor(TWO) },
      { kind: "accepted", slot: s(3), ballot: old, value: batch("y") },
    ]);
    t.same(acceptsOf(all), ["1 x", "2 membership"]);
    bench.durable(all.writeSequence);
    const ballot = bench.replica.view(bench.nowMs).promised;
    const accepted = { kind: "accepted", ballot, slots: [s(1), s(2)], progress: progress(1) } as const;
    const chosen = bench.receive(2, accepted);
    t.same(
      preparesOf(chosen).map(({ to, message }) => [to, message.from]),
      [[[2], 3]],
      "n3 has no say above slot 2",
    );
    const value = batch("y");
    const again = bench.receive(
      2,
      promise(ballot, 3, [{ kind: "accepted", slot: s(3), ballot: old, value }]),
    );
    t.same(acceptsOf(again), ["3 y", "4 noop"]);
  },
);

t.test("an entry that changes nothing is a barrier as well", async (t) => {
  const old = b(1, 2);
  const { bench, all } = recovering(membershipOf(3), [
    { kind: "accepted", slot: s(1), ballot: old, value: entryFor(TWO, 7) },
    { kind: "accepted", slot: s(2), ballot: old, value: batch("y") },
  ]);
  t.same(acceptsOf(all), ["1 membership"]);
  bench.durable(all.writeSequence);
  const ballot = bench.replica.view(bench.nowMs).promised;
  const chosen = bench.receive(2, { kind: "accepted", ballot, slots: [s(1)], progress: progress(1) });
  t.same(
    preparesOf(chosen).map(({ to }) => to[0]),
    [2, 3],
    "the same voters once more",
  );
  t.equal(bench.replica.view(bench.nowMs).epoch, 1);
});

t.test("a leader that recovers its own removal gets it chosen, then transfers leadership", async (t) => {
  const old = b(1, 2);
  const reports = [
    { kind: "accepted", slot: s(1), ballot: old, value: entryFor(without(membershipOf(3), n(1))) },
  ];
  const { bench, all } = recovering(membershipOf(3), reports as SlotReport[]);
  bench.durable(all.writeSequence);
  const ballot = bench.replica.view(bench.nowMs).promised;
  const chosen = bench.receive(2, { kind: "accepted", ballot, slots: [s(1)], progress: progress(1) });
  t.match(messagesOf(chosen, "hand-over"), [{ ballot, chosen: 2 }]);
  t.same(preparesOf(chosen), []);
  t.equal(bench.replica.view(bench.nowMs).role, "follower");
  bench.durable(chosen.writeSequence);
  const later = bench.run(10 * ELECTION_TIMEOUT_MS_MIN);
  t.same(
    later.flatMap((effects) => messagesOf(effects, "pre-vote")),
    [],
    "it never stands again",
  );
});

t.test("an entry reported as chosen changes the voters in the middle of phase 1", async (t) => {
  const { bench, all } = recovering(membershipOf(5), [
    { kind: "chosen", slot: s(1), value: entryFor(without(membershipOf(5), n(5))) },
  ]);
  t.equal(bench.replica.view(bench.nowMs).epoch, 2);
  t.same(
    preparesOf(all).map(({ to, message }) => [to[0], message.from]),
    [
      [2, 2],
      [3, 2],
      [4, 2],
    ],
  );
});

t.test("a leader that learns of a change from a later one steps down if it has proposed there", async (t) => {
  const leading = new LeaderBench(membershipOf(3));
  const chosen = leading.receive(3, {
    kind: "chosen",
    from: s(2),
    values: [entryFor(TWO)],
    learned: s(3),
    firstKept: s(1),
  });
  t.match(chosen.notices.at(-1), { kind: "membership-changed" });
  t.equal(leading.view().role, "candidate", "it has proposed nothing in slot 2 or above");

  const busy = new LeaderBench(membershipOf(3));
  for (const text of ["x", "y"]) busy.settleDisk(busy.step({ kind: "propose", bytes: batch(text).bytes }));
  busy.receive(3, { kind: "chosen", from: s(2), values: [entryFor(TWO)], learned: s(3), firstKept: s(1) });
  t.equal(busy.view().role, "follower", "I5: slot 3 could be proposed otherwise at this ballot");
});

t.test("an acceptor answers any Prepare and Accept of its cluster, member or not", async (t) => {
  const stranger = new Bench({ self: 4 });
  const prepare = { kind: "prepare", ballot: b(3, 9), from: s(1), handOver: BALLOT_ZERO } as const;
  const promised = stranger.receive(9, prepare);
  t.equal(promised.messagesAfterWrites[0]?.message.kind, "promise");
  stranger.durable(promised.writeSequence);
  const value = batch("x");
  const accepted = stranger.receive(9, { kind: "accept", ballot: b(3, 9), slot: s(1), chosen: s(1), value });
  t.equal(accepted.messagesAfterWrites[0]?.message.kind, "accepted");
  const repeated = stranger.receive(9, prepare);
  t.same(repeated.writes, [], "a repeated Prepare writes nothing");
});

t.test("a non-voter does not campaign, and is refused as a candidate unless its log is ahead", async (t) => {
  const stranger = new Bench({ self: 4 });
  const silent = stranger.run(10 * ELECTION_TIMEOUT_MS_MIN);
  t.same(
    silent.flatMap((effects) => messagesOf(effects, "pre-vote")),
    [],
  );
  const voter = new Bench();
  voter.run(ELECTION_TIMEOUT_MS_MIN);
  const ask = (from: number, learned: number) => {
    const effects = voter.receive(from, { kind: "pre-vote", ballot: b(9, from), learned: s(learned) });
    return messagesOf(effects, "pre-vote-reply")[0]?.granted;
  };
  t.equal(ask(4, 1), false);
  t.equal(ask(4, 2), true, "it may have got its vote by an entry not learned here");
  t.equal(ask(3, 1), true);
});

t.test("after a start, the last membership in the log is in effect", async (t) => {
  const accepted: readonly LogEntry[] = [entryOf(5, b(2, 1), entryFor(withLearner(TWO, joining(4))))];
  const membership = { since: s(3), membership: TWO };
  const bench = new Bench({
    recovered: { promised: b(2, 1), acceptedMax: b(2, 1), learned: s(5), end: s(6), accepted, membership },
  });
  t.match(bench.replica.view(bench.nowMs), { epoch: 2, settled: 1 }, "not the entry that is only accepted");
  const preVotes = bench.run(4 * ELECTION_TIMEOUT_MS_MIN).flatMap(({ messages }) => messages);
  t.same(preVotes.filter(({ message }) => message.kind === "pre-vote").at(0)?.to, [2]);
});

t.test("a slot of an earlier membership is repaired only with a value known to be chosen", async (t) => {
  const membership = { since: s(3), membership: membershipOf(3) };
  const base = { promised: b(1, 2), acceptedMax: b(1, 2), learned: s(3), end: s(3), firstKept: s(1) };
  const reported = (kind: "accepted" | "chosen", since: number): number => {
    const bench = new Bench({
      recovered: { ...base, damaged: [s(1)], membership: { ...membership, since: s(since) } },
    });
    const ballot = bench.lead();
    bench.durable(bench.receive(2, promise(ballot, 3)).writeSequence);
    bench.run(20);
    const report = { kind, slot: s(1), ballot: b(1, 2), value: batch("x") } as SlotReport;
    const page = { ...promise(ballot, 1, [report]), end: s(3), next: s(3) } as Message;
    for (const voter of [2, 3]) bench.receive(voter, page);
    return bench.replica.view(bench.nowMs).damaged;
  };
  t.equal(reported("accepted", 1), 0);
  t.equal(reported("accepted", 3), 1);
  t.equal(reported("chosen", 3), 0);
});
