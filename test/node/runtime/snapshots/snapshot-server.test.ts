import t from "tap";
import { nodeId, type Slot } from "../../../../src/core/base/ids.ts";
import { NO_SNAPSHOT, type SnapshotMessage } from "../../../../src/core/wire/members/snapshot-codec.ts";
import { Pins } from "../../../../src/node/runtime/snapshots/pins.ts";
import type { SnapshotMaker } from "../../../../src/node/runtime/snapshots/snapshot-maker.ts";
import { SnapshotServer } from "../../../../src/node/runtime/snapshots/snapshot-server.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { chunkOf, FakeSnapshots, manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { IDENTITY } from "../../../framework/storage/storage-fixture.ts";

const at = (value: number): Slot => value as Slot;
const N2 = nodeId(2);

function setUp(firstKept: number, needed?: Slot) {
  const snapshots = new FakeSnapshots();
  const sent: SnapshotMessage[] = [];
  const wanted: number[] = [];
  const context = fakeContext({
    state: { durable: at(90) },
    consensus: { view: { firstKept: at(firstKept), chosen: at(100), needed } },
    snapshotStorage: snapshots,
    roster: { members: IDENTITY.genesis.members.map((member) => ({ ...member, id: N2 })) },
  });
  const pins = new Pins(context);
  const maker: Pick<SnapshotMaker, "want" | "begun" | "bytesMax"> & { hasSpace: boolean } = {
    hasSpace: true,
    want: (least) => wanted.push(least),
    begun: undefined,
    bytesMax: 5000,
  };
  const server = new SnapshotServer(
    context,
    maker,
    { sendSnapshot: (_, message) => sent.push(message) },
    pins,
  );
  const ask = (least: number, nowMs = 0, hash?: Uint8Array): SnapshotMessage | undefined => {
    server.onAsk(N2, { kind: "snapshot-ask", least: at(least), hash }, nowMs);
    return sent.pop();
  };
  return { snapshots, maker, pins, server, wanted, ask, sent };
}

t.test("an offered snapshot is recent enough, and the log continues it", async (t) => {
  const { snapshots, ask, wanted } = setUp(30);
  t.match(ask(10), { answer: "making" });
  t.same(wanted, [30]);
  snapshots.latest = manifestAt(29);
  t.match(ask(10), { answer: "making" }, "the log does not follow it");
  snapshots.latest = manifestAt(40);
  t.match(ask(10), { answer: "offered", manifest: snapshots.latest.encoded });
  t.match(ask(41), { answer: "making" });
  t.match(ask(101), { answer: "none" }, "this node does not know so much itself");
});

// Two members that both needed a snapshot promised each other one, and waited for ever while a third could
// have given it.
t.test("a node that needs a snapshot makes none, but serves the one that it has", async (t) => {
  const { snapshots, ask, wanted } = setUp(30, at(60));
  t.match(ask(10), { answer: "none" });
  t.same(wanted, []);
  snapshots.latest = manifestAt(40);
  t.match(ask(10), { answer: "offered" });
});

t.test("a node without room for a snapshot promises none, so that the next member is asked", async (t) => {
  const { maker, ask, pins } = setUp(30);
  maker.hasSpace = false;
  t.match(ask(10), { answer: "none" });
  t.equal(pins.neededFrom(0), undefined);
  maker.hasSpace = true;
  t.match(ask(10), { answer: "making" });
});

t.test("a partial receiver is offered the same snapshot, or learns that it is gone", async (t) => {
  const { snapshots, ask, wanted } = setUp(1);
  snapshots.latest = manifestAt(40);
  t.match(ask(10, 0, manifestAt(40, 3, 9).hash), { answer: "none" });
  t.match(ask(10, 0, manifestAt(40).hash), { answer: "offered" });
  t.same(wanted, [], "nothing is made for the sake of a question like that");
});

t.test("the log is kept from where a member has come, until it has what the state has", async (t) => {
  const { snapshots, ask, pins } = setUp(1);
  snapshots.latest = manifestAt(40);
  ask(10);
  t.equal(ask(89, 1, NO_SNAPSHOT), undefined);
  t.strictSame([pins.neededFrom(1), pins.isFetched(1)], [89, false]);
  t.strictSame(ask(90, 2, NO_SNAPSHOT), { kind: "snapshot-offer", answer: "none" });
  t.equal(pins.neededFrom(2), undefined);
});

