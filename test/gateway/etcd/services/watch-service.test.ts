import { randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import t, { type Test } from "tap";
import { bytesOf } from "../../../../src/client/arguments/key-bytes.ts";
import { failure } from "../../../../src/core/base/errors.ts";
import type { WatchLimits } from "../../../../src/gateway/etcd/services/watch/stream.ts";
import { watchService } from "../../../../src/gateway/etcd/services/watch-service.ts";
import { NodePort } from "../../../../src/gateway/port/node-port.ts";
import { GrpcClient } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import type {
  WatchCreateRequest,
  WatchResponse,
} from "../../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../src/system/etcd-protocol/schema.ts";
import { keysOf } from "../../../../src/system/io/principal-token.ts";
import { ownEtcdApi, sharedEtcdApi } from "../../../framework/etcd/shared-etcd-api.ts";
import { eventTexts, textOf, under, Watcher } from "../../../framework/etcd/watcher.ts";
import { SimulatedEtcdApi, sent } from "./simulated-etcd-api.ts";

const TOO_MANY = "rpc error: code = ResourceExhausted desc = etcdserver: too many requests";
const DEFAULTS: WatchCreateRequest = {
  key: new Uint8Array(),
  rangeEnd: new Uint8Array(),
  startRevision: 0,
  progressNotify: false,
  filters: [],
  prevKv: false,
  watchId: 0n,
  fragment: false,
};

/** A test of the service in virtual time, which decides when a response is read. */
function localTest(title: string, story: (t: Test, api: SimulatedEtcdApi) => Promise<void>): void {
  t.test(title, async (t) => {
    const api = await SimulatedEtcdApi.with(t);
    await api.wait(story(t, api));
  });
}

/** It counts the polls of the service's feeds. */
function localService(t: Test, api: SimulatedEtcdApi, limits: Partial<WatchLimits> = {}) {
  const { follow } = NodePort.prototype;
  const counts = { polls: 0, open: 0 };
  t.capture(NodePort.prototype, "follow", function (this: NodePort, ...asked: Parameters<typeof follow>) {
    counts.polls++;
    counts.open++;
    return follow.apply(this, asked).finally(() => counts.open--);
  });
  const service = watchService(api.gateway, {
    streamWatchesMax: 1000,
    etcdWatchesMax: 1000,
    revisionBytesMax: 2 ** 20,
    catchUpsMax: 1,
    progressMs: 20,
    ...limits,
  });
  const open = () => {
    const ending = new AbortController();
    t.teardown(() => ending.abort());
    const call = { ...api.call(), signal: ending.signal };
    const requests = new PassThrough({ objectMode: true });
    const responses = service.Watch(requests, call)[Symbol.asyncIterator]();
    const next = async (): Promise<WatchResponse> => sent("WatchResponse", (await responses.next()).value);
    const create = (request: Partial<WatchCreateRequest>): Promise<Sparse<WatchResponse>> => {
      requests.write({ createRequest: { ...DEFAULTS, ...request } });
      return next();
    };
    return { next, create, end: () => ending.abort() };
  };
  return { open, counts };
}

t.test("each watch of a stream gets its own keys, previous records and kinds of event", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const { revision } = await client.put("a/1", "old");
  const watcher = new Watcher(etcd);
  t.match(await watcher.create({ key: bytesOf("a/1") }), {
    created: true,
    watchId: 0n,
    header: { revision },
  });
  await watcher.create({ ...under("a"), prevKv: true });
  await watcher.create({ ...under("a"), filters: ["NOPUT"] });
  await watcher.create({ key: bytesOf("a/2"), rangeEnd: Uint8Array.of(0), filters: ["NODELETE"] });
  watcher.stream.send({});
  await client.put("a/1", "new");
  await client.putAll([
    ["a/2", "x"],
    ["b", "y"],
  ]);
  const deleted = await client.deleteRange({ prefix: "a/" });
  const { events, responses } = await watcher.drain();
  t.same(events, {
    0: ["PUT a/1=new", "DELETE a/1"],
    1: ["PUT a/1=new was old", "PUT a/2=x", "DELETE a/1 was new", "DELETE a/2 was x"],
    2: ["DELETE a/1", "DELETE a/2"],
    3: ["PUT a/2=x", "PUT b=y"],
  });
  t.match(
    responses.find(({ watchId }) => watchId === 2n),
    {
      header: { revision: deleted.revision },
      events: [{ kv: { modRevision: deleted.revision, version: 0 } }, {}],
    },
  );
});

