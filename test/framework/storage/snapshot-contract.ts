import type { Test } from "tap";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import { CLUSTER_0_5, CLUSTER_0_6 } from "../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../src/core/kv/history/change-record.ts";
import type { Row } from "../../../src/core/kv/slot-effects.ts";
import type { MachineMeta } from "../../../src/core/kv/state.ts";
import { FRESH_META } from "../../../src/core/kv/state.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { BuiltState, SnapshotManifest, SnapshotReceiver } from "../../../src/node/storage/snapshot.ts";
import { AbsentState } from "../../../src/node/storage/state/absent-state.ts";
import type {
  DefragmentOutcome,
  MarkedBatch,
  StateStorage,
  Storage,
} from "../../../src/node/storage/storage.ts";
import { until } from "../until.ts";
import {
  acceptedOf,
  bal,
  bytesOf,
  comparable,
  entryWrite,
  flush,
  flushOf,
  IDENTITY,
  keyRow,
  learned,
  pattern,
  promise,
  receiveWhole,
  record,
  slotsOf,
  truncate,
  write,
} from "./storage-fixture.ts";
import type { MakeStorage } from "./storage-under-test.ts";

/** The contract of every storage for snapshots. */
export function snapshotContract(t: Test, make: MakeStorage): void {
  t.test("a snapshot taken while the state changes is the state at its watermark", async (t) => {
    const source = await make(t);
    const storage = await source.open();
    await learn(storage, 200);
    const changes = new Changes(storage.state(ROOT_GROUP), 1);
    for (let round = 1; round <= 3; round++) {
      for (let count = 0; count < 20; count++) await changes.flushOne();
      let manifest: SnapshotManifest | undefined;
      storage.snapshots(ROOT_GROUP).write((made) => {
        manifest = made;
      });
      t.equal(storage.snapshots(ROOT_GROUP).isWriting, true);
      // The snapshot may end at any of these watermarks.
      const contents = new Map([[changes.watermark, contentOf(storage.state(ROOT_GROUP))]]);
      while (manifest === undefined) {
        await changes.flushOne();
        contents.set(changes.watermark, contentOf(storage.state(ROOT_GROUP)));
      }
      t.equal(storage.snapshots(ROOT_GROUP).isWriting, false);
      t.same(comparable(storage.snapshots(ROOT_GROUP).latest), comparable(manifest));
      t.equal(manifest.digest, manifest.watermark * 31);

      const target = await make(t);
      const copy = await target.open();
      await installFrom(storage, copy, manifest);
      const isSame = contentOf(copy.state(ROOT_GROUP)) === contents.get(manifest.watermark);
      t.ok(isSame, `round ${round}: ${contents.size} flushes, ${manifest.chunks} chunks`);
      await copy.close();
      await target.dispose();
    }
    await storage.close();
    await source.dispose();
  });

  t.test("a state is built from a draft while it is written, and while changes come and go", async (t) => {
    const source = await make(t);
    const storage = await source.open();
    await learn(storage, 400);
    const changes = new Changes(storage.state(ROOT_GROUP), 2);
    for (let count = 0; count < 40; count++) await changes.flushOne();
    const target = await make(t);
    const snapshots = storage.snapshots(ROOT_GROUP);
    const outline = {
      name: new Uint8Array(32).fill(7),
      watermarkMin: slot(changes.watermark),
      clusterVersion: 0,
    } as const;
    let copy = await target.open();
    let receiver = copy.snapshots(ROOT_GROUP).receive(outline);
    const contents = new Map([[changes.watermark, contentOf(storage.state(ROOT_GROUP))]]);
    const writing = snapshotOf(storage);
    let promised = 0;
    for (let { draft } = snapshots; draft !== undefined; { draft } = snapshots) {
      promised = draft.watermarkMin;
      for (let index = receiver.nextMissing(0); index < draft.chunks; index++)
        t.ok(receiver.add(index, draft.readChunk(index) ?? new Uint8Array(0), () => undefined));
      await changes.flushOne();
      contents.set(changes.watermark, contentOf(storage.state(ROOT_GROUP)));
    }
    t.ok(receiver.nextMissing(0) > 0, "chunks came before the manifest");
    const manifest = await writing;
    t.ok(manifest.watermark >= promised);
    await copy.close();
    copy = await target.open();
    receiver = copy.snapshots(ROOT_GROUP).receive(outline);
    t.ok(receiver.nextMissing(0) > 0, "what was built survives a restart");
    const building = new Promise<BuiltState>((resolve) => receiver.build(resolve));
    receiver.describe(manifest);
    await addAll(storage, receiver);
    await install(copy, manifest, await building);
    t.ok(contentOf(copy.state(ROOT_GROUP)) === contents.get(manifest.watermark));
    await copy.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("an install puts the state in place and leaves the promise and what lies above", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50);
    const target = await make(t);
    const copy = await target.open();
    await write(copy, promise(7), entryWrite(2, pattern(9, 2)), entryWrite(49, pattern(9, 3)));
    await write(copy, entryWrite(50, pattern(9, 4)), entryWrite(60, pattern(3000, 5), { round: 6 }));
    await installFrom(storage, copy, manifest);
    const { recovered } = copy.state(ROOT_GROUP);
    t.equal(recovered.watermark, 50);
    t.equal(recovered.digest, 50 * 31);
    t.same(comparable(recovered.membership), comparable(IDENTITY.genesis));
    t.equal(copy.logReader(ROOT_GROUP).read(slot(49)), undefined);
    t.type(copy.logReader(ROOT_GROUP).read(slot(60)), "object");
    await write(copy, entryWrite(51, pattern(10, 6), { round: 7 }), learned(51));
    await flush(copy.state(ROOT_GROUP), flushOf(50, 51, [], 20));
    await copy.close();
    const again = await target.open();
    const log = again.recoverLog(ROOT_GROUP);
    t.match(log, {
      promised: bal(7),
      firstKept: 50,
      learned: 51,
      digest: 51 * 31,
      end: 61,
      damaged: { length: 0 },
    });
    t.same(slotsOf(acceptedOf(again)), [51, 60]);
    t.equal(again.state(ROOT_GROUP).recovered.watermark, 51);
    t.equal(again.snapshots(ROOT_GROUP).latest, undefined, "the chunks were never stored");
    await again.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("a directory keeps the format of 0.5.0 until it gets a state with later rules", async (t) => {
    const source = await make(t);
    const storage = await source.open();
    await learn(storage, 100);
    t.ok(storage.raiseFormat({ clusterVersion: CLUSTER_0_5 }));
    t.equal(storage.format, 21);
    const flushed = flushOf(1, 50, [], 0);
    const meta = { ...flushed.meta, clusterVersion: CLUSTER_0_6 } as const;
    t.notOk(storage.raiseFormat(meta), "the state has to wait for the format");
    await until("the format is on disk", async () => storage.raiseFormat(meta));
    await flush(storage.state(ROOT_GROUP), { ...flushed, meta });
    const target = await make(t);
    const copy = await target.open();
    await installFrom(storage, copy, await snapshotOf(storage));
    t.equal(copy.format, 22, "an install raises it too");
    for (const one of [storage, copy]) await one.close();
    for (const directory of [source, target]) {
      const again = await directory.open();
      t.equal(again.format, 22, "and a start keeps it");
      await again.close();
      await directory.dispose();
    }
  });

  t.test("the chunks before a gap survive a restart, and only a named state is installed", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50, 3000);
    t.ok(manifest.chunks > 3);
    const target = await make(t);
    const first = await target.open();
    const snapshots = first.snapshots(ROOT_GROUP);
    const parsed = snapshots.manifestOf(manifest.encoded);
    t.same(comparable(parsed), comparable(manifest));
    const receiver = receiveWhole(snapshots, manifest);
    await add(storage, receiver, 0);
    t.ok(
      receiver.add(2, storage.snapshots(ROOT_GROUP).readChunk(2) ?? new Uint8Array(0), () => t.fail("done")),
    );
    t.equal(receiver.nextMissing(0), 1);
    t.equal(receiver.nextMissing(2), 3);
    await first.close();

    const second = await target.open();
    const { receiving } = second.snapshots(ROOT_GROUP);
    if (receiving === undefined) throw new Error("nothing is being received");
    t.same(comparable(receiving.manifest), comparable(manifest));
    t.same([receiving.nextMissing(0), receiving.nextMissing(2)], [1, 2]);
    t.equal(receiveWhole(second.snapshots(ROOT_GROUP), manifest), receiving, "the same one goes on");
    await addAll(storage, receiving);
    const built = await new Promise((resolve) => receiving.build(resolve));
    t.match(built, { kind: "built" });
    await second.close();

    const third = await target.open();
    t.equal(third.state(ROOT_GROUP).recovered.watermark, 1, "nothing was installed");
    await installFrom(storage, third, manifest);
    t.equal(third.state(ROOT_GROUP).recovered.watermark, 50);
    t.equal(third.snapshots(ROOT_GROUP).receiving, undefined);
    await third.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("a wrong chunk is refused, and another manifest restarts the transfer", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50, 3000);
    const target = await make(t);
    const copy = await target.open();
    const snapshots = copy.snapshots(ROOT_GROUP);
    const receiver = receiveWhole(snapshots, manifest);
    const chunk = storage.snapshots(ROOT_GROUP).readChunk(0) ?? new Uint8Array(0);
    const never = (): void => {
      t.fail("done");
    };
    t.equal(receiver.add(1, chunk, never), false, "under another number");
    t.equal(receiver.add(0, chunk.subarray(1), never), false, "cut");
    t.equal(receiver.add(0, chunk.with(100, (chunk[100] ?? 0) ^ 1), never), false, "a flipped bit");
    t.equal(receiver.add(manifest.chunks, chunk, never), false, "beyond the last");
    await add(storage, receiver, 0);
    t.equal(receiver.add(0, chunk, never), false, "again");
    t.equal(snapshots.manifestOf(new Uint8Array(7)), undefined);
    t.equal(snapshots.manifestOf(manifest.encoded.with(7, 1)), undefined, "of another cluster");
    await flush(storage.state(ROOT_GROUP), flushOf(50, 51, [keyRow(bytesOf("k"), undefined)], 3000));
    const next = await snapshotOf(storage);
    const other = receiveWhole(snapshots, next);
    t.equal(other.nextMissing(0), 0);
    await addAll(storage, other);
    await copy.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("a snapshot with chunks of another is not built", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50, 3000);
    const target = await make(t);
    const copy = await target.open();
    const receiver = receiveWhole(copy.snapshots(ROOT_GROUP), manifest);
    const { chunks } = manifest;
    const rest = Array.from({ length: chunks }, (_, index) => storage.snapshots(ROOT_GROUP).readChunk(index));
    // Only the hash shows that the value differs.
    const rows = [keyRow(keyAt(0), record(pattern(300, 77)))];
    await flush(storage.state(ROOT_GROUP), flushOf(50, 51, rows, 3000));
    await snapshotOf(storage);
    await add(storage, receiver, 0);
    for (let index = 1; index < chunks; index++)
      t.ok(receiver.add(index, rest[index] ?? new Uint8Array(0), () => undefined));
    t.same(await new Promise((resolve) => receiver.build(resolve)), { kind: "damaged" });
    t.equal(copy.snapshots(ROOT_GROUP).receiving, undefined, "all of it is dropped");
    await copy.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("a snapshot without chunks is installed, and survives a restart", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 5, 0);
    const target = await make(t);
    const copy = await target.open();
    t.equal(manifest.chunks, 0);
    await installFrom(storage, copy, manifest);
    await copy.close();
    const again = await target.open();
    t.equal(contentOf(again.state(ROOT_GROUP)), contentOf(storage.state(ROOT_GROUP)));
    t.equal(again.recoverLog(ROOT_GROUP).firstKept, 5);
    await again.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("an install never lowers what is learned, only the log begins later", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50);
    const target = await make(t);
    const copy = await target.open();
    await learn(copy, 70);
    const receiver = receiveWhole(copy.snapshots(ROOT_GROUP), manifest);
    await addAll(storage, receiver);
    const built = await new Promise<BuiltState>((resolve) => receiver.build(resolve));
    if (built.kind !== "built") throw new Error("it was not built");
    const { watermark, digest } = manifest;
    await write(copy, { kind: "install", watermark, digest, state: built.state });
    t.equal(contentOf(copy.state(ROOT_GROUP)), contentOf(storage.state(ROOT_GROUP)));
    await copy.close();
    const again = await target.open();
    const { firstKept, learned: learnedNow, damaged } = again.recoverLog(ROOT_GROUP);
    t.same([firstKept, learnedNow, damaged], [watermark, 70, []]);
    await again.close();
    await target.dispose();
    await storage.close();
    await source.dispose();
  });

  t.test("a damaged state is made again of the snapshot and the log above it", async (t) => {
    const { source, storage } = await snapshotAt(t, make, 50);
    await flush(
      storage.state(ROOT_GROUP),
      flushOf(50, 60, [keyRow(bytesOf("later"), record(pattern(5)))], 21),
    );
    await write(storage, truncate(50));
    await storage.close();
    const second = await source.open();
    await source.damageKey(ROOT_GROUP, bytesOf("later"));
    t.throws(() => second.state(ROOT_GROUP).get(bytesOf("later")), /a record failed verification/);
    await second.close();
    const third = await source.open();
    const state = third.state(ROOT_GROUP);
    t.equal(state.recovered.watermark, 50);
    t.equal([...state.range(new Uint8Array(0), undefined)].length, 20);
    await flush(state, flushOf(50, 55, [], 20));
    await third.close();
    await source.dispose();
  });

  t.test(
    "a state that nothing here makes again stays lost until one from elsewhere takes its place",
    async (t) => {
      const { source, storage, manifest } = await snapshotAt(t, make, 60);
      const target = await make(t);
      const copy = await target.open();
      await learn(copy, 70);
      await flush(copy.state(ROOT_GROUP), flushOf(1, 55, [keyRow(keyAt(3), record(pattern(9)))], 1));
      await write(copy, truncate(50), promise(4));
      await copy.close();
      const second = await target.open();
      await target.damageKey(ROOT_GROUP, keyAt(3));
      t.equal(second.state(ROOT_GROUP).isLost, false, "nobody has noticed");
      t.throws(() => second.state(ROOT_GROUP).get(keyAt(3)), /a record failed verification/);
      await second.close();
      for (const time of ["once", "again"]) {
        const third = await target.open();
        const state = third.state(ROOT_GROUP);
        t.equal(state.isLost, true, time);
        t.equal(state.recovered.watermark, 1);
        t.equal(contentOf(state), contentOf(new AbsentState(IDENTITY.genesis)));
        t.throws(() => state.flush(flushOf(1, 2, [], 0), () => undefined), /I18/);
        t.match(
          third.recoverLog(ROOT_GROUP),
          { promised: bal(4), firstKept: 50, learned: 70 },
          "all of the log",
        );
        await third.close();
      }
      const last = await target.open();
      await installFrom(storage, last, manifest);
      const installed = last.state(ROOT_GROUP);
      t.equal(installed.isLost, false);
      t.equal(contentOf(installed), contentOf(storage.state(ROOT_GROUP)));
      await flush(installed, flushOf(60, 65, [], 20));
      await last.close();
      const after = await target.open();
      t.equal(after.state(ROOT_GROUP).recovered.watermark, 65);
      t.match(after.recoverLog(ROOT_GROUP), {
        promised: bal(4),
        firstKept: 60,
        learned: 70,
        damaged: { length: 0 },
      });
      await after.close();
      await target.dispose();
      await storage.close();
      await source.dispose();
    },
  );

  t.test("a state that is defragmented under flushes stays equal to one that is not", async (t) => {
    const [source, other] = [await make(t), await make(t)];
    const [storage, twin] = [await source.open(), await other.open()];
    for (const one of [storage, twin]) await learn(one, 1000);
    const state = storage.state(ROOT_GROUP);
    const [changes, twinChanges] = [new Changes(state, 3), new Changes(twin.state(ROOT_GROUP), 3)];
    for (const [fits, expected] of [
      [true, "defragmented"],
      [false, "no-space"],
      [true, "defragmented"],
    ] as const) {
      for (let count = 0; count < 10; count++) await changes.flushOne();
      const defragment = defragmenting(fits);
      storage.defragmentState(ROOT_GROUP, defragment);
      while (defragment.outcomes.length === 0 && changes.watermark < 900) await changes.flushOne();
      t.equal(await defragment.ended, expected);
      while (twinChanges.watermark < changes.watermark) await twinChanges.flushOne();
      t.ok(contentOf(state) === contentOf(twin.state(ROOT_GROUP)));
    }
    await storage.close();
    const again = await source.open();
    t.equal(again.state(ROOT_GROUP).recovered.watermark, changes.watermark);
    t.ok(contentOf(again.state(ROOT_GROUP)) === contentOf(twin.state(ROOT_GROUP)));
    for (const one of [again, twin]) await one.close();
    for (const one of [source, other]) await one.dispose();
  });

  t.test("a log that is defragmented under commits loses its free pages, and no entry", async (t) => {
    const source = await make(t);
    const storage = await source.open();
    const valueAt = (at: number): Uint8Array => pattern(at % 2 === 0 ? 200_000 : 50, at);
    let end = 1;
    const append = (): Promise<void> =>
      write(storage, promise(1), entryWrite(end, valueAt(end)), learned(++end));
    while (end < 100) await append();
    await flush(storage.state(ROOT_GROUP), flushOf(1, 90, [], 0));
    await write(storage, truncate(90));
    while (!storage.sweepLog(ROOT_GROUP, slot(90))) await append();
    t.ok(storage.logSpareBytes() > 5_000_000);
    for (const [fits, expected] of [
      [false, "no-space"],
      [true, "defragmented"],
    ] as const) {
      const defragment = defragmenting(fits);
      storage.defragmentLog(defragment);
      while (defragment.outcomes.length === 0) await append();
      t.same(defragment.outcomes, [expected]);
    }
    t.ok(storage.logSpareBytes() < 1_000_000);
    await append();
    await storage.close();
    const again = await source.open();
    t.match(again.recoverLog(ROOT_GROUP), { firstKept: 90, learned: end });
    const isKept = (at: number): boolean => {
      const entry = again.logReader(ROOT_GROUP).read(slot(at));
      return typeof entry === "object" && equalBytes(entry.value.bytes, valueAt(at));
    };
    t.ok(Array.from({ length: end - 90 }, (_, index) => 90 + index).every(isKept));
    await again.close();
    await source.dispose();
  });

  t.test("a storage is closed while its files are defragmented", async (t) => {
    const { source, storage } = await snapshotAt(t, make, 50, 3000);
    const [content, defragment] = [contentOf(storage.state(ROOT_GROUP)), defragmenting(true)];
    storage.defragmentState(ROOT_GROUP, defragment);
    storage.defragmentLog(defragment);
    await storage.close();
    const again = await source.open();
    t.same(defragment.outcomes, []);
    t.ok(contentOf(again.state(ROOT_GROUP)) === content);
    await again.close();
    await source.dispose();
  });

  t.test("a storage is closed while a snapshot is being written", async (t) => {
    const { source, storage } = await snapshotAt(t, make, 50, 3000);
    const before = storage.snapshots(ROOT_GROUP).latest?.watermark;
    storage.snapshots(ROOT_GROUP).write(() => t.fail("it is given up"));
    await storage.close();
    const again = await source.open();
    t.equal(again.snapshots(ROOT_GROUP).latest?.watermark, before, "the one before is still there");
    t.equal((await snapshotOf(again)).watermark, 50, "and another can be made");
    await again.close();
    await source.dispose();
  });

  t.test("a damaged chunk is not served, and its snapshot is dropped", async (t) => {
    const { source, storage, manifest } = await snapshotAt(t, make, 50, 3000);
    await storage.close();
    await source.damageChunk(ROOT_GROUP, 1);
    const again = await source.open();
    const snapshots = again.snapshots(ROOT_GROUP);
    t.same(comparable(snapshots.latest?.hash), comparable(manifest.hash), "it is found only when it is read");
    t.type(snapshots.readChunk(0), "object");
    t.equal(snapshots.readChunk(1), undefined);
    t.equal(snapshots.latest, undefined);
    t.equal((await snapshotOf(again)).watermark, 50, "another is made");
    await again.close();
    await source.dispose();
  });
}

