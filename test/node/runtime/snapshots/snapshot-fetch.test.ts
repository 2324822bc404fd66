import t from "tap";
import { NOBODY, type NodeId, nodeId, type Slot } from "../../../../src/core/base/ids.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { NO_SNAPSHOT, type SnapshotMessage } from "../../../../src/core/wire/members/snapshot-codec.ts";
import type { FetchNotice } from "../../../../src/node/runtime/replica/notices.ts";
import {
  SnapshotFetch,
  UNBUILT_CHUNKS_MAX,
  WINDOW_CHUNKS_MAX,
  WINDOW_CHUNKS_MIN,
} from "../../../../src/node/runtime/snapshots/snapshot-fetch.ts";
import type { SnapshotManifest } from "../../../../src/node/storage/snapshot.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { chunkOf, FakeSnapshots, manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { receiveWhole } from "../../../framework/storage/storage-fixture.ts";

const at = (value: number): Slot => value as Slot;
const N2 = nodeId(2);
const N3 = nodeId(3);
const DRAFT = new Uint8Array(32).fill(7);

class Bench {
  readonly snapshots: FakeSnapshots;
  readonly sent: { to: NodeId; message: SnapshotMessage }[] = [];
  readonly notices: FetchNotice[] = [];
  readonly fetch: SnapshotFetch;
  nowMs = 0;
  needed: Slot | undefined = at(10);
  freeBytes = Number.POSITIVE_INFINITY;
  link: number | undefined = 1;

  constructor(snapshots = new FakeSnapshots(), sources: readonly NodeId[] = [N2, N3]) {
    this.snapshots = snapshots;
    this.fetch = new SnapshotFetch(
      fakeContext({
        clock: { nowMs: () => this.nowMs },
        consensus: { view: { leader: NOBODY, chosen: at(25) } },
        peers: { linkTo: () => this.link as LinkId | undefined },
        space: { hasSpaceFor: (bytes) => bytes <= this.freeBytes },
        snapshotStorage: snapshots,
      }),
      { linked: sources, sendSnapshot: (to, message) => this.sent.push({ to, message }) },
      { add: (notice: FetchNotice) => this.notices.push(notice) },
    );
  }

  run(durationMs: number): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += 10)
      this.fetch.tick(this.needed, this.nowMs);
  }

  /** The messages sent since the last call. */
  take(): readonly { to: NodeId; message: SnapshotMessage }[] {
    return this.sent.splice(0);
  }

  offer(from: NodeId, manifest: SnapshotManifest, draftId?: Uint8Array): void {
    const { encoded } = manifest;
    this.fetch.onOffer(
      from,
      { kind: "snapshot-offer", answer: "offered", manifest: encoded, draftId },
      this.nowMs,
    );
  }

  offerDraft(from: NodeId, chunks: number): void {
    const draft = { id: DRAFT, chunks, bytesMax: 9000, clusterVersion: 0 } as const;
    this.fetch.onOffer(from, { kind: "snapshot-offer", answer: "making", draft }, this.nowMs);
  }

  answer(from: NodeId, answer: "making" | "none"): void {
    this.fetch.onOffer(from, { kind: "snapshot-offer", answer }, this.nowMs);
  }

  /** Answers the chunks that were asked for, and returns their number. None reaches the disk. */
  deliver(manifest: SnapshotManifest): number {
    const asked = this.take().flatMap(({ message }) => (message.kind === "chunk-ask" ? [message] : []));
    for (const { hash, index } of asked)
      this.fetch.onChunk(N2, { kind: "chunk", hash, index, content: chunkOf(manifest, index) }, this.nowMs);
    return asked.length;
  }

  /** Answers the chunks that were asked for; the disk is fast. */
  serve(manifest: SnapshotManifest): readonly number[] {
    const served: number[] = [];
    for (const { to, message } of this.take()) {
      if (message.kind !== "chunk-ask") continue;
      const { hash, index } = message;
      served.push(index);
      this.fetch.onChunk(to, { kind: "chunk", hash, index, content: chunkOf(manifest, index) }, this.nowMs);
      this.snapshots.receiver?.finish();
    }
    return served;
  }
}

