import t from "tap";
import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import { WINDOW_BYTES, WINDOW_SLOTS } from "../../../src/core/base/limits.ts";
import type { Effects } from "../../../src/core/paxos/effects.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import type { LogEntry } from "../../../src/core/paxos/log/log-reader.ts";
import type { SlotReport } from "../../../src/core/paxos/messages.ts";
import {
  Bench,
  b,
  batch,
  entryOf,
  FRESH_LOG,
  membershipOf,
  messagesOf,
  s,
  textOf,
} from "../../framework/fixtures/paxos.ts";

const LEADER = b(1, 2);
const LARGE = { kind: "batch", bytes: new Uint8Array(1024 * 1024) } as const;
const PROGRESS = { learned: s(1), stateDurable: s(1), writeAgeMs: 0, epoch: 1 };

const accept = (at: number, value = batch(`v${at}`)) =>
  ({ kind: "accept", ballot: LEADER, slot: s(at), chosen: s(at), value }) as const;

/** Completes the writes of a step. */
function write(bench: Bench, effects: Effects): Effects {
  for (const one of effects.writes) if (one.kind === "entry") bench.entries.set(one.entry.slot, one.entry);
  return effects.writeSequence > 0 ? bench.durable(effects.writeSequence) : effects;
}

t.test("a member votes a million slots above its gap, and for more bytes than memory may hold", async (t) => {
  const bench = new Bench();
  let votes = 0;
  for (let at = 1_000_000; at < 1_000_200; at++) {
    const effects = bench.receive(2, accept(at, LARGE));
    votes += messagesOf(effects, "accepted").length;
    write(bench, effects);
  }
  t.equal(votes, 200);
  t.match(bench.replica.view(bench.nowMs), { chosen: 1, end: 1_000_200 });
});

t.test("entries that wait for a slow disk are bounded", async (t) => {
  const bench = new Bench();
  let bytes = 0;
  for (let at = 10; at < 210; at++)
    bytes += messagesOf(bench.receive(2, accept(at, LARGE)), "accepted").length * LARGE.bytes.length;
  t.equal(bytes, 2 * WINDOW_BYTES);
});

t.test("durable entries above a gap leave memory, and a lost one is damaged rather than empty", async (t) => {
  const disk = new Map<number, LogEntry | "damaged">();
  const log = new Log({ read: (at) => disk.get(at) }, FRESH_LOG);
  const [sound, lost] = [WINDOW_SLOTS + 5, WINDOW_SLOTS + 7];
  log.store(entryOf(sound, LEADER, batch("x")), 1);
  log.store(entryOf(lost, LEADER, batch("y")), 2);
  disk.set(sound, entryOf(sound, LEADER, batch("x"))).set(lost, "damaged");
  log.onDurable(1);
  t.same([log.isInMemory(s(sound)), log.isInMemory(s(lost))], [false, true], "the second is not on disk yet");
  log.onDurable(2);
  t.equal(log.aheadBytes, 0);
  t.same(
    [sound, sound + 1, lost].map((at) => log.read(s(at))),
    [disk.get(sound), undefined, "damaged"],
  );
});

t.test("a promise reports the votes above the gap, also after a restart", async (t) => {
  const accepted = [entryOf(9000, LEADER, batch("kept"))];
  const bench = new Bench({ recovered: { promised: LEADER, acceptedMax: LEADER, end: s(9001), accepted } });
  const effects = bench.receive(3, {
    kind: "prepare",
    ballot: b(2, 3),
    from: s(8990),
    handOver: BALLOT_ZERO,
  });
  t.match(messagesOf(effects, "promise"), [{ next: 9001, reports: [{ slot: 9000, ballot: LEADER }] }]);
});

t.test(
  "after an install the votes above the snapshot are learned from disk, some in each tick",
  async (t) => {
    const bench = new Bench();
    for (let at = 5000; at <= 6000; at++) write(bench, bench.receive(2, accept(at)));
    bench.step({ kind: "state-lost" });
    const snapshot = { watermark: s(5200), digest: 7, membership: membershipOf(3), state: 2 };
    const steps = [bench.step({ kind: "install", ...snapshot }), ...bench.run(50)];
    const learned = steps.map(({ chosen }) => chosen.map(({ value }) => textOf(value)));
    t.same(
      learned.flat(),
      Array.from({ length: 800 }, (_, index) => `v${5200 + index}`),
    );
    t.ok(learned.every(({ length }) => length <= 256));
    t.same(
      steps.flatMap((effects) => messagesOf(effects, "fetch")),
      [],
    );
  },
);

t.test("a candidate recovers many votes one window at a time, and serves only after the last", async (t) => {
  const bench = new Bench({ windowSlots: 2, recovered: { promised: LEADER } });
  const ballot = bench.lead();
  const votes = [1, 2, 3, 4, 5].map(
    (at): SlotReport => ({ kind: "accepted", slot: s(at), ballot: LEADER, value: batch(`v${at}`) }),
  );
  const rounds: string[][] = [];
  for (let from: number | undefined = 1; from !== undefined;) {
    t.notOk(bench.replica.view(bench.nowMs).serving);
    const reports = votes.slice(from - 1, from + 1);
    const page = { from: s(from), next: s(from + reports.length), end: s(6), learned: s(1), firstKept: s(1) };
    const proposed = bench.receive(2, { kind: "promise", ballot, ...page, reports });
    t.same(messagesOf(proposed, "prepare"), [], "no page beyond the window is asked for");
    const accepts = messagesOf(proposed, "accept");
    rounds.push(accepts.map(({ value }) => textOf(value)));
    write(bench, proposed);
    const slots = accepts.map(({ slot }) => slot);
    const chosen = bench.receive(2, { kind: "accepted", ballot, slots, progress: PROGRESS });
    from = messagesOf(chosen, "prepare")[0]?.from;
  }
  t.same(rounds, [
    ["v1", "v2"],
    ["v3", "v4"],
    ["v5", "noop"],
  ]);
  t.ok(bench.replica.view(bench.nowMs).serving);
});