const KEYS = 1500;

function defragmenting(fits: boolean) {
  const outcomes: DefragmentOutcome[] = [];
  let done = (_outcome: DefragmentOutcome): void => undefined;
  const ended = new Promise<DefragmentOutcome>((resolve) => {
    done = (outcome) => {
      outcomes.push(outcome);
      resolve(outcome);
    };
  });
  return { outcomes, ended, done, fits: () => fits, onCopied: () => undefined };
}

/** Random changes of all tables, flush by flush. */
class Changes {
  readonly #state: StateStorage;
  readonly #random: SeededRandom;
  readonly #keys = new Map<number, number>();
  readonly #deleted = new Set<number>();
  readonly #leases = new Set<number>();
  readonly #expiries = new Set<number>();
  readonly #principals = new Set<number>();
  #compacted = 0;
  watermark = 1;

  constructor(state: StateStorage, seed: number) {
    this.#state = state;
    this.#random = new SeededRandom(seed);
  }

  async flushOne(): Promise<void> {
    const flushBatch = this.#flushBatch();
    await flush(this.#state, flushBatch);
    this.watermark = flushBatch.watermark;
  }

  #flushBatch(): MarkedBatch {
    const random = this.#random;
    const revision = this.watermark * 10;
    const rows: Row[] = [];
    const events: ChangeRecord[] = [];
    for (const index of this.#indexes(120)) this.#change(index, revision, rows, events);
    for (const index of this.#indexes(10)) this.#changeEnds(index, rows);
    rows.push({ table: "executed", slot: slot(this.watermark), records: [] });
    if (random.below(2) === 0) {
      rows.push({ table: "executed", slot: slot(1 + random.below(this.watermark)), records: undefined });
    }
    rows.push({ table: "events", revision, part: 0, events });
    if (random.below(3) === 0) this.#compacted = Math.max(this.#compacted, revision - 10 * random.below(30));
    const meta: MachineMeta = {
      ...FRESH_META,
      revision,
      keyCount: this.#keys.size,
      leaseCount: this.#leases.size,
      expiryCount: this.#expiries.size,
      principalCount: this.#principals.size,
      compacted: this.#compacted,
    };
    return { ...flushOf(this.watermark, this.watermark + 1, rows, 0), meta };
  }

  #change(index: number, revision: number, rows: Row[], events: ChangeRecord[]): void {
    const key = keyAt(index);
    const previousRevision = this.#keys.get(index) ?? 0;
    if (previousRevision > 0 && this.#random.below(3) === 0) {
      this.#keys.delete(index);
      this.#deleted.add(index);
      rows.push(keyRow(key, undefined), { table: "tombstones", key, revision });
      events.push({ key, revision, previousRevision, record: undefined });
      return;
    }
    const made = { ...record(pattern(this.#random.below(400), revision + index)), modRevision: revision };
    this.#keys.set(index, revision);
    rows.push(keyRow(key, made));
    if (this.#deleted.delete(index)) rows.push({ table: "tombstones", key, revision: undefined });
    events.push({ key, revision, previousRevision, record: made });
  }

  #changeEnds(index: number, rows: Row[]): void {
    const isGone = this.#random.below(2) === 0;
    const set = (known: Set<number>): boolean => {
      if (isGone) known.delete(index);
      else known.add(index);
      return isGone;
    };
    const lease = set(this.#leases) ? undefined : { ttlMs: index, expiresMs: this.watermark };
    rows.push({ table: "leases", id: index + 1, lease });
    const expiry = set(this.#expiries) ? undefined : { kind: "ttl" as const, expiresMs: this.watermark };
    rows.push({ table: "expiries", key: keyAt(index), expiry });
    if (index % 50 > 0) return;
    const former = undefined;
    const made = { role: "admin" as const, prefix: keyAt(index), verifier: pattern(32), former };
    rows.push({ table: "principals", id: `p${index}`, principal: set(this.#principals) ? undefined : made });
  }

  #indexes(count: number): ReadonlySet<number> {
    return new Set(Array.from({ length: count }, () => this.#random.below(KEYS)));
  }
}

const keyAt = (index: number): Uint8Array => bytesOf(`key-${String(index).padStart(5, "0")}`);

/** All that the state holds, as lines of text. */
function contentOf(state: StateStorage): string {
  const { recovered } = state;
  const lines: unknown[][] = [];
  for (const [key, { value, modRevision }] of state.range(new Uint8Array(0), undefined))
    lines.push(["key", textOf(key), modRevision, textOf(value)]);
  for (const { revision, part, events } of state.eventRows(0))
    lines.push([
      "events",
      revision,
      part,
      ...events.map(({ key, record: made }) => [textOf(key), made?.version]),
    ]);
  for (let index = 0; index < KEYS; index++) lines.push(["tombstone", index, state.tombstone(keyAt(index))]);
  for (const row of recovered.executed()) lines.push(["executed", row.slot]);
  for (const { id, lease } of recovered.leases()) lines.push(["lease", id, lease.ttlMs, lease.expiresMs]);
  for (const { key, expiry } of recovered.expiries())
    lines.push(["expiry", textOf(key), JSON.stringify(expiry)]);
  for (const { id, principal } of recovered.principals())
    lines.push(["principal", id, textOf(principal.prefix)]);
  return lines.map((line) => line.join(" ")).join("\n");
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

/** Marks every slot below `end` as chosen in the log. A state may hold only such slots. */
export async function learn(storage: Storage, end: number): Promise<void> {
  const writes = Array.from({ length: end - 1 }, (_, index) => entryWrite(index + 1, pattern(10, index)));
  await write(storage, promise(1), ...writes, learned(end));
}

export function snapshotOf(storage: Storage): Promise<SnapshotManifest> {
  return new Promise((resolve) => storage.snapshots(ROOT_GROUP).write(resolve));
}

/** A storage with a snapshot at the watermark, of `count` keys. */
async function snapshotAt(t: Test, make: MakeStorage, watermark: number, count = 20) {
  const source = await make(t);
  const storage = await source.open();
  await learn(storage, 100);
  const rows = Array.from({ length: count }, (_, index) => keyRow(keyAt(index), record(pattern(300, index))));
  await flush(storage.state(ROOT_GROUP), flushOf(1, watermark, rows, count));
  return { source, storage, manifest: await snapshotOf(storage) };
}

function add(from: Storage, receiver: SnapshotReceiver, index: number): Promise<void> {
  const chunk = from.snapshots(ROOT_GROUP).readChunk(index);
  return new Promise((resolve, reject) => {
    if (chunk === undefined) reject(new Error(`no chunk ${index}`));
    else if (!receiver.add(index, chunk, resolve)) reject(new Error(`chunk ${index} is not taken`));
  });
}

async function addAll(from: Storage, receiver: SnapshotReceiver): Promise<void> {
  const added: Promise<void>[] = [];
  for (let index = receiver.nextMissing(0); index < (receiver.manifest?.chunks ?? 0);) {
    added.push(add(from, receiver, index));
    index = receiver.nextMissing(index);
  }
  await Promise.all(added);
}

/** Receives, builds and installs the snapshot, which replaces the state of `to`. */
export async function installFrom(from: Storage, to: Storage, manifest: SnapshotManifest): Promise<void> {
  const receiver = receiveWhole(to.snapshots(ROOT_GROUP), manifest);
  await addAll(from, receiver);
  await install(to, manifest, await new Promise<BuiltState>((resolve) => receiver.build(resolve)));
}

async function install(
  to: Storage,
  { watermark, digest }: SnapshotManifest,
  built: BuiltState,
): Promise<void> {
  if (built.kind !== "built") throw new Error("it was not built");
  await write(to, { kind: "install", watermark, digest, state: built.state });
}
