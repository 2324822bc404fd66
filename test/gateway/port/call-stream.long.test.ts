import t from "tap";
import { Caller } from "../../../src/client/calls/caller.ts";
import { present } from "../../../src/core/base/assert.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { SLOT_KEYS_MAX } from "../../../src/core/base/limits.ts";
import { UNSENT_BYTES_MAX } from "../../../src/core/wire/port-codec.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";
import { SlowCluster } from "../../framework/simulation/slow-cluster.ts";

const CONNECTION = {};
/** Too many for a small read. */
const MANY_KEYS = Array.from({ length: 130 }, (_, at) => [`k${at}`, new Uint8Array(30)] as const);
const newRequester = () => ({ sender: "web", connection: CONNECTION, isOver: false });

/** The gateway of a follower. */
async function openGateway() {
  const cluster = new KeyedCluster();
  await cluster.ended(cluster.admin.floor());
  const leader = cluster.nodes.findIndex((node) => node.status().role === "leader");
  const [follower, other] = [(leader + 1) % 3, (leader + 2) % 3];
  const { client, port } = cluster.gateway(follower);
  await cluster.ended(client.floor());
  const stream = present(cluster.gatewayStreams[follower], "it has a stream");
  stream.sent.length = 0;
  const ended = <Answer>(call: Promise<Answer>) => cluster.ended(call);
  const failureOf = (call: Promise<unknown>) =>
    ended(call).then(
      () => undefined,
      (error: unknown) => (error instanceof KvdError ? error.failure : undefined),
    );
  return { cluster, client, port, stream, ended, failureOf, leader, follower, other };
}

t.test("calls are sent once and executed once, although the leader dies under them", async (t) => {
  const { cluster, client, stream, ended, leader } = await openGateway();
  const adding = Array.from({ length: 20 }, () => client.modify("n", { op: "incr" }));
  await cluster.runFor(20, () => stream.other.sent.length > 2);
  cluster.kill(leader);
  adding.push(client.modify("n", { op: "incr" }));
  await ended(Promise.all(adding));
  t.equal(stream.sent.length, adding.length);
  t.equal(Buffer.from((await ended(client.get("n"))).record?.value ?? []).toString(), "21");
});

t.test("without a majority, only a write that has left the node has an unknown outcome", async (t) => {
  const { cluster, client, failureOf, leader, other } = await openGateway();
  for (const index of [leader, other]) cluster.kill(index);
  t.match(await failureOf(client.put("k", "v")), { code: "timeout", outcome: "unknown" });
  t.match(await failureOf(client.put("k", "v")), { code: "no_leader", outcome: "not_applied" });
  t.match(await failureOf(client.get("k")), { outcome: "not_applied" });
});

t.test("a node that its disk has left behind refuses a read without waiting for the deadline", async (t) => {
  const { cluster, client, failureOf, follower } = await openGateway();
  Object.defineProperty(cluster.nodes[follower]?.groups[0], "isLeftBehind", { value: true });
  t.match(await failureOf(client.get("k")), { code: "behind", message: /stalled.*try another node$/ });
});

t.test("a call ends at its deadline although its node is silent", async (t) => {
  const { cluster, client, failureOf, follower } = await openGateway();
  cluster.kill(follower);
  t.match(await failureOf(client.put("k", "v")), { code: "timeout", outcome: "unknown" });
  t.match(await failureOf(client.get("k")), { code: "unavailable", outcome: "not_applied" });
});

t.test("the library follows a shard's move, and the port refuses sharded keys", async (t) => {
  const { cluster, client, port, ended, failureOf } = await openGateway();
  await ended(cluster.admin.shards.spread("s/", 2));
  const keys = Array.from({ length: 20 }, (_, index) => `s/${10 + index}`);
  for (const key of keys) await ended(client.put(key, key));
  await ended(cluster.admin.shards.settled());
  t.equal((await ended(client.count({ prefix: "s/" }))).count, keys.length);
  t.ok((await ended(client.get("s/17"))).record);
  t.match(await failureOf(port.read({ kind: "get", key: Buffer.from("s/17") })), {
    code: "bad_request",
    message: /sharded prefix/,
  });
});

t.test("an expected count under a sharded prefix spares a key that is created after it", async (t) => {
  const { cluster, client, ended, failureOf } = await openGateway();
  await ended(cluster.admin.shards.spread("s/", 2).then(() => cluster.admin.shards.settled()));
  await ended(client.put("s/counted", ""));
  const { change } = Caller.prototype;
  t.capture(Caller.prototype, "change", async function (this: Caller, ...asked: Parameters<typeof change>) {
    if (asked[0]().kind === "clear-range") await client.put("s/a", "");
    return change.apply(this, asked);
  });
  t.match(await failureOf(client.deleteRange({ prefix: "s/", expectedCount: 1 })), {
    code: "condition_failed",
  });
  t.ok((await ended(client.get("s/a"))).record);
});

