import { deepStrictEqual } from "node:assert/strict";
import type { Test } from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { BOUNDS, Bound } from "../../../src/core/base/bounds.ts";
import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import { CLUSTER_LATEST, type ClusterVersion } from "../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { EventHistory } from "../../../src/core/kv/history/event-history.ts";
import { PastCount } from "../../../src/core/kv/history/past-count.ts";
import { PastRange } from "../../../src/core/kv/history/past-range.ts";
import { RecentCount } from "../../../src/core/kv/history/recent-count.ts";
import { WorkBudget } from "../../../src/core/kv/history/work-budget.ts";
import type { KeyRecord } from "../../../src/core/kv/key-record.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Overlay } from "../../../src/core/kv/memtable/overlay.ts";
import type { Counted } from "../../../src/core/kv/state.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { ROW_TABLES } from "../../../src/node/storage/format/schema.ts";
import { openChunk, RowJoiner } from "../../../src/node/storage/format/snapshot-chunks.ts";
import type { StateStorage, Storage } from "../../../src/node/storage/storage.ts";
import { batch, command, del, TestState, text } from "../fixtures/test-state.ts";
import { installFrom, learn, snapshotOf } from "./snapshot-contract.ts";
import { crypto, flush, flushOf, pattern } from "./storage-fixture.ts";
import type { MakeStorage } from "./storage-under-test.ts";

const KEYS = 12;
const EVERY_KEY = { start: EMPTY_BYTES, end: undefined };
/** A value in its key's row, one that the row refers to, and one with pages of its own. */
const VALUE_BYTES = [5, 100, 5000];

/** The contract of every storage for reads of the past. */
export function pastContract(t: Test, make: MakeStorage): void {
  t.test("every revision from the compacted one on is intact after any flushes and trims", async (t) => {
    const subject = await make(t);
    const storage = await subject.open();
    await learn(storage, 200);
    const random = new SeededRandom(30);
    const store = new PastStore(storage.state(ROOT_GROUP));
    for (let round = 0; round < 150; round++) {
      for (let left = random.between(1, 3); left > 0; left--) {
        const key = random.below(1 + random.below(KEYS));
        store.plan(random.isLucky(0.25) ? del(`k${key}`) : put(key, random.pick(VALUE_BYTES), round));
      }
      if (random.isLucky(0.3)) store.planCompaction(random.below(8));
      store.apply();
      if (random.isLucky(0.4)) await store.flush();
      if (round > 10) store.check();
    }
    store.planCompaction(0);
    store.apply();
    await store.flush();
    const kept = Array.from({ length: KEYS }, (_, key) => [...store.disk.replaced(text(`k${key}`))]);
    t.same(kept.flat(), [], "no record outlasts the change that replaced it");
    await storage.close();
    await subject.dispose();
  });

  t.test("a trim that lags behind the flushes loses no record", async (t) => {
    const subject = await make(t);
    const storage = await subject.open();
    await learn(storage, 20);
    const store = new PastStore(storage.state(ROOT_GROUP));
    // One flush trims about 4 MiB, so the first rounds take two more flushes to go.
    for (let round = 0; round < 6; round++) {
      store.plan(put(0, 5, round), put(1, 100, round));
      for (const key of round < 4 ? [2, 3, 4] : []) store.plan(put(key, 900_000, round));
      if (round === 4) store.planCompaction(0);
      store.apply();
      if (round === 3) await store.flush();
    }
    for (let round = 0; round < 3; round++) {
      await store.flush();
      store.check();
      store.apply();
    }
    t.ok(
      present(store.firstStoredRevision(), "changes are left") > store.compacted,
      "the trim has caught up",
    );
    await storage.close();
    await subject.dispose();
  });

  t.test("replaced records survive a restart, and reach another member in a snapshot", async (t) => {
    const [source, target] = [await make(t), await make(t)];
    const first = await source.open();
    const store = await withOldKeysChanged(first, true);
    await first.close();
    const [second, copy] = [await source.open(), await target.open()];
    store.restartOn(second.state(ROOT_GROUP));
    t.doesNotThrow(() => store.check());
    await installFrom(second, copy, await snapshotOf(second));
    store.restartOn(copy.state(ROOT_GROUP));
    t.doesNotThrow(() => store.check());
    for (const storage of [second, copy]) await storage.close();
    for (const subject of [source, target]) await subject.dispose();
  });

  t.test("while a member may run 0.2.0, a snapshot lacks them, and its receiver says so", async (t) => {
    const [source, target] = [await make(t), await make(t)];
    const [storage, copy] = [await source.open(), await target.open()];
    const store = await withOldKeysChanged(storage, false);
    const manifest = await snapshotOf(storage);
    const chunk = present(storage.snapshots(ROOT_GROUP).readChunk(0), "it is sound");
    const rows = new RowJoiner().add(present(openChunk(crypto, 0, chunk), "it is sound"));
    t.equal(manifest.chunks, 1);
    t.ok(rows.every(({ table }) => ROW_TABLES.indexOf(table) <= ROW_TABLES.indexOf("tombstones")));
    await installFrom(storage, copy, manifest);
    store.restartOn(copy.state(ROOT_GROUP));
    t.same(store.rangeAt(store.compacted), { kind: "forgotten", since: store.compacted + 1 });
    t.equal(store.countAt(store.compacted), 3, "a count needs no record");
    for (const one of [storage, copy]) await one.close();
    for (const subject of [source, target]) await subject.dispose();
  });
}

function put(key: number, bytes: number, seed: number): Operation {
  return { kind: "put", key: text(`k${key}`), value: pattern(bytes, seed), previous: false };
}

