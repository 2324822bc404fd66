import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import t, { type Test } from "tap";
import { WebSocketServer } from "ws";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { openClient } from "../../src/client/open.ts";
import { text } from "../../src/client/text.ts";
import { Balancer } from "../framework/clusters/balancer.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { PATIENT } from "../framework/clusters/with-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { runWith } from "../framework/processes/run-at.ts";
import { until } from "../framework/until.ts";
import { skipWithout, startBehindProxies } from "./proxy.ts";

const cluster = await startCluster(t, { hasHttp: true, isEncrypted: true });

async function behindBalancer(t: Test) {
  const balancer = await new Balancer(cluster.urls()).start();
  t.teardown(() => balancer.stop());
  return { balancer, client: await cluster.client({ endpoints: [{ host: balancer.url, port: 0 }] }) };
}

await t.test(
  "the URL of any one node reaches all members, which are shown at their own addresses",
  async (t) => {
    for (const url of cluster.urls()) {
      const { status, stdout } = await cluster.kvadm("status", "-E", url);
      t.equal(status, 0);
      for (const endpoint of cluster.endpoints())
        t.match(stdout, new RegExp(`${endpoint} +(?:leader|follower)`));
    }
  },
);

await t.test("writes apply once, and a watch and a lock survive, while connections are cut", async (t) => {
  const { balancer, client } = await behindBalancer(t);
  const lock = await client.lock("job", { ttlMs: 60_000 });
  const { revision } = await client.put("count", "0");
  const watch = client.watch({ key: "count", from: revision + 1 });
  let done = 0;
  const add = async () => {
    for (; balancer.connections < 8; done++) await client.modify("count", { op: "incr" });
  };
  const adding = Promise.all([add(), add(), add()]);
  for (let cuts = 1; cuts < 8; cuts++) {
    const before = done;
    await until("writes go on", async () => done > before + 5 || balancer.connections >= 8);
    balancer.cut();
  }
  await adding;
  t.equal(await client.getText("count"), `${done}`);
  const seen: number[] = [];
  for await (const event of watch)
    if (event.kind === "put" && seen.push(Number(text(event.record.value))) === done) break;
  t.strictSame(
    seen,
    Array.from({ length: done }, (_, at) => at + 1),
  );
  t.match(await client.lockHolder("job"), { holder: { token: lock.token } });
  await lock.release();
});

await t.test("a connection that has gone silent is replaced", async (t) => {
  const { balancer, client } = await behindBalancer(t);
  await client.put("silent", "1");
  balancer.freeze();
  t.equal(await client.getText("silent"), "1");
  t.ok(balancer.connections > 1);
});

await t.test("a slow path carries each byte about once, and shows no value or secret", async (t) => {
  const { balancer, client } = await behindBalancer(t);
  balancer.records = true;
  await client.put("warm", "");
  balancer.bytesPerMs = 200;
  const value = "top secret ".repeat(55_000);
  await client.put("large", value);
  t.equal(await client.getText("large"), value);
  const secret = readFileSync(cluster.keyFile!, "utf8").trim().split(".").at(-1)!;
  for (const chunks of Object.values(balancer.seen)) {
    const bytes = Buffer.concat(chunks);
    t.ok(bytes.length < 2 * value.length, `${bytes.length} bytes`);
    t.notOk(bytes.includes("top secret") || bytes.includes(secret));
  }
});

await t.test("a gateway whose node is frozen still leads to the others", async (t) => {
  const { servedBy } = await (await cluster.client()).put("frozen", "1");
  const { id, url } = cluster.list().find(({ id }) => id !== servedBy)!;
  cluster.pause(id);
  t.teardown(() => cluster.resume(id));
  t.match(await cluster.kvcli("get", "frozen", "-E", url), { status: 0 });
});