t.test("the node begins little work while its gateway has not read the earlier answers", async (t) => {
  const { cluster, client, stream, ended } = await openGateway();
  let answers = 0;
  stream.other.unsentBytes = 2 ** 21;
  const count = () => client.count({ prefix: "k", requester: newRequester() }).then(() => answers++);
  const counting = Array.from({ length: 300 }, count);
  await cluster.runFor(300);
  t.ok(answers < 100, `${answers} were answered`);
  stream.other.unsentBytes = 0;
  await ended(Promise.all(counting));
  t.equal(answers, 300);
});

t.test("a renewal and a small read are answered, although the stream is full of answers", async (t) => {
  const { client, stream, ended } = await openGateway();
  const { leaseId } = await ended(client.grantLease({ ttlMs: 60_000 }));
  await ended(client.put("k", "v"));
  stream.other.unsentBytes = UNSENT_BYTES_MAX;
  t.match(await ended(client.keepLeaseAlive(leaseId)), { ttlMs: 60_000 });
  t.equal(await ended(client.getText("k")), "v");
});

t.test("large answers that a full stream has no room for still slow down later reads", async (t) => {
  const { cluster, client, stream, ended } = await openGateway();
  await ended(client.put("k", new Uint8Array(100_000)));
  stream.other.unsentBytes = UNSENT_BYTES_MAX;
  stream.other.sent.length = 0;
  const reading = Promise.all(
    Array.from({ length: 200 }, () => client.get("k", { requester: newRequester() })),
  );
  await cluster.runFor(100);
  t.same(stream.other.sent, []);
  // The gateway reads the stream, and then falls behind again.
  stream.other.unsentBytes = 0;
  await cluster.runFor(50);
  stream.other.unsentBytes = 2 ** 21;
  await cluster.runFor(400);
  t.ok(stream.other.sent.length < 50, `${stream.other.sent.length} were answered`);
  stream.other.unsentBytes = 0;
  await ended(reading);
});

t.test("polls get their changes only once the gateway has read the earlier answers", async (t) => {
  const { cluster, client, stream, ended } = await openGateway();
  const { revision } = await ended(client.put("k", "old"));
  const polls = Array.from({ length: 20 }, () =>
    client.changes({ prefix: "k", from: revision + 1, waitMs: 5000 }),
  );
  await cluster.runFor(100);
  stream.other.unsentBytes = 2 ** 23;
  stream.other.sent.length = 0;
  await ended(cluster.admin.put("k", "new"));
  await cluster.runFor(500);
  t.same(stream.other.sent, []);
  stream.other.unsentBytes = 0;
  for (const { changes } of await ended(Promise.all(polls))) t.match(changes, [{ revision: revision + 1 }]);
});

t.test("so do polls of the past, although they do not wait for changes", async (t) => {
  const { cluster, client, stream, ended } = await openGateway();
  const { revision } = await ended(client.put("k", "old"));
  await cluster.runFor(100);
  stream.other.unsentBytes = 2 ** 23;
  stream.other.sent.length = 0;
  const poll = client.changes({ prefix: "k", from: revision, waitMs: 0 });
  await cluster.runFor(500);
  t.same(stream.other.sent, []);
  stream.other.unsentBytes = 0;
  t.match((await ended(poll)).changes, [{ revision }]);
});

t.test("a repeated poll waits only for what is left of its time", async (t) => {
  const { client, cluster, ended, follower } = await openGateway();
  const { revision } = await ended(client.put("k", "v"));
  const state = present(cluster.nodes[follower]?.groups[0], "it has a root group").state;
  const refusal = failure("behind", "not_applied", "it has no state");
  Object.defineProperty(state, "refusal", { value: refusal, configurable: true });
  const polling = client.changes({ prefix: "k", from: revision + 1, waitMs: 2000, timeoutMs: 1500 });
  await cluster.runFor(2100);
  Reflect.deleteProperty(state, "refusal");
  t.same((await ended(polling)).changes, []);
});

t.test("a write to another group outlasts that group's leader", async (t) => {
  const { cluster, client, ended, follower } = await openGateway();
  await ended(cluster.admin.shards.spread("s/", 3));
  await ended(cluster.admin.shards.settled());
  const keys = Array.from({ length: 20 }, (_, index) => `s/${10 + index}`);
  await ended(Promise.all(keys.map((key) => client.put(key, "0"))));
  cluster.kill((follower + 1) % 3);
  await ended(Promise.all(keys.map((key) => client.modify(key, { op: "incr" }))));
  const { items } = await ended(client.range({ prefix: "s/" }));
  t.same(
    items.map(({ record }) => Buffer.from(record.value).toString()),
    keys.map(() => "1"),
  );
});