t.test(
  "ids can be chosen, a cancelled watch gets nothing more, and a refusal leaves the stream open",
  async (t) => {
    const { etcd, client } = await sharedEtcdApi(t);
    const watcher = new Watcher(etcd);
    const key = bytesOf("k");
    const ids = [];
    for (const watchId of [1n, 0n, 0n]) ids.push((await watcher.create({ key, watchId })).watchId);
    t.same(ids, [1n, 0n, 2n]);
    const wide = 2n ** 63n - 1n;
    t.equal((await watcher.create({ key: bytesOf("other"), watchId: wide })).watchId, wide);
    const refused = { created: true, canceled: true, watchId: -1n };
    t.match(await watcher.create({ key, watchId: 2n }), { ...refused, cancelReason: "duplicate watch ID" });
    t.match(await watcher.create({ key, rangeEnd: key }), {
      ...refused,
      cancelReason: "watcher range is empty",
    });
    for (const watchId of [77n, 1n]) watcher.stream.send({ cancelRequest: { watchId } });
    t.match(await watcher.next(), { watchId: 1n, canceled: true, created: false });
    watcher.stream.end();
    await client.put(key, "v");
    t.same([(await watcher.next()).watchId, (await watcher.next()).watchId].toSorted(), [0n, 2n]);
  },
);

t.test("a watch starts in the past or in the future, but not below the floor", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const { revision: first } = await client.put("k", "1");
  await client.put("k", "2");
  await client.raiseFloor(first + 1);
  const watcher = new Watcher(etcd);
  const key = bytesOf("k");
  t.match(await watcher.create({ key, startRevision: first }), {
    created: true,
    canceled: false,
    watchId: 0n,
  });
  t.match(await watcher.next(), { canceled: true, watchId: 0n, compactRevision: first + 1 });
  await watcher.create({ key, startRevision: first + 3 });
  await watcher.create({ key, startRevision: first + 1, prevKv: true });
  for (const value of ["3", "4"]) await client.put("k", value);
  t.same((await watcher.drain()).events, {
    1: ["PUT k=4"],
    2: ["PUT k=2", "PUT k=3 was 2", "PUT k=4 was 3"],
  });
});

t.test("progress names the cluster's revision, unless a watch starts in the future", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const watcher = new Watcher(etcd);
  await watcher.create({ key: bytesOf("quiet") });
  const { revision } = await client.put("other", "1");
  t.same(await watcher.drain(), { responses: [], events: {}, revision });
  await client.advanceRevision(revision + 5);
  t.equal((await watcher.drain()).revision, revision + 5);
  await watcher.create({ key: bytesOf("quiet"), startRevision: revision + 100 });
  watcher.stream.send({ progressRequest: {} });
  watcher.stream.send({ cancelRequest: { watchId: 1n } });
  t.match(await watcher.next(), { watchId: 1n, canceled: true });
});

t.test("under load, progress follows exactly the events up to its revision", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const watcher = new Watcher(etcd);
  let seen = (await watcher.create(under("a"))).header?.revision ?? 0;
  const last = seen + 200;
  const writing = Promise.all(
    ["a/1", "a/2", "a/3", "a/4"].map(async (key) => {
      for (let count = 0; count < 50; count++) await client.put(key, "v");
    }),
  );
  const faults: string[] = [];
  while (seen < last && faults.length === 0) {
    const { responses, revision } = await watcher.drain();
    for (const { kv } of responses.flatMap(({ events }) => events))
      if (kv?.modRevision !== ++seen) faults.push(`event ${kv?.modRevision} instead of ${seen}`);
    if (revision !== seen) faults.push(`progress ${revision} after event ${seen}`);
  }
  await writing;
  t.same(faults, []);
});

t.test(
  "a revision of several pages comes in one response, or in fragments if they are asked for",
  async (t) => {
    const { etcd, client } = await sharedEtcdApi(t);
    const watcher = new Watcher(etcd);
    await watcher.create(under("a"));
    await watcher.create({ ...under("a"), fragment: true });
    const { revision } = await client.putAll(
      ["a/1", "a/2", "a/3"].map((key) => [key, new Uint8Array(600_000)]),
    );
    const live = await watcher.drain();
    // This watch widens the feed, which then has no past.
    await watcher.create({ ...under("a"), prevKv: true, startRevision: revision });
    const responses = [...live.responses, ...(await watcher.drain()).responses];
    t.same(
      responses.map(({ watchId, events, fragment }) => `${watchId}: ${events.length} ${fragment}`).toSorted(),
      ["0: 3 false", "1: 1 false", "1: 2 true", "2: 3 false"],
    );
  },
);