t.test("a snapshot that is needed is asked for, pulled, built, and ready", async (t) => {
  const bench = new Bench();
  bench.needed = undefined;
  bench.run(100);
  t.same(bench.take(), [], "nothing is needed");
  bench.needed = at(10);
  bench.run(10);
  t.match(bench.take(), [{ to: N2, message: { kind: "snapshot-ask", least: 10, hash: undefined } }]);
  const manifest = manifestAt(20, 3);
  bench.offer(N2, manifest);
  const served: number[] = [];
  for (let round = 0; round < 20; round++) {
    served.push(...bench.serve(manifest));
    bench.run(10);
  }
  t.same(served, [0, 1, 2]);
  bench.snapshots.receiver?.finish();
  t.match(bench.fetch.ready, { manifest: { watermark: 20 }, state: 2 });
  bench.fetch.installed();
  t.equal(bench.fetch.isIdle, true);
  t.same(bench.notices, [
    { kind: "snapshot-needed", least: 10 },
    { kind: "snapshot-fetching", source: N2, bytes: manifest.bytes, percent: 0 },
    { kind: "snapshot-installed", watermark: 20 },
  ]);
});

t.test("outstanding requests are sent once more on a new link, and only then", async (t) => {
  const bench = new Bench();
  const afterLink = (link: number | undefined) => {
    bench.link = link;
    bench.run(100);
    return bench.take();
  };
  const ask = afterLink(1);
  t.equal(ask.length, 1);
  t.same(afterLink(2), ask);
  const manifest = manifestAt(20, 9);
  bench.offer(N2, manifest);
  const window = bench.take();
  t.equal(window.length, WINDOW_CHUNKS_MIN);
  t.same([afterLink(2), afterLink(undefined)], [[], []]);
  t.same(afterLink(3), window);
  t.same(afterLink(3), []);
});

t.test("each member that was asked hears how far this node has come, until it keeps nothing", async (t) => {
  const bench = new Bench();
  bench.run(10);
  bench.answer(N2, "none");
  const manifest = manifestAt(20, 3);
  bench.offer(N3, manifest);
  bench.serve(manifest);
  bench.fetch.installed();
  bench.needed = undefined;
  const message = { kind: "snapshot-ask", least: 25, hash: NO_SNAPSHOT };
  for (const keepers of [[N2, N3], [N3], []]) {
    bench.run(500);
    t.strictSame(
      bench.take(),
      keepers.map((to) => ({ to, message })),
    );
    bench.answer(keepers[0] ?? N2, "none");
  }
});

t.test("one that is being made is waited for, one that reaches too short is not taken", async (t) => {
  const bench = new Bench();
  bench.run(10);
  bench.take();
  bench.answer(N2, "making");
  bench.run(400);
  t.match(bench.take(), [{ to: N2, message: { kind: "snapshot-ask" } }], "the same again");
  bench.offer(N2, manifestAt(9));
  t.match(bench.take(), [{ to: N3, message: { kind: "snapshot-ask" } }]);
  bench.answer(N3, "none");
  t.same(bench.take(), [], "all were asked");
  bench.run(400);
  t.match(bench.take(), [{ to: N2 }]);
});

t.test("a fetch counts as stuck after a long time without a snapshot, until one is offered", async (t) => {
  const bench = new Bench();
  const refuseFor = (durationMs: number): void => {
    for (const endMs = bench.nowMs + durationMs; bench.nowMs < endMs;) {
      bench.run(10);
      for (const { to } of bench.take()) bench.answer(to, "none");
    }
  };
  refuseFor(9000);
  t.equal(bench.fetch.isInVain(bench.nowMs), false);
  refuseFor(1100);
  t.equal(bench.fetch.isInVain(bench.nowMs), true);
  bench.run(400);
  const asked = bench.take().at(-1)?.to ?? N2;
  bench.answer(asked, "making");
  bench.run(10);
  t.equal(bench.fetch.isInVain(bench.nowMs), false, "one is being made");

  const alone = new Bench(new FakeSnapshots(), []);
  alone.run(11_000);
  t.equal(alone.fetch.isInVain(alone.nowMs), true, "there is nobody to be asked");
});