t.test("on a full stream a renewal overtakes long writes, and so does another sender's write", async (t) => {
  const { cluster, client, stream, ended } = await openGateway();
  const { leaseId } = await ended(client.grantLease({ ttlMs: 60_000 }));
  const put = (sender: string, bytes: number) =>
    client.put("k", new Uint8Array(bytes), { requester: { ...newRequester(), sender } });
  const sentKb = () => stream.sent.map((bytes) => Math.floor(bytes / 1000));
  stream.sent.length = 0;
  stream.unsentBytes = 2 ** 20;
  const putting = [...Array.from({ length: 4 }, () => put("hog", 2000)), put("other", 3000)];
  await ended(client.keepLeaseAlive(leaseId));
  await cluster.runFor(200);
  t.same(sentKb(), [0]);
  stream.unsentBytes = 0;
  await ended(Promise.all(putting));
  t.same(sentKb(), [0, 2, 3, 2, 2, 2]);
});

t.test("a long write that never fits into the stream is refused, and is not applied", async (t) => {
  const { client, stream, failureOf } = await openGateway();
  stream.unsentBytes = 2 ** 20;
  t.match(await failureOf(client.put("k", new Uint8Array(2000))), {
    code: "overloaded",
    outcome: "not_applied",
  });
});

t.test("a write that still waits is dropped when its caller has gone", async (t) => {
  const { cluster, client, stream, ended, failureOf } = await openGateway();
  stream.other.unsentBytes = 2 ** 21;
  const counting = Array.from({ length: 300 }, () =>
    client.count({ prefix: "k", requester: newRequester() }),
  );
  const putting = client.put("k", "v", { requester: { ...newRequester(), isOver: true } });
  t.match(await failureOf(putting), { outcome: "not_applied" });
  stream.other.unsentBytes = 0;
  await ended(Promise.all(counting));
  t.equal((await ended(cluster.admin.get("k"))).record, undefined);
});

t.test("a caller's second request does not wait behind the first requests of later callers", async (t) => {
  const { client, ended } = await openGateway();
  await ended(client.putAll(MANY_KEYS));
  const callers = 300;
  let begun = 0;
  const readTwice = async (): Promise<number> => {
    const options = { prefix: "k", requester: newRequester() };
    await client.count(options);
    begun++;
    await client.count(options);
    return begun;
  };
  const [begunAtFirstEnd = callers] = await ended(Promise.all(Array.from({ length: callers }, readTwice)));
  t.ok(begunAtFirstEnd < callers / 2, `${begunAtFirstEnd} callers had begun`);
});

t.test("long calls of many connections end one after the other, not all at the end", async (t) => {
  const cluster = new SlowCluster({ seed: 1, crypto: new SystemCrypto(), settle: settledPromises }, {});
  const [callers, pages] = [60, 5];
  const answersAtEnds: number[] = [];
  let answers = 0;
  const story = async () => {
    await cluster.host.sleep(2000);
    const client = cluster.gateway(present(cluster.members[0], "it has members")).client;
    await client.putAll(MANY_KEYS);
    const list = async () => {
      const options = { prefix: "k", timeoutMs: 20_000, requester: { ...newRequester(), connection: {} } };
      for (let page = 0; page < pages; page++, answers++) await client.range(options);
      answersAtEnds.push(answers);
    };
    await Promise.all(Array.from({ length: callers }, list));
  };
  await cluster.play(story());
  const early = answersAtEnds.filter((count) => count <= (callers * pages) / 2).length;
  t.ok(early > callers / 4, `${early} calls had ended at half time`);
});

t.test(
  "the pages of watchers that are behind wait in line, so another sender's call overtakes them",
  async (t) => {
    const { client, ended } = await openGateway();
    const { revision } = await ended(client.put("k", "v"));
    const watchers = 200;
    let pages = 0;
    const read = () => client.changes({ from: revision, requester: newRequester() }).then(() => pages++);
    const reading = Array.from({ length: watchers }, read);
    const requester = { ...newRequester(), sender: "other" };
    const pagesBefore = client.changes({ from: revision, requester }).then(() => pages);
    await ended(Promise.all(reading));
    t.ok((await pagesBefore) < watchers / 4, `${await pagesBefore} pages came first`);
  },
);

t.test("a busy gateway finishes the delete of a range after its caller has gone", async (t) => {
  const { client, ended } = await openGateway();
  const keys = SLOT_KEYS_MAX + 500;
  for (let first = 0; first < keys; first += 500) {
    const puts = Array.from({ length: 500 }, (_, index) => ({ put: `k${first + index}`, value: "" }));
    await ended(client.txn({ do: puts }));
  }
  const requester = newRequester();
  const deleting = client.deleteRange({ prefix: "k", requester });
  requester.isOver = true;
  const others = Array.from({ length: 100 }, () => client.deleteRange({ prefix: "other" }));
  const [{ count }] = await ended(Promise.all([deleting, ...others]));
  t.equal(count, keys);
});
