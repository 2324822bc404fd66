import t from "tap";
import { nodeId, type Slot, slot } from "../../../../src/core/base/ids.ts";
import { FLUSH_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import type { FlushBatch } from "../../../../src/core/kv/memtable/flush-batch.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import type { AppliedState } from "../../../../src/core/kv/state.ts";
import { FRESH_META } from "../../../../src/core/kv/state.ts";
import { Flusher, flushRank } from "../../../../src/node/runtime/state/flusher.ts";

const META = FRESH_META;

function harness() {
  const base: AppliedState = {
    get: () => undefined,
    head: () => undefined,
    range: () => [],
    heads: () => [],
    replaced: () => [],
    tombstone: () => undefined,
    tombstones: () => [],
    eventRows: () => [],
  };
  const overlay = new Overlay(base, slot(1));
  const apply = (at: number): void => overlay.add({ slot: slot(at), rows: [], meta: META });
  const flusher = new Flusher(overlay);
  const flushBatches: FlushBatch[] = [];
  const poll = (nowMs: number, learnedDurable: Slot): void => {
    const flushBatch = flusher.next(nowMs, learnedDurable);
    if (flushBatch !== undefined) flushBatches.push(flushBatch);
  };
  /** The flush that is under way is on disk. */
  const finish = (): void => flusher.flushed((flushBatches.at(-1) as FlushBatch).watermark);
  return { overlay, flushBatches, apply, flusher, poll, finish };
}

t.test("effects wait a while, so that a row overwritten meanwhile is written once", async (t) => {
  const { poll, flushBatches, apply } = harness();
  apply(1);
  poll(0, slot(2));
  poll(4999, slot(2));
  t.equal(flushBatches.length, 0);
  poll(5000, slot(2));
  t.equal(flushBatches.length, 1);
});

t.test("a hurry ends the wait of the present effects, and not of later ones", async (t) => {
  const { poll, flushBatches, apply, flusher, finish } = harness();
  apply(1);
  flusher.hurry();
  poll(0, slot(2));
  finish();
  apply(2);
  poll(1, slot(3));
  t.same(
    flushBatches.map(({ watermark }) => watermark),
    [2],
  );
});

function put(overlay: Overlay, revision: number, valueBytes: number): void {
  const record = {
    value: new Uint8Array(valueBytes),
    createRevision: 1,
    modRevision: revision,
    version: revision,
    leaseId: 0,
  };
  const events = [{ key: Uint8Array.of(1), revision, record, previousRevision: revision - 1 }];
  overlay.add({ slot: slot(revision), rows: [{ table: "events", revision, part: 0, events }], meta: META });
}

t.test("members flush one after the other, and the leader is last", async (t) => {
  const members = [1, 4, 7].map((id) => ({ id: nodeId(id) }));
  t.same(
    members.map(({ id }) => flushRank(members, id, nodeId(4))),
    [0, 1, 0.5],
  );
  t.equal(flushRank(members.slice(0, 1), nodeId(1), nodeId(1)), 0);
});

t.test("a large flush waits by the member's rank, unless newer effects pile up", async (t) => {
  const { flusher, overlay } = harness();
  const next = (nowMs: number) => flusher.next(nowMs, slot(9), 0.5)?.watermark;
  put(overlay, 1, FLUSH_BYTES_MAX);
  t.strictSame([next(0), next(399), next(400)], [undefined, undefined, 2]);
  flusher.flushed(slot(2));
  put(overlay, 2, FLUSH_BYTES_MAX);
  t.equal(next(500), undefined);
  put(overlay, 3, FLUSH_BYTES_MAX / 2);
  t.equal(next(501), 3);
});

t.test("a full batch does not wait", async (t) => {
  const { poll, flushBatches, overlay } = harness();
  put(overlay, 1, FLUSH_BYTES_MAX);
  poll(0, slot(2));
  t.equal(flushBatches[0]?.watermark, 2);
});

t.test("a flush never passes what the log holds as learned on disk", async (t) => {
  const { poll, finish, flushBatches, overlay, apply } = harness();
  for (const at of [1, 2, 3]) apply(at);
  poll(0, slot(1));
  poll(5000, slot(1));
  apply(4);
  poll(5010, slot(3));
  t.equal(flushBatches.length, 0, "slot 3, the last of the flush, is not learned on disk yet");
  poll(5020, slot(4));
  t.equal(flushBatches[0]?.watermark, 4, "what came after its time had come is left to the next");
  finish();
  t.equal(overlay.slots, 1, "slot 4 is left");
});

t.test("one flush is under way at a time", async (t) => {
  const { flusher, poll, finish, flushBatches, apply } = harness();
  apply(1);
  poll(0, slot(2));
  poll(5000, slot(2));
  apply(2);
  poll(10_000, slot(3));
  poll(15_000, slot(3));
  t.equal(flushBatches.length, 1);
  t.equal(flusher.isFlushing, true);
  finish();
  t.equal(flusher.isFlushing, false);
  poll(15_010, slot(3));
  t.equal(flushBatches[1]?.watermark, 3);
});

t.test("effects that come during a slow flush form one batch, whatever their age", async (t) => {
  const { poll, finish, flushBatches, apply, overlay } = harness();
  for (const at of [1, 2, 3, 4]) {
    apply(at);
    poll(at * 10_000 - 5000, slot(9));
    poll(at * 10_000, slot(9));
  }
  t.equal(overlay.isPilingUp, false);
  put(overlay, 5, FLUSH_BYTES_MAX);
  t.equal(overlay.isPilingUp, true);
  finish();
  poll(40_010, slot(9));
  t.same(
    flushBatches.map(({ watermark }) => watermark),
    [2, 6],
  );
});

t.test("after a flush the next effects wait as long again", async (t) => {
  const { poll, finish, flushBatches, apply } = harness();
  apply(1);
  poll(0, slot(9));
  poll(5000, slot(9));
  finish();
  apply(2);
  poll(5010, slot(9));
  poll(9990, slot(9));
  t.equal(flushBatches.length, 1);
  poll(10_010, slot(9));
  t.equal(flushBatches[1]?.watermark, 3);
});

t.test("a trim and a flush wait for each other", async (t) => {
  const { flusher, poll, flushBatches, apply, finish } = harness();
  const trims: (() => void)[] = [];
  const trim = () => flusher.trimWith((done) => trims.push(done) > 0);
  flusher.trimWith(() => false);
  t.equal(flusher.isFlushing, false, "there was nothing to trim");
  apply(1);
  poll(0, slot(2));
  trim();
  trim();
  poll(5000, slot(2));
  t.same([trims.length, flushBatches.length], [1, 0]);
  trims[0]?.();
  poll(5001, slot(2));
  trim();
  t.same([trims.length, flushBatches.length], [1, 1]);
  finish();
  trim();
  t.equal(trims.length, 2);
});
