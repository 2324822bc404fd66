import t from "tap";
import type { Slot } from "../../../../src/core/base/ids.ts";
import type { SnapshotPeriod } from "../../../../src/node/runtime/base/node-options.ts";
import { SnapshotMaker } from "../../../../src/node/runtime/snapshots/snapshot-maker.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { FakeSnapshots, manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";

const at = (value: number): Slot => value as Slot;

/** `tick` runs the maker while every slot below a watermark is in the state on disk. */
function setUp(snapshots: FakeSnapshots, period: SnapshotPeriod, disk = { hasSpace: true }) {
  const state = { durable: at(1), snapshotBytesMax: 1, snapshotGrowthBytes: 0 };
  const maker = new SnapshotMaker(
    fakeContext({ state, space: { hasSpaceFor: () => disk.hasSpace }, snapshotStorage: snapshots }),
    period,
  );
  const tick = (durable: Slot, isPeriodic = true): void => {
    state.durable = durable;
    maker.tick(0, isPeriodic);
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

t.test("a node that keeps no snapshot makes one only when it is needed", async (t) => {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 100, bytes: 5000 });
  tick(at(900), false);
  t.equal(snapshots.writes, 0);
  maker.want(at(200));
  tick(at(900), false);
  snapshots.written(manifestAt(900));
  snapshots.discard();
  tick(at(900), false);
  t.equal(snapshots.writes, 1, "and none in the place of one that was deleted");
});

t.test("a renewal replaces a snapshot that reaches far enough, unless the disk has no space", async (t) => {
  const snapshots = new FakeSnapshots();
  const disk = { hasSpace: false };
  const { maker, tick } = setUp(snapshots, { slots: 100, bytes: 5000 }, disk);
  snapshots.latest = manifestAt(7);
  const renew = () => {
    maker.renewal = "wanted";
    tick(at(7));
    return [maker.renewal, snapshots.writes];
  };
  t.same(renew(), ["refused", 0]);
  disk.hasSpace = true;
  t.same(renew(), ["begun", 1]);
  snapshots.written(manifestAt(7));
  t.equal(maker.renewal, "done");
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
    maker.tick(nowMs, true);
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