localTest(
  "a watch gets large events of the past together, unless too many others are catching up",
  async (t, api) => {
    const { client } = api;
    const { open } = localService(t, api);
    const put = (key: string) => client.put(key, new Uint8Array(600_000));
    const { revision: startRevision } = await put("a/1");
    for (const key of ["a/2", "a/3"]) await put(key);
    const firstCount = async (stream: ReturnType<typeof open>): Promise<number | undefined> => {
      await stream.create({ ...under("a"), startRevision });
      return (await stream.next()).events?.length;
    };
    const first = open();
    t.equal(await firstCount(first), 3);
    // A normal batch of the shared read ends with the revision that reaches 1 MiB.
    t.equal(await firstCount(open()), 2, "the first has not asked for more yet");
    await first.create(under("b"));
    t.equal(await firstCount(open()), 3);
  },
);

t.test("requests that are sent at once are answered in their order", async (t) => {
  const { etcd } = await sharedEtcdApi(t);
  const watcher = new Watcher(etcd);
  const expected = [];
  for (let watchId = 1n; watchId <= 100n; watchId++) {
    // A start revision costs a second question to the node.
    watcher.stream.send({
      createRequest: { ...under("a"), watchId, startRevision: Number(watchId) % 2 && 2 ** 50 },
    });
    watcher.stream.send({ cancelRequest: { watchId } });
    expected.push(`${watchId} true false`, `${watchId} false true`);
  }
  const { responses } = await watcher.drain();
  t.same(
    responses.map(({ watchId, created, canceled }) => `${watchId} ${created} ${canceled}`),
    expected,
  );
});

localTest(
  "a revision that the etcd listener cannot hold cancels the watch like a compaction",
  async (t, api) => {
    const { client } = api;
    const { revision } = await client.putAll(
      ["a/1", "a/2", "a/3"].map((key) => [key, new Uint8Array(600_000)]),
    );
    const stream = localService(t, api).open();
    await stream.create({ ...under("a"), startRevision: revision });
    t.match(await stream.next(), {
      canceled: true,
      compactRevision: revision + 1,
      cancelReason: "exceed 1 MiB",
    });
  },
);

localTest("only a watch that asks is told its progress while it is quiet", async (t, api) => {
  const stream = localService(t, api).open();
  await stream.create({ key: bytesOf("a") });
  await stream.create({ key: bytesOf("b"), progressNotify: true, startRevision: 2 ** 50 });
  const { header } = await stream.create({ key: bytesOf("c"), progressNotify: true });
  t.same(
    [await stream.next(), await stream.next()],
    [sent("WatchResponse", { header, watchId: 2n }), sent("WatchResponse", { header, watchId: 2n })],
  );
});

localTest("watches share one poll, which ends with them, and their number is limited", async (t, api) => {
  const { client } = api;
  const { open, counts } = localService(t, api, { streamWatchesMax: 50, etcdWatchesMax: 51 });
  const [first, second] = [open(), open()];
  for (let count = 0; count < 50; count++) await first.create(under("a"));
  t.match(await first.create(under("a")), { canceled: true, cancelReason: TOO_MANY });
  t.equal((await second.create(under("a"))).canceled, false);
  t.match(await second.create(under("a")), { canceled: true, cancelReason: TOO_MANY });
  t.equal(counts.open, 1);
  await client.put("a/1", "v");
  const events = [];
  for (let count = 0; count < 50; count++) events.push(...eventTexts(await first.next()));
  t.same(events, new Array(50).fill("PUT a/1=v"));
  t.ok(counts.polls < 25, `${counts.polls} polls`);
  first.end();
  t.same(eventTexts(await second.next()), ["PUT a/1=v"]);
  t.equal((await second.create(under("a"))).canceled, false, "the ended stream no longer counts");
  second.end();
  await client.ping();
  t.equal(counts.open, 0);
});

localTest(
  "watches of ascending keys seldom restart the poll, and get only their own keys",
  async (t, api) => {
    const { client } = api;
    const { open, counts } = localService(t, api);
    const stream = open();
    for (let key = 100; key < 150; key++) await stream.create({ key: bytesOf(`a/${key}`) });
    t.ok(counts.polls < 25, `${counts.polls} polls`);
    for (const key of ["a/150", "a/149"]) await client.put(key, "v");
    t.same(eventTexts(await stream.next()), ["PUT a/149=v"]);
  },
);

