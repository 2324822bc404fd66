import t from "tap";
import type { Slot } from "../../../../../src/core/base/ids.ts";
import type { SnapshotPeriod } from "../../../../../src/node/runtime/node-deps.ts";
import { SnapshotMaker } from "../../../../../src/node/runtime/state/snapshots/snapshot-maker.ts";
import { fakeContext } from "../../fake-context.ts";
import { FakeSnapshots, manifestAt } from "./fake-snapshots.ts";

const at = (value: number): Slot => value as Slot;

/** `tick` runs the maker while every slot below a watermark is in the state on disk. */
function setUp(snapshots: FakeSnapshots, period: SnapshotPeriod, disk = { hasSpace: true }) {
  const state = { durable: at(1), snapshotBytesMax: 1, snapshotGrowthBytes: 0 };
  const maker = new SnapshotMaker(
    fakeContext({ state, space: { hasSpaceFor: () => disk.hasSpace }, snapshotStorage: snapshots }),
    period,
  );
  const tick = (durable: Slot, nowMs = 0, firstKept = at(1)): void => {
    state.durable = durable;
    maker.tick(nowMs, firstKept);
  };
  return { maker, state, tick };
}

t.test("a snapshot is made after the configured number of slots or bytes", async (t) => {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 100, bytes: 5000 });
  tick(at(100));
  t.equal(snapshots.writes, 0);
  tick(at(101));
  t.equal(snapshots.writes, 1);
  tick(at(300));
  t.equal(snapshots.writes, 1, "one at a time");
  snapshots.written(manifestAt(250));
  maker.note(4999);
  tick(at(300));
  t.equal(snapshots.writes, 1);
  maker.note(1);
  tick(at(300));
  t.equal(snapshots.writes, 2);
});

t.test("a large state is not rewritten for a few small values", async (t) => {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 100, bytes: 5000 });
  snapshots.latest = manifestAt(1, 1000);
  maker.note(499_999);
  tick(at(100_000));
  t.equal(snapshots.writes, 0);
  maker.note(1);
  tick(at(100_000));
  t.equal(snapshots.writes, 1);
});

const MIB = 1024 * 1024;

/** A member has started at second 1, and its state of 100 MiB has been due for a snapshot since second 3. */
function withLargeState() {
  const snapshots = new FakeSnapshots();
  const { maker, state, tick } = setUp(snapshots, { slots: 100, bytes: 5000 });
  tick(at(1), 1000);
  state.snapshotBytesMax = 100 * MIB;
  tick(at(200), 3000, at(150));
  return { snapshots, maker, state, tick };
}

t.test("periodic snapshots that the log does not continue take a second for each MiB", async (t) => {
  const { snapshots, maker, state, tick } = withLargeState();
  state.snapshotBytesMax = 300 * MIB;
  tick(at(900), 100_999, at(800));
  t.equal(snapshots.writes, 0);
  t.ok(maker.isPaused);
  tick(at(900), 101_000, at(800));
  t.notOk(maker.isPaused);
  t.equal(snapshots.writes, 1, "the growth of the state has not prolonged the pause");
  snapshots.written(manifestAt(900));
  maker.note(1e9);
  tick(at(2000), 400_999, at(1900));
  t.equal(snapshots.writes, 1);
  tick(at(2000), 401_000, at(1900));
  t.equal(snapshots.writes, 2);
});

t.test("no pause delays a snapshot that a member needs, or one that the log continues", async (t) => {
  const needed = withLargeState();
  needed.maker.want(at(200));
  needed.tick(at(200), 3001, at(150));
  t.equal(needed.snapshots.writes, 1);
  const continued = withLargeState();
  continued.snapshots.latest = manifestAt(150);
  continued.maker.note(1e9);
  continued.tick(at(900), 3001, at(150));
  t.equal(continued.snapshots.writes, 1);
});

t.test("one that a member needs is made as soon as the state on disk reaches so far, once", async (t) => {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 1e9, bytes: 1e9 });
  maker.want(at(50));
  maker.want(at(40));
  tick(at(49));
  t.equal(snapshots.writes, 0);
  tick(at(50));
  t.equal(snapshots.writes, 1);
  snapshots.written(manifestAt(50));
  tick(at(60));
  t.equal(snapshots.writes, 1);
});

t.test("a requested snapshot is made if none exists, however small", async (t) => {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 1e9, bytes: 1e9 });
  maker.want(at(1));
  tick(at(7));
  t.equal(snapshots.writes, 1);
});

t.test("none is begun without space for it, and it is made once there is", async (t) => {
  const snapshots = new FakeSnapshots();
  const disk = { hasSpace: false };
  const { maker, tick } = setUp(snapshots, { slots: 1e9, bytes: 1e9 }, disk);
  tick(at(7));
  t.notOk(maker.lacksSpace, "none is due");
  maker.want(at(5));
  tick(at(7));
  t.equal(snapshots.writes, 0);
  t.ok(maker.lacksSpace);
  disk.hasSpace = true;
  tick(at(7));
  t.equal(snapshots.writes, 1);
  t.notOk(maker.lacksSpace);
});

t.test("unflushed slots count as part of a snapshot, and a dropped one is tried again later", async (t) => {
  const snapshots = new FakeSnapshots();
  const state = { durable: at(200), snapshotBytesMax: 1, snapshotGrowthBytes: 1000 };
  const space = { hasSpaceFor: (bytes: number) => bytes <= 1000 };
  const context = fakeContext({ state, space, clock: { nowMs: () => 0 }, snapshotStorage: snapshots });
  const maker = new SnapshotMaker(context, { slots: 100, bytes: 5000 });
  const tick = (nowMs: number) => {
    maker.tick(nowMs, at(1));
    return [snapshots.writes, maker.lacksSpace];
  };
  t.same(tick(0), [0, true]);
  state.snapshotGrowthBytes = 0;
  t.same(tick(0), [1, false]);
  snapshots.isWriting = false;
  snapshots.space?.onDropped();
  t.same(tick(9999), [1, true]);
  t.same(tick(10_000), [2, false]);
});