await t.test("the members may arrive in one piece with the upgrade", async (t) => {
  const sockets = new WebSocketServer({ noServer: true });
  const server = createServer().on("upgrade", (request, stream, head) => {
    stream.cork();
    sockets.handleUpgrade(request, stream, head, (socket) => {
      socket.send('[{"id":1,"endpoint":"10.0.0.1:7400"}]');
      socket.on("message", () => server.emit("hello"));
    });
    stream.uncork();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const client = await openClient({
    endpoints: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  client.get("a", PATIENT).catch(() => {});
  t.ok(await once(server, "hello"));
  client.close();
});

await t.test("the next URL takes over from one that is down", async (t) => {
  t.match(await cluster.kvcli("put", "a", "1", "-E", `http://127.0.0.1:1,${cluster.urls()[0]}/`), {
    status: 0,
  });
});

await t.test("each mistake in a URL has its own message", async (t) => {
  const [url = ""] = cluster.urls();
  const failureOf = async (endpoints: string, message: RegExp, status = 3) =>
    t.match(
      await until(`${endpoints} is explained`, async () => {
        const result = await runWith(KVCLI, ["get", "a", "-E", endpoints, "--timeout", "500ms"]);
        return !result.stderr.includes("no connection yet") && result;
      }),
      { status, stderr: message },
    );
  await failureOf(`${url}/elsewhere`, /404 Not Found: use the URL of a node's HTTP port/);
  await failureOf(url.replace("http", "https"), /does not use TLS/);
  await failureOf("http://127.0.0.1:1", /ECONNREFUSED/);
  await failureOf("127.0.0.1:1", /where UDP is blocked.*https:/);
  await failureOf(`${url},127.0.0.1`, /both URLs and UDP addresses/, 2);
  await failureOf("http://user:password@127.0.0.1", /is not http\[s\]:/, 2);
});

await t.test(
  "nginx and HAProxy work as the manual has them",
  { skip: skipWithout("nginx", "haproxy") },
  async (t) => {
    const { cluster, nodes, fromManual } = await startBehindProxies(t, 1);
    const caFile = cluster.certificateFiles!.authority;
    const environment = { KVD_KEY_FILE: cluster.keyFile!, KVD_TIMEOUT: "60s" };
    const direct = `https://${nodes[0]}`;
    t.match(await runWith(KVCLI, ["put", "a", "1", "-E", direct, "--ca-file", caFile], environment), {
      status: 0,
    });
    await until("an unknown CA is explained", async () => {
      const { stderr } = await runWith(KVCLI, ["get", "a", "-E", direct, "--timeout", "1s"], environment);
      return /not from a trusted CA.*--ca-file/.test(stderr);
    });
    for (const proxy of ["nginx", "haproxy"] as const) {
      // The admin's certificate stands in for that of the site.
      const untrusting = { ...environment, NODE_TLS_REJECT_UNAUTHORIZED: "0" };
      const argv = ["get", "a", "-E", `https://${await fromManual(proxy)}`];
      t.match(
        await runProgram("kvcli", argv, { environment: untrusting }),
        { status: 0, stdout: "1" },
        proxy,
      );
    }

    const asked: string[] = [];
    const forward = createServer().on("connect", ({ url = "" }, socket) => {
      asked.push(url);
      const node = connect(Number(new URL(direct).port), "127.0.0.1").on("error", () => {});
      socket.on("error", () => {}).write("HTTP/1.1 200 OK\r\n\r\n");
      socket.pipe(node).pipe(socket);
    });
    await once(forward.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => forward.close());
    const HTTPS_PROXY = `http://127.0.0.1:${(forward.address() as AddressInfo).port}`;
    const proxied = {
      ...environment,
      HTTPS_PROXY,
      https_proxy: HTTPS_PROXY,
      NO_PROXY: "",
      no_proxy: "",
      KVD_CA_FILE: caFile,
    };
    t.match(await runProgram("kvcli", ["get", "a", "-E", "https://kvd.internal"], { environment: proxied }), {
      stdout: "1",
    });
    t.equal(asked[0], "kvd.internal:443");
  },
);