localTest(
  "a slow watcher holds nobody up, and later gets its events from the history, if that has them",
  async (t, api) => {
    const { client } = api;
    const { open } = localService(t, api);
    const [fast, slow, slowest] = [open(), open(), open()];
    for (const stream of [fast, slow, slowest]) await stream.create(under("a"));
    const keys = Array.from({ length: 10 }, (_, index) => `a/${index}`);
    const keysIn = ({ events = [] }: Sparse<WatchResponse>): string[] =>
      events.map(({ kv }) => textOf(kv?.key));
    let revision = 0;
    for (const key of keys) {
      ({ revision } = await client.put(key, new Uint8Array(1_000_000)));
      t.same(keysIn(await fast.next()), [key]);
    }
    const late = [];
    while (late.length < keys.length) late.push(...keysIn(await slow.next()));
    t.same(late, keys);
    await client.compact(revision);
    t.match(
      await slowest.next(),
      { canceled: true, compactRevision: revision + 1 },
      "the etcd listener has not kept them",
    );
  },
);

t.test("a principal watches only its keys until it is revoked, and sharded keys are refused", async (t) => {
  const { cluster, etcd, client, url } = await ownEtcdApi(t, { isEncrypted: true });
  const secret = randomBytes(32);
  const { verifier } = keysOf({ id: "reader", secret });
  await client.createPrincipal("reader", { role: "read-only", prefix: "a/", verifier });
  const reader = new GrpcClient(url, { ca: readFileSync(cluster.certificateFiles?.authority ?? "") });
  t.teardown(() => reader.close());
  await reader.authenticate("reader", secret.toString("base64url"));
  const [limited, admin] = [new Watcher(reader), new Watcher(etcd)];
  for (const name of ["a", "m", "z"]) await admin.create(under(name));
  t.match(await limited.create(under("z")), {
    canceled: true,
    cancelReason: "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
  });
  await limited.create(under("a"));
  await client.putAll([
    ["z/1", "v"],
    ["a/1", "v"],
  ]);
  t.same((await limited.drain()).events, { 0: ["PUT a/1=v"] });
  await client.revokePrincipal("reader");
  await t.rejects(limited.next(), { message: /^etcdserver: (permission denied|invalid auth token)$/ });

  await admin.drain();
  await client.shards.spread("m/", 1);
  t.match(await admin.next(), { watchId: 1n, canceled: true, cancelReason: "sharded" });
  await client.shards.settled();
  t.match(await admin.create(under("m")), { created: true, canceled: true, cancelReason: "sharded" });
  await client.putAll([
    ["z/2", "v"],
    ["a/2", "v"],
  ]);
  t.same(
    (await admin.drain()).events,
    { 0: ["PUT a/2=v"], 2: ["PUT z/2=v"] },
    "the watches on both sides go on",
  );
});

localTest("a watch keeps no view of its request's bytes", async (t, api) => {
  const { client } = api;
  const stream = localService(t, api, { progressMs: 600_000 }).open();
  const received = Buffer.from("a/a0");
  await stream.create({ key: received.subarray(0, 2), rangeEnd: received.subarray(2) });
  received.write("b/b0");
  // A second watch restarts the poll, with the bounds that the first one has kept.
  await stream.create(under("c"));
  await client.put("a/1", "x");
  t.same(eventTexts(await stream.next()), ["PUT a/1=x"]);
});

localTest(
  "a compaction that overtakes the shared poll cancels only the watches that it has passed",
  async (t, api) => {
    const { client } = api;
    const { follow } = NodePort.prototype;
    const history = new EventEmitter();
    const compaction = once(history, "compacted");
    t.capture(
      NodePort.prototype,
      "follow",
      async function (this: NodePort, ...asked: Parameters<typeof follow>) {
        await compaction;
        return follow.apply(this, asked);
      },
    );
    const refusals = [failure("no_leader", "not_applied", "nobody leads")];
    api.intercept = ({ kind }) => (kind === "map" ? refusals.pop() : undefined);
    const { open } = localService(t, api);
    const [passed, ahead] = [open(), open()];
    await passed.create(under("a"));
    const { revision } = await client.put("a/1", "lost");
    await ahead.create(under("a"));
    await client.put("a/2", "kept");
    await client.compact(revision);
    history.emit("compacted");
    t.match(await passed.next(), { canceled: true, compactRevision: revision + 1, events: [] });
    t.same(eventTexts(await ahead.next()), ["PUT a/2=kept"]);
    await client.put("a/3", "new");
    t.same(eventTexts(await ahead.next()), ["PUT a/3=new"]);
    t.same(refusals, [], "the repair has outlasted a failed read of the map");
  },
);
