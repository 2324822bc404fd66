import t from "tap";
import { ballot, NOBODY, type NodeId } from "../../../../src/core/base/ids.ts";
import type { Effects } from "../../../../src/core/paxos/effects.ts";
import { RemoteRead } from "../../../../src/core/paxos/leader/remote-read.ts";
import { Outbox } from "../../../../src/core/paxos/outbox.ts";
import { messagesOf, n, s } from "../../../framework/fixtures/paxos.ts";

function idOf(effects: Effects): number {
  return messagesOf(effects, "read-index")[0]?.id ?? -1;
}

const BALLOT = ballot(1, n(1));
const asking = (leader: NodeId, nowMs: number) => ({ leader, ballot: BALLOT, nowMs });

t.test("one read index request serves all waiting reads, and later reads share the next", async (t) => {
  const outbox = new Outbox();
  const reads = new RemoteRead(outbox, 100, 900);
  reads.ask(1, asking(n(2), 0));
  t.equal(idOf(outbox.take()), 100);
  reads.ask(2, asking(n(2), 1));
  reads.ask(3, asking(n(2), 1));
  t.equal(outbox.take().messages.length, 0);
  reads.onReply({ id: 100, index: s(7) }, asking(n(2), 2));
  const effects = outbox.take();
  t.same(effects.reads, [{ id: 1, index: 7 }]);
  t.equal(idOf(effects), 101);
  reads.onReply({ id: 101, index: s(8) }, asking(n(2), 3));
  t.same(outbox.take().reads, [
    { id: 2, index: 8 },
    { id: 3, index: 8 },
  ]);
});

t.test("a missing leader or a refusal gives an answer without an index", async (t) => {
  const outbox = new Outbox();
  const reads = new RemoteRead(outbox, 0, 900);
  reads.ask(1, asking(NOBODY, 0));
  t.same(outbox.take().reads, [{ id: 1, index: undefined }]);
  reads.ask(2, asking(n(3), 0));
  outbox.take();
  reads.onReply({ id: 0, index: undefined }, asking(n(3), 1));
  t.same(outbox.take().reads, [{ id: 2, index: undefined }]);
});

t.test("a new leader is asked again, and the former one's refusal is ignored", async (t) => {
  const outbox = new Outbox();
  const reads = new RemoteRead(outbox, 0, 900);
  reads.ask(1, asking(n(2), 0));
  outbox.take();
  reads.onTick(asking(n(3), 300));
  const retry = outbox.take();
  t.match(retry.messages, [{ to: [3], message: { kind: "read-index", id: 1, ballot: BALLOT } }]);
  reads.onReply({ id: 0, index: undefined }, asking(n(2), 301));
  t.same(outbox.take().reads, []);
  reads.onTick(asking(n(3), 600));
  reads.onTick(asking(n(3), 900));
  t.same(outbox.take().reads, [{ id: 1, index: undefined }]);
});

t.test("a late answer serves the reads from before its request, and no later one", async (t) => {
  const outbox = new Outbox();
  const reads = new RemoteRead(outbox, 0, 900);
  reads.ask(1, asking(n(2), 0));
  reads.onTick(asking(n(2), 300));
  reads.ask(2, asking(n(2), 340));
  reads.onReply({ id: 0, index: s(5) }, asking(n(2), 360));
  t.same(outbox.take().reads, [{ id: 1, index: 5 }]);
  reads.onTick(asking(n(2), 640));
  reads.onReply({ id: 1, index: s(5) }, asking(n(2), 660));
  t.same(outbox.take().reads, [], "the first retry left before read 2 arrived");
  reads.onReply({ id: 3, index: s(6) }, asking(n(2), 1000));
  t.same(outbox.take().reads, [{ id: 2, index: 6 }], "a retry makes up for a lost request");
  t.equal(reads.dueMs(n(2)), Number.POSITIVE_INFINITY);
});

t.test("reads wait beyond the election timeout only while the leader is known to be that slow", async (t) => {
  const outbox = new Outbox();
  const reads = new RemoteRead(outbox, 0, 900);
  let nowMs = 0;
  const isServedAfter = (delayMs: number): boolean => {
    reads.ask(1, asking(n(2), nowMs));
    const id = idOf(outbox.take());
    for (const endMs = nowMs + delayMs; nowMs < endMs; nowMs += 10) reads.onTick(asking(n(2), nowMs));
    reads.onReply({ id, index: s(5) }, asking(n(2), nowMs));
    return outbox.take().reads[0]?.index === 5;
  };
  t.same([1500, 1500, 4000, 7000, 10, 1500].map(isServedAfter), [false, true, true, false, true, false]);
});