t.test("chunks are of the snapshot that was asked for, or none", async (t) => {
  const { snapshots, server, sent } = setUp(1);
  const manifest = manifestAt(40);
  snapshots.latest = manifest;
  const chunk = (hash: Uint8Array, index: number): Uint8Array | undefined => {
    server.onChunkAsk(N2, { kind: "chunk-ask", hash, index }, 0);
    const message = sent.pop();
    return message?.kind === "chunk" ? message.content : undefined;
  };
  t.same(chunk(manifest.hash, 2), chunkOf(manifest, 2));
  t.equal(chunk(manifest.hash, 3), undefined);
  t.equal(chunk(manifestAt(41).hash, 0), undefined);
});

t.test("a draft is served as far as it is written, and keeps its name when it is finished", async (t) => {
  const { snapshots, maker, pins, server, ask, sent } = setUp(1);
  const [id, manifest] = [new Uint8Array(32).fill(1), manifestAt(95)];
  const chunk = (index: number): Uint8Array | undefined => {
    server.onChunkAsk(N2, { kind: "chunk-ask", hash: id, index }, 0);
    const message = sent.pop();
    return message?.kind === "chunk" ? message.content : undefined;
  };
  snapshots.latest = manifestAt(40);
  snapshots.draft = {
    chunks: 2,
    watermarkMin: at(90),
    clusterVersion: 4,
    readChunk: (index) => chunkOf(manifest, index),
  };
  maker.begun = { id };
  t.match(
    ask(10),
    { answer: "making", draft: { id, chunks: 2, bytesMax: 5000, clusterVersion: 4 } },
    "the older one will go",
  );
  t.equal(pins.neededFrom(0), 90);
  t.same(ask(91), { kind: "snapshot-offer", answer: "making" }, "it may end too early");
  t.same([chunk(1), chunk(2)], [chunkOf(manifest, 1), undefined]);
  snapshots.draft = undefined;
  t.match(ask(10, 0, id), { answer: "none" }, "it was dropped");
  t.equal(chunk(1), undefined, "and the older one does not stand in for it");
  snapshots.latest = manifest;
  maker.begun = { id, manifest };
  t.match(ask(10, 0, id), { answer: "offered", manifest: manifest.encoded, draftId: id });
  t.same(chunk(2), chunkOf(manifest, 2));
});

t.test("the log that follows stays until the member has had time to fetch it", async (t) => {
  const { snapshots, pins, ask } = setUp(1);
  t.equal(pins.neededFrom(0), undefined);
  ask(10);
  t.equal(pins.neededFrom(0), at(90), "what is being made begins with the present state");
  t.equal(pins.isFetched(0), false, "nothing is given yet: it may be made");
  snapshots.latest = manifestAt(40);
  ask(10, 1000);
  t.equal(pins.neededFrom(1000), at(40));
  t.equal(pins.isFetched(1000), true);
  t.equal(pins.isFetched(11_000), false);
  t.equal(pins.neededFrom(60_999), at(40));
  t.equal(pins.neededFrom(61_000), undefined);
});

t.test("the sender knows how far a member has come, and how fast, until it falls silent", async (t) => {
  const { snapshots, server, ask } = setUp(30);
  t.equal(server.sentTo(N2, 0), undefined);
  ask(10);
  t.same(server.sentTo(N2, 0), { sentBytes: 0, totalBytes: 5000, bytesPerSecond: 0 });
  const latest = manifestAt(40, 10);
  snapshots.latest = latest;
  const fetch = (index: number, nowMs: number) =>
    server.onChunkAsk(N2, { kind: "chunk-ask", hash: latest.hash, index }, nowMs);
  fetch(3, 1000);
  fetch(7, 3000);
  fetch(5, 3000);
  t.same(
    server.sentTo(N2, 3000),
    { sentBytes: 8000, totalBytes: 10_000, bytesPerSecond: 2000 },
    "it has resumed",
  );
  ask(10, 9000, latest.hash);
  t.match(server.sentTo(N2, 15_000), { sentBytes: 8000 });
  t.equal(server.sentTo(N2, 16_000), undefined);
});