t.test("outstanding chunks are bounded, including those still being written", async (t) => {
  const bench = new Bench();
  bench.run(10);
  bench.take();
  const manifest = manifestAt(20, 100);
  bench.offer(N2, manifest);
  bench.run(100);
  t.equal(bench.sent.length, WINDOW_CHUNKS_MIN);
  let arrived = 0;
  for (let round = 0; round < 20; round++) arrived += bench.deliver(manifest);
  t.equal(arrived, UNBUILT_CHUNKS_MAX);
  bench.run(100);
  t.same(bench.take(), [], "none is on disk yet");
  bench.snapshots.receiver?.finish();
  t.equal(bench.take().length, WINDOW_CHUNKS_MAX);
});

t.test("the window grows on a fast path, and shrinks on a slow one", async (t) => {
  const bench = new Bench();
  bench.run(10);
  const manifest = manifestAt(20, 250);
  bench.offer(N2, manifest);
  const windows = (roundMs: number) =>
    Array.from({ length: 5 }, () => {
      bench.run(roundMs);
      return bench.serve(manifest).length;
    });
  t.same(windows(30), [WINDOW_CHUNKS_MIN, 8, 16, WINDOW_CHUNKS_MAX, WINDOW_CHUNKS_MAX]);
  t.equal(windows(500).at(-1), WINDOW_CHUNKS_MIN);
});

t.test("a slow disk does not shrink the window", async (t) => {
  const bench = new Bench();
  bench.run(10);
  const manifest = manifestAt(20, 250);
  bench.offer(N2, manifest);
  const windows = Array.from({ length: 3 }, () => {
    while (bench.deliver(manifest) > 0);
    bench.run(500);
    bench.snapshots.receiver?.finish();
    return bench.sent.length;
  });
  t.same(windows, [WINDOW_CHUNKS_MAX, WINDOW_CHUNKS_MAX, WINDOW_CHUNKS_MAX]);
});

t.test("a draft is fetched as it grows, and is ready only with its manifest", async (t) => {
  const bench = new Bench();
  const manifest = manifestAt(20, 3);
  bench.run(10);
  bench.offerDraft(N2, 1);
  t.same(bench.serve(manifest), [0]);
  bench.run(60);
  t.match(bench.take(), [{ to: N2, message: { kind: "snapshot-ask", hash: DRAFT } }]);
  bench.offerDraft(N2, 3);
  t.same(bench.serve(manifest), [1, 2]);
  bench.offer(N2, manifestAt(15, 3));
  bench.snapshots.receiver?.finish();
  t.equal(bench.fetch.ready, undefined, "that is the manifest of another snapshot");
  bench.offer(N2, manifest, DRAFT);
  bench.snapshots.receiver?.finish();
  t.match(bench.fetch.ready, { manifest: { watermark: 20 } });
});

t.test("a draft goes on after a silence, and is given up when its sender has dropped it", async (t) => {
  const bench = new Bench(new FakeSnapshots(), [N2]);
  const manifest = manifestAt(20, 3);
  bench.run(10);
  bench.offerDraft(N2, 1);
  bench.serve(manifest);
  bench.run(3100);
  bench.offerDraft(N2, 2);
  t.same(bench.serve(manifest), [1]);
  bench.answer(N2, "none");
  bench.offer(N2, manifest);
  t.same(bench.serve(manifest), [0, 1, 2]);
});

