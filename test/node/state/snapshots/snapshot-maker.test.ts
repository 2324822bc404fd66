import t from "tap";
import type { Slot } from "../../../../src/base/ids.ts";
import { SnapshotMaker, type SnapshotPeriod } from "../../../../src/node/state/snapshots/snapshot-maker.ts";
import { FakeSnapshots, manifestAt } from "./fake-snapshots.ts";

const at = (value: number): Slot => value as Slot;

/** `tick` runs the maker while every slot below a watermark is in the state on disk. */
function setUp(snapshots: FakeSnapshots, period: SnapshotPeriod, disk = { hasRoom: true }) {
  const state = { durable: at(1), snapshotBytesMax: 1 };
  const maker = new SnapshotMaker({ snapshots, state, space: { hasRoomFor: () => disk.hasRoom } }, period);
  const tick = (durable: Slot, nowMs = 0, firstKept = durable): void => {
    state.durable = durable;
    maker.tick(nowMs, firstKept);
  };
  return { maker, tick };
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

/** A state of 100 MB was written from second 1 to second 3, and enough was applied since. */
function afterLargeSnapshot() {
  const snapshots = new FakeSnapshots();
  const { maker, tick } = setUp(snapshots, { slots: 100, bytes: 5000 });
  tick(at(200), 1000);
  tick(at(200), 3000);
  snapshots.written(manifestAt(200, 100_000));
  maker.note(1e9);
  return { snapshots, maker, tick };
}

t.test("large periodic snapshots take a twentieth of a member's time", async (t) => {
  const { snapshots, tick } = afterLargeSnapshot();
  tick(at(900), 40_999);
  t.equal(snapshots.writes, 1);
  tick(at(900), 41_000);
  t.equal(snapshots.writes, 2);
});

t.test(
  "no pause delays a snapshot that a member needs, or one whose predecessor the log continues",
  async (t) => {
    const needed = afterLargeSnapshot();
    needed.maker.want(at(900));
    needed.tick(at(900), 3001);
    t.equal(needed.snapshots.writes, 2);
    const continued = afterLargeSnapshot();
    continued.tick(at(900), 3001, at(200));
    t.equal(continued.snapshots.writes, 2);
  },
);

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

t.test("none is begun without room for it, and it is made once there is", async (t) => {
  const snapshots = new FakeSnapshots();
  const disk = { hasRoom: false };
  const { maker, tick } = setUp(snapshots, { slots: 1e9, bytes: 1e9 }, disk);
  tick(at(7));
  t.notOk(maker.lacksRoom, "none is due");
  maker.want(at(5));
  tick(at(7));
  t.equal(snapshots.writes, 0);
  t.ok(maker.lacksRoom);
  disk.hasRoom = true;
  tick(at(7));
  t.equal(snapshots.writes, 1);
  t.notOk(maker.lacksRoom);
});