/** Three keys leave the history, and are then overwritten or deleted. */
async function withOldKeysChanged(storage: Storage, isUpgraded: boolean): Promise<PastStore> {
  await learn(storage, 10);
  const store = new PastStore(storage.state(ROOT_GROUP));
  store.plan(...VALUE_BYTES.map((bytes, key) => put(key, bytes, 1)));
  store.planCompaction(0);
  store.apply();
  await store.flush();
  store.plan(put(0, 5, 2), del("k1"), put(2, 5, 2));
  store.apply();
  if (isUpgraded) store.apply({ clusterVersion: CLUSTER_LATEST });
  await store.flush();
  return store;
}

const FEW_SPANS = { ...BOUNDS, growthSpans: new Bound(8) };

/** A machine on a storage, and a twin that forgets nothing. */
export class PastStore {
  disk: StateStorage;
  #overlay: Overlay;
  #machine: Machine;
  #events: EventHistory;
  readonly #model = new TestState();
  readonly #twin = new Machine(this.#model, this.#model.recovered(), crypto);
  #planned: Operation[] = [];
  #next = 1;
  #sequence = 0;

  constructor(disk: StateStorage) {
    this.disk = disk;
    this.#overlay = new Overlay(disk, disk.recovered.watermark);
    this.#machine = new Machine(this.#overlay, disk.recovered, crypto);
    this.#events = new EventHistory(this.#overlay, this.#machine, FEW_SPANS);
  }

  get compacted(): number {
    return this.#machine.compacted;
  }

  restartOn(disk: StateStorage): void {
    this.disk = disk;
    this.#overlay = new Overlay(disk, disk.recovered.watermark);
    this.#machine = new Machine(this.#overlay, disk.recovered, crypto);
    this.#events = new EventHistory(this.#overlay, this.#machine, FEW_SPANS);
  }

  plan(...operations: readonly Operation[]): void {
    this.#planned.push(...operations);
  }

  /** Keeps about this many of the planned and applied changes. */
  planCompaction(kept: number): void {
    this.plan({
      kind: "compact",
      revision: Math.max(0, this.#machine.revision + this.#planned.length - kept),
    });
  }

  /** Applies the planned operations as one slot. */
  apply(flags: { readonly clusterVersion?: ClusterVersion } = {}): void {
    const commands = this.#planned.splice(0).map((one) => command(one, { sequence: ++this.#sequence }));
    const content = { ...batch(0, ...commands), ...flags };
    const { effects } = this.#machine.apply(slot(this.#next), content);
    this.#overlay.add(effects);
    this.#events.onApplied(effects);
    this.#model.add(this.#twin.apply(slot(this.#next++), content).effects);
  }

  async flush(): Promise<void> {
    this.#overlay.seal();
    while (this.#overlay.slots > 0) {
      const flushBatch = present(this.#overlay.nextFlush(slot(this.#next)), "it is sealed");
      await flush(this.disk, { ...flushOf(flushBatch.from, flushBatch.watermark, [], 0), ...flushBatch });
      this.#overlay.flushed(flushBatch.watermark);
    }
  }

  firstStoredRevision(): number | undefined {
    const [first] = this.disk.eventRows(0);
    return first?.revision;
  }

  rangeAt(revision: number) {
    const page = { limit: 10_000, bytesMax: 2 ** 30, keysOnly: false };
    return new PastRange(this.#source(), { ...EVERY_KEY, ...page, revision }).run(
      new WorkBudget(new Bound(2 ** 30)),
    );
  }

  /** Counts in the smallest iterations, and in several requests. */
  countAt(revision: number, Count: typeof PastCount | typeof RecentCount = PastCount, workMax = 5): number {
    let keys = 0;
    for (let start: Uint8Array | undefined = EMPTY_BYTES; start !== undefined;) {
      const count: PastCount | RecentCount = new Count(this.#source(), {
        ...EVERY_KEY,
        start,
        revision,
        workMax: new Bound(workMax),
      });
      let found: Counted | undefined = count.run(new WorkBudget(new Bound(1)));
      while (found === undefined) found = count.run(new WorkBudget(new Bound(1)));
      keys += found.keys;
      start = found.nextKey;
    }
    return keys;
  }

  /** Throws unless each of these revisions shows the keys that the twin had. By default it checks all retained ones. */
  check(last = this.#machine.revision): void {
    for (let revision = this.compacted; revision <= last; revision++) {
      const right = this.#recordsAt(revision);
      const found = this.rangeAt(revision);
      const shown =
        found?.kind === "page" ? found.items.map(({ key, record }) => line(keyText(key), record)) : found;
      const counts = [
        this.countAt(revision),
        this.countAt(revision, RecentCount, revision % 2 === 0 ? 2 : 50),
      ];
      deepStrictEqual(
        { revision, shown, counts },
        { revision, shown: right, counts: counts.map(() => right.length) },
      );
    }
  }

  #source() {
    return { state: this.#overlay, events: this.#events };
  }

  #recordsAt(revision: number): string[] {
    const records = new Map<string, KeyRecord | undefined>();
    for (const { events } of this.#model.events)
      for (const event of events)
        if (event.revision <= revision) records.set(keyText(event.key), event.record);
    return [...records].flatMap(([key, record]) => (record === undefined ? [] : [line(key, record)])).sort();
  }
}

function line(key: string, { value, createRevision, modRevision, version }: KeyRecord): string {
  return `${key} ${createRevision} ${modRevision} ${version} ${crypto.crc32(value)}`;
}
