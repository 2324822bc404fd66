// What etcd's clients see when the history ages, a process freezes, or the majority is lost.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { bytesOf } from "../../src/client/arguments/key-bytes.ts";
import { KEY_BYTES_MAX, SLOT_KEYS_MAX } from "../../src/core/base/limits.ts";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { eventTexts, textOf, under, Watcher } from "../framework/etcd/watcher.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { until } from "../framework/until.ts";

const key = bytesOf("k");
const soon = <Answer>(call: () => Promise<Answer>): Promise<Answer> =>
  until("an answer", () => call().catch(() => undefined));

t.test("the etcd listener of one node", async (t) => {
  const { cluster, etcd, client, url } = await ownEtcdApi(t, { startArguments: ["--history-age", "1s"] });
  const currentRevision = async () => (await etcd.call("KV.Range", { key })).header?.revision ?? 0;

  await t.test(
    "a quiet watch resumes, because age discards only what etcd's clients have compacted",
    async (t) => {
      const { revision: startRevision } = await client.put("other", "1");
      await client.put("other", "2");
      await sleep(1100);
      await etcd.call("KV.Compact", { revision: startRevision });
      t.equal(
        await until("a compaction", async () => (await client.floor()).compacted || undefined),
        startRevision - 1,
      );
      const watcher = new Watcher(etcd);
      await watcher.create({ ...under("quiet"), startRevision });
      await client.put("quiet/a", "1");
      t.same(eventTexts(await watcher.next()), ["PUT quiet/a=1"]);
    },
  );

  await t.test("the current revision can be watched after all history was discarded", async (t) => {
    const { compacted } = await client.compact(await currentRevision());
    await until("an empty revision", async () => (await currentRevision()) > compacted);
    const watcher = new Watcher(etcd);
    await watcher.create({ key, startRevision: await currentRevision() });
    t.equal((await client.put(key, "1")).revision, compacted + 2);
    t.same(eventTexts(await watcher.next()), ["PUT k=1"]);
  });

  await t.test("a key that is too long to exist is absent, and may bound a range", async (t) => {
    const longest = "m".repeat(KEY_BYTES_MAX);
    const long = bytesOf(`${longest}mmm`);
    const watcher = new Watcher(etcd);
    t.match(await watcher.create({ key: long }), { created: true, canceled: false });
    await client.put(longest, "1");
    const ranges = [
      { key: long },
      { key: long, rangeEnd: bytesOf("n") },
      { key: bytesOf("m"), rangeEnd: long },
    ];
    const answers = await Promise.all(ranges.map((range) => etcd.call("KV.Range", range)));
    t.same(
      answers.map(({ count }) => count),
      [0, 0, 1],
    );
    t.equal((await etcd.call("KV.DeleteRange", { key: long })).deleted, 0);
    const reply = await etcd.call("KV.Txn", {
      compare: [{ key: long, target: "VERSION", version: 0 }],
      success: [{ requestRange: { key: long } }, { requestDeleteRange: { key: long } }],
    });
    t.match(reply, {
      succeeded: true,
      responses: [{ responseRange: { count: 0 } }, { responseDeleteRange: { deleted: 0 } }],
    });
    t.same((await watcher.drain()).events, {});
    await t.rejects(etcd.call("KV.Put", { key: long }), { message: "etcdserver: request is too large" });
  });

  await t.test("a delete that has begun ends, although its deadline passes", async (t) => {
    const total = 3 * SLOT_KEYS_MAX;
    // A count may have to wait until the whole delete is applied.
    const count = async () => (await client.count({ prefix: "many/", timeoutMs: 300_000 })).count;
    for (let first = 0; first < total; first += 1000)
      await client.putAll(Array.from({ length: 1000 }, (_, index) => [`many/${first + index}`, ""]));
    for (let timeoutMs = 10; (await count()) === total; timeoutMs *= 2)
      await etcd.call("KV.DeleteRange", under("many"), { timeoutMs }).catch(() => undefined);
    await t.resolves(until("no key is left", async () => (await count()) === 0));
  });

  await t.test("while its node is frozen, it sends its clients away", async (t) => {
    const watcher = new Watcher(etcd, { hasleader: "true" });
    await watcher.create({ key });
    cluster.pause("n1");
    await t.rejects(watcher.next(), { code: "Unavailable", message: "etcdserver: server stopped" });
    await t.rejects(once(get(`${url}/version`), "response"), { code: /^(ECONNRESET|EPIPE)$/ });
    cluster.resume("n1");
    await t.resolves(soon(currentRevision));
  });

  await t.test("doctor shows a frozen etcd listener", async (t) => {
    const { pid, endpoint } = cluster.list()[0]!;
    const listener = childrenOf(pid!)[0]!;
    process.kill(listener, "SIGSTOP");
    t.teardown(() => process.kill(listener, "SIGCONT"));
    const metrics = async () => (await client.status(cluster.addresses()[0]!)).measures?.figures;
    await until("the node notices", async () => (await metrics())?.get("etcd_up") === 0);
    const { stdout } = await runProgram("kvadm", ["doctor", "--endpoints", endpoint, "--timeout", "60s"]);
    t.match(stdout, "n1: its etcd listener is frozen");
  });
});

t.test("the etcd listener of an encrypted node without a majority", async (t) => {
  const { cluster, etcd, client, url } = await ownEtcdApi(t, { nodes: 2, isEncrypted: true });
  const { revision: startRevision } = await client.put(key, "1");
  await soon(() => etcd.call("KV.Range", { key }));
  const strict = new Watcher(etcd, { hasleader: "true" });
  await strict.create({ key });
  await cluster.kill("n2");
  await t.rejects(strict.next(), { message: "etcdserver: no leader" });

  await t.test("it serves serializable reads to its principals, and no other reads", async (t) => {
    const read = { key, serializable: true };
    t.equal(textOf((await etcd.call("KV.Range", read)).kvs[0]?.value), "1");
    const compare = [{ key, target: "VALUE", value: bytesOf("1") }] as const;
    t.match(await etcd.call("KV.Txn", { compare, success: [{ requestRange: read }] }), {
      succeeded: true,
      responses: [{ responseRange: { count: 1 } }],
    });
    await t.rejects(etcd.call("KV.Range", { key }, { timeoutMs: 300 }));
    const other = new GrpcClient(url, { ca: readFileSync(cluster.certificateFiles!.authority) });
    t.teardown(() => other.close());
    await t.rejects(other.call("KV.Range", read, { metadata: { token: "admin.wrong" } }));
    await other.authenticate("admin", readFileSync(cluster.keyFile!, "utf8").trim());
    t.equal((await other.call("KV.Range", read)).count, 1);
  });

  await t.test("a watch that asks for no leader gets the past, and goes on after the outage", async (t) => {
    const watcher = new Watcher(etcd);
    await watcher.create({ ...under("quiet"), startRevision });
    await watcher.create({ key, startRevision });
    t.same(eventTexts(await watcher.next()), ["PUT k=1"]);
    const progress = watcher.drain();
    cluster.start("n2");
    t.equal((await progress).revision, startRevision);
    await client.put(key, "2");
    t.same(eventTexts(await watcher.next()), ["PUT k=2"]);
  });
});