t.test("a draft whose estimate does not fit on the disk is fetched once it is finished", async (t) => {
  const bench = new Bench();
  const manifest = manifestAt(20, 3);
  bench.freeBytes = 2 * manifest.bytes;
  bench.run(10);
  bench.offerDraft(N2, 1);
  t.same(bench.serve(manifest), []);
  bench.offer(N2, manifest, DRAFT);
  t.same(bench.serve(manifest), [0, 1, 2]);
});

t.test(
  "a sender that is gone is asked again for the same, as are the others, and then for any",
  async (t) => {
    const bench = new Bench();
    bench.run(10);
    bench.take();
    const manifest = manifestAt(20, 3);
    bench.offer(N2, manifest);
    bench.take();
    bench.run(8000);
    const asks = bench
      .take()
      .flatMap(({ to, message }) => (message.kind === "snapshot-ask" ? [{ to, message }] : []));
    t.same(
      asks.slice(0, 4).map(({ to, message }) => [to, message.hash !== undefined]),
      [
        [N3, true],
        [N2, true],
        [N3, false],
        [N2, false],
      ],
    );
  },
);

t.test("after a restart only what is missing is asked for", async (t) => {
  const snapshots = new FakeSnapshots();
  const manifest = manifestAt(20, 3);
  const receiver = receiveWhole(snapshots, manifest);
  receiver.add(1, chunkOf(manifest, 1), () => undefined);
  const bench = new Bench(snapshots);
  bench.run(10);
  t.match(bench.take(), [{ to: N2, message: { kind: "snapshot-ask", hash: manifest.hash } }]);
  bench.offer(N2, manifest);
  const served: number[] = [];
  for (let round = 0; round < 5; round++) {
    served.push(...bench.serve(manifest));
    bench.run(10);
  }
  t.same(served, [0, 2]);
});

t.test("wrong chunks come to nothing, and too many of them end it", async (t) => {
  const bench = new Bench();
  bench.run(10);
  bench.take();
  const manifest = manifestAt(20, 1);
  bench.offer(N2, manifest);
  const wrong = { kind: "chunk", hash: manifest.hash, index: 0, content: Uint8Array.of(1) } as const;
  for (let count = 0; count < 3; count++) {
    t.match(bench.take(), [{ to: N2, message: { kind: "chunk-ask", index: 0 } }]);
    bench.fetch.onChunk(N2, wrong, bench.nowMs);
  }
  t.equal(bench.snapshots.receiving, undefined);
  t.match(bench.take(), [{ to: N3, message: { kind: "snapshot-ask", hash: undefined } }]);
});

t.test("a fetch is abandoned when it is no longer needed or useful", async (t) => {
  for (const needed of [undefined, at(21)]) {
    const bench = new Bench();
    bench.run(10);
    const manifest = manifestAt(20, 1);
    bench.offer(N2, manifest);
    bench.serve(manifest);
    bench.snapshots.receiver?.finish();
    t.not(bench.fetch.ready, undefined);
    bench.needed = needed;
    bench.run(10);
    t.equal(bench.fetch.ready, undefined);
    t.equal(bench.snapshots.receiving, undefined);
  }
});

t.test("a damaged build starts again", async (t) => {
  const bench = new Bench();
  bench.run(10);
  const manifest = manifestAt(20, 1);
  bench.offer(N2, manifest);
  if (bench.snapshots.receiver !== undefined) bench.snapshots.receiver.built = { kind: "damaged" };
  bench.serve(manifest);
  bench.take();
  bench.run(400);
  t.match(bench.take(), [{ message: { kind: "snapshot-ask", hash: undefined } }]);
});

t.test("a snapshot that does not fit on the disk is not begun, and asked for again", async (t) => {
  const bench = new Bench();
  const manifest = manifestAt(20);
  bench.freeBytes = 2 * manifest.bytes - 1;
  bench.run(10);
  bench.take();
  bench.offer(N2, manifest);
  bench.run(900);
  t.same(bench.take(), []);
  t.ok(bench.fetch.lacksSpace);
  bench.freeBytes += 1;
  bench.run(300);
  const [asked] = bench.take();
  t.match(asked?.message, { kind: "snapshot-ask" });
  bench.offer(asked?.to ?? N2, manifest);
  t.match(bench.take()[0]?.message, { kind: "chunk-ask" });
  t.notOk(bench.fetch.lacksSpace);
});

