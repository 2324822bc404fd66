import t from "tap";
import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import { withLearner, without, withVote } from "../../../src/core/paxos/membership/membership-step.ts";
import {
  Bench,
  b,
  batch,
  entryFor,
  joining,
  membershipOf,
  messagesOf,
  n,
  s,
} from "../../framework/fixtures/paxos.ts";
import { LeaderBench, progress, promise } from "./leader-bench.ts";

const LEASE_MS = 250;
const LEARNER = withLearner(membershipOf(3), joining(4));
const FOUR = withVote(LEARNER, n(4));

/** n1 leads the three voters and the learner, and all of them have applied that there are leases. */
function leasing(): LeaderBench {
  const leading = new LeaderBench(LEARNER);
  leading.settleDisk(leading.step({ kind: "lease", leaseMs: LEASE_MS }));
  return leading;
}

const isLeased = (leading: LeaderBench): boolean => leading.view().leaseUntilMs > leading.nowMs;

/** From the entry on: n2 and n4 promise once more, and accept the leader's own entry. */
function renew(leading: LeaderBench): void {
  for (const voter of [2, 4]) leading.settleDisk(leading.receive(voter, promise(leading.ballot, 3)));
  for (const voter of [2, 4]) leading.accept(voter, 3);
}

t.test("a learner's grant does not count toward a lease", async (t) => {
  const leading = leasing();
  leading.beat([4], 2);
  t.equal(isLeased(leading), false);
  leading.ack(2, 2);
  t.equal(isLeased(leading), true);
});

t.test("a lease ends in the step in which its leader learns an entry", async (t) => {
  const leading = leasing();
  leading.beat([2, 3, 4], 2);
  leading.change(FOUR);
  t.equal(isLeased(leading), true, "the entry is chosen by those who granted");
  leading.settleDisk(leading.step({ kind: "read", id: 1 }));
  leading.accept(2, 2);
  t.equal(leading.view().leaseUntilMs, 0);
  const { reads } = leading.step({ kind: "read", id: 2 });
  t.strictSame(reads, [{ id: 2, index: undefined }], "nobody leads, so the read gets no index");
});

t.test("after a membership change, a lease needs new grants from a quorum of the new voters", async (t) => {
  const leading = leasing();
  for (let beats = 0; beats < 5; beats++) leading.beat([2, 3, 4], 2);
  const before = leading.round;
  leading.change(FOUR);
  leading.accept(2, 2);
  renew(leading);
  t.match(leading.view(), { serving: true, leaseUntilMs: 0 });
  t.ok(leading.round > before, "rounds of one ballot only rise");
  for (const voter of [2, 3, 4]) leading.ack(voter, 4, 3, before);
  t.equal(leading.view().leaseUntilMs, 0, "late answers to what was asked before the change");
  leading.ack(2, 4, 3);
  t.equal(leading.view().leaseUntilMs, 0, "two of three then, two of four now");
  leading.ack(4, 4, 3);
  t.equal(isLeased(leading), true);
});

t.test("a removed member is still asked for the lease, but its grant does not count", async (t) => {
  const leading = leasing();
  leading.beat([2, 3], 2);
  leading.change(without(LEARNER, n(3)));
  leading.accept(2, 2);
  leading.settleDisk(leading.receive(2, promise(leading.ballot, 3)));
  leading.accept(2, 3);
  const beats = leading.run(60).flatMap((effects) => leading.settleDisk(effects).messages);
  t.ok(beats.some(({ to, message }) => message.kind === "heartbeat" && to.includes(n(3))));
  leading.ack(3, 4, 3);
  t.equal(leading.view().leaseUntilMs, 0);
  leading.ack(2, 4, 3);
  t.equal(isLeased(leading), true);
});

t.test("a member that granted a lease answers its leader's repeated Prepare, promised or not", async (t) => {
  for (const promised of [BALLOT_ZERO, b(3, 2)]) {
    const bench = new Bench({ self: 4, recovered: { promised } });
    bench.step({ kind: "lease", leaseMs: LEASE_MS });
    const beat = { round: 7, chosen: s(1), digest: 0, durableEverywhere: s(1), serving: true };
    const told = bench.receive(2, {
      ...{ kind: "heartbeat", ballot: b(3, 2), ...beat },
      ...{ leaseMs: LEASE_MS, settled: 1 },
    });
    t.match(messagesOf(told, "heartbeat-ack"), [{ granted: true }]);
    const prepare = { kind: "prepare", ballot: b(3, 2), from: s(1), handOver: BALLOT_ZERO } as const;
    t.match(messagesOf(bench.receive(2, prepare), "promise"), [{ ballot: b(3, 2) }]);
    t.same(bench.receive(3, { ...prepare, ballot: b(4, 3) }).messagesAfterWrites, [], "and nobody else's");
  }
});

t.test("a removed leader has no lease when it transfers leadership", async (t) => {
  const leading = leasing();
  leading.beat([2, 3], 2);
  t.equal(isLeased(leading), true);
  const chosen = leading.receive(3, {
    ...{ kind: "chosen", from: s(2), learned: s(3), firstKept: s(1) },
    values: [entryFor(without(LEARNER, n(1)))],
  });
  t.match(messagesOf(chosen, "hand-over"), [{ ballot: leading.ballot }]);
  t.match(leading.view(), { role: "follower", leaseUntilMs: 0 });
});

t.test("leadership never goes to a learner, for a faster disk or on request", async (t) => {
  const leading = leasing();
  leading.step({ kind: "propose", bytes: batch("x").bytes });
  for (let beats = 0; beats < 50; beats++) {
    for (const effects of leading.run(50)) {
      for (const { message } of effects.messages)
        if (message.kind === "heartbeat") leading.round = message.round;
    }
    for (const voter of [2, 4]) {
      const writeAgeMs = voter === 2 ? 5000 : 1;
      const ack = { kind: "heartbeat-ack", ballot: leading.ballot, round: leading.round } as const;
      const answer = { ...ack, digest: 0, granted: false, progress: { ...progress(2), writeAgeMs } };
      leading.receive(voter, answer);
    }
  }
  t.same(
    leading.replica.successors.map(({ id }) => id),
    [2],
  );
  t.equal(leading.view().serving, true);

  const quick = leasing();
  quick.beat([2, 4], 2);
  quick.step({ kind: "hand-over", to: n(4) });
  t.equal(quick.replica.canPropose(0), true, "nothing is under way");
  quick.step({ kind: "hand-over", to: n(2) });
  t.equal(quick.replica.canPropose(0), false);
});