t.test(
  "a snapshot needs only as much space as the sender's state, within the bounds of its own size",
  async (t) => {
    const manifest = manifestAt(20, 3);
    const isFetched = (freeBytes: number, stateBytes: number | "draft"): boolean => {
      const bench = new Bench();
      bench.freeBytes = freeBytes;
      bench.run(10);
      const offer = { kind: "snapshot-offer", answer: "offered", manifest: manifest.encoded } as const;
      if (stateBytes === "draft") bench.offerDraft(N2, 1);
      else bench.fetch.onOffer(N2, { ...offer, stateBytes }, bench.nowMs);
      return bench.serve(manifest).length > 0;
    };
    for (const [stateBytes, neededBytes] of [
      [3500, 3500],
      [10, 3000],
      [50_000, 6000],
      ["draft", 9000],
    ] as const)
      t.same([isFetched(neededBytes - 1, stateBytes), isFetched(neededBytes, stateBytes)], [false, true]);
  },
);

t.test("a path on which a chunk takes long is given ever more time, and late chunks count", async (t) => {
  const manifest = manifestAt(12);
  const bench = new Bench();
  /** Offers the snapshot on each request for `durationMs`, and returns the times at which chunks were asked for. */
  const offers = (durationMs: number) => {
    const timesMs: number[] = [];
    for (const endMs = bench.nowMs + durationMs; bench.nowMs < endMs;) {
      bench.run(10);
      const ask = bench.sent.findLast(({ message }) => message.kind === "snapshot-ask");
      if (ask === undefined) continue;
      bench.take();
      bench.offer(ask.to, manifest);
      if (bench.sent.length > 0) timesMs.push(bench.nowMs);
    }
    return timesMs;
  };
  const [first = 0, second = 0, third = 0] = offers(12_000);
  t.ok(second - first >= 3000 && second - first < 3100);
  t.ok(third - second >= 6000 && third - second < 6100);
  const { hash } = manifest;
  for (const from of [N2, N3]) {
    bench.fetch.onChunk(from, { kind: "chunk", hash, index: 0, content: chunkOf(manifest, 0) }, bench.nowMs);
  }
  t.equal(bench.snapshots.receiver?.nextMissing(0), 1, "from whichever of them");
});

t.test(
  "a transfer that was interrupted goes on, although its own chunks have used up the space",
  async (t) => {
    const bench = new Bench();
    const manifest = manifestAt(20);
    bench.run(10);
    bench.offer(N2, manifest);
    bench.take();
    bench.freeBytes = 0;
    let asked: NodeId | undefined;
    while (asked === undefined && bench.nowMs < 60_000) {
      bench.run(10);
      asked = bench.take().find(({ message }) => message.kind === "snapshot-ask")?.to;
    }
    bench.offer(asked ?? N2, manifest);
    t.match(bench.take()[0]?.message, { kind: "chunk-ask" });
  },
);

t.test("a node without room leaves the members in peace, and asks as soon as it has room", async (t) => {
  const bench = new Bench();
  bench.freeBytes = 1;
  const askedAtMs: number[] = [];
  while (bench.nowMs < 12_000_000) {
    bench.run(10);
    for (const { to } of bench.take()) {
      askedAtMs.push(bench.nowMs);
      bench.offer(to, manifestAt(20, 3));
    }
  }
  const pauses = askedAtMs.slice(1).map((atMs, index) => Math.round((atMs - askedAtMs[index]!) / 1000));
  t.same(pauses, [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 3600, 3600]);
  bench.freeBytes = Number.POSITIVE_INFINITY;
  bench.run(10);
  t.match(bench.take(), [{ message: { kind: "snapshot-ask" } }]);
});
