import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { connect } from "node:http2";
import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";
import t from "tap";
import { OPENING_MS } from "../../../../src/gateway/etcd/server/limits.ts";
import { Authority } from "../../../../src/system/certificates/authority.ts";
import { encodeFrame } from "../../../../src/system/etcd-protocol/codec.ts";
import { GrpcClient } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import { DAY_MS, issue } from "../../../framework/certificates/site.ts";
import { until } from "../../../framework/until.ts";
import { openEtcdApi } from "./listener-fixture.ts";

t.test("a connection that is silent, or speaks no known protocol, is closed", async (t) => {
  const { address, pending, metric, etcd, raw } = await openEtcdApi(t);
  const closed = (bytes: string | Buffer): Promise<unknown> => {
    const socket = connectTcp(address).on("error", () => {});
    socket.resume().write(bytes);
    return new Promise((resolve) => socket.on("close", resolve));
  };
  await Promise.all(["\0\0\0\0", "PRI * HTTP/9\r\n\r\n0123456789abcdef", Buffer.of(0x16, 3, 1)].map(closed));
  await etcd.call("KV.Put", {});
  const silent = Promise.all(["", "P", "PRI *"].map(closed));
  const opening = () => [...pending].filter(({ delayMs }) => delayMs === OPENING_MS);
  await until(
    "these wait, and an idle one",
    async () => metric("connections") === 5 && opening().length === 4,
  );
  for (const { action } of opening()) action();
  await silent;
  t.equal(await raw(encodeFrame("PutRequest", {})), "0 ", "the idle one has opened properly, and stays");
});

t.test("changed settings are acknowledged before any request", async (t) => {
  const session = connect((await openEtcdApi(t)).url, { settings: { enablePush: false } });
  await t.resolves(once(session, "localSettings"));
  session.destroy();
});

t.test("a listener with a list of hosts serves no other local address", async (t) => {
  const { address } = await openEtcdApi(t, { hosts: ["localhost", "127.0.0.2"] });
  const statusAt = (last: number) =>
    once(httpRequest(`http://127.0.0.${last}:${address.port}/version`).end(), "response").then(
      ([response]) => response.resume().statusCode,
      () => "closed",
    );
  t.strictSame(await Promise.all([1, 2, 3].map(statusAt)), [200, 200, "closed"]);
});

t.test(
  "with TLS, the listener prefers h2, serves JSON over it, refuses renegotiation, and drops untrusted clients",
  async (t) => {
    const root = issue("authority", "root");
    const [own, { pem }] = [issue("server", "n1", root).pem, issue("client", "app", root)];
    const tls = { ca: root.chain, cert: own, key: own };
    const { address, url, listener, isIdle } = await openEtcdApi(t, { tls });
    const options = { ...address, ca: root.chain, cert: pem, key: pem };
    const old = connectTls({ ...options, maxVersion: "TLSv1.2" });
    await once(old, "secureConnect");
    t.match(await new Promise((resolve) => old.on("error", resolve).resume().renegotiate({}, resolve)), {
      code: "ERR_SSL_NO_RENEGOTIATION",
    });
    old.destroy();
    const socket = connectTls({ ...options, ALPNProtocols: ["http/1.1", "h2"] });
    const session = connect(url, { createConnection: () => socket }).on("error", () => {});
    t.teardown(() => session.destroy());
    const post = (path: string) =>
      session
        .request({ ":method": "POST", ":path": path })
        .on("error", () => {})
        .end("{}");
    t.match((await post("/v3/kv/put").toArray()).join(""), /"revision":"7"/);
    const watch = post("/v3/watch");
    t.match(`${await once(watch, "data")}`, /"created":true/);
    listener.renewTls({ ...tls, ca: issue("authority", "next").chain });
    t.same(
      await post("/v3/kv/put")
        .toArray()
        .catch(() => []),
      [],
    );
    session.destroy();
    await isIdle();
  },
);

t.test("a connection ends when its client certificate expires", async (t) => {
  const authority = await Authority.create();
  const [ca, own] = [authority.trusted.join(""), await authority.forNode("n1", [])];
  const { url, world, listener } = await openEtcdApi(t, { tls: { ca, cert: own, key: own } });
  const clientFor = async (days: number): Promise<GrpcClient> => {
    const pem = await authority.forClient("app", "tag", days * DAY_MS);
    const etcd = new GrpcClient(url.replace("http", "https"), { ca, cert: pem, key: pem });
    t.teardown(() => etcd.close());
    return etcd;
  };
  const [short, long] = [await clientFor(1), await clientFor(3)];
  const end = short.stream("Watch.Watch")[Symbol.asyncIterator]().next();
  await until("the first stream", async () => world.calls[0]);
  long.stream("Watch.Watch");
  const other = await until("the second stream", async () => world.calls[1]);
  world.nowMs = 2 * DAY_MS;
  listener.sweep();
  await t.rejects(end, { code: "Unavailable" });
  await t.rejects(short.call("KV.Put", {}), { code: "Unavailable" }, "even if TLS accepts it again");
  t.equal(other.signal.aborted, false);
});

t.test("a TLS mismatch between client and port is reported with the client's address", async (t) => {
  const { pem } = issue("server", "n1", issue("authority", "root"));
  for (const [tls, reason] of [
    [undefined, /^127.0.0.1 it uses TLS, but this port does not/m],
    [{ cert: pem, key: pem, ca: pem }, /^127.0.0.1 .*this node's certificate/m],
  ] as const) {
    const { address, world } = await openEtcdApi(t, { tls });
    connectTls(address).on("error", () => {});
    await until("both clients have tried", async () => world.refused.length === (tls ? 2 : 1));
    t.match(world.refused.join("\n"), reason);
    t.equal(
      world.refused.some((line) => line.includes("use https://")),
      tls !== undefined,
    );
  }
});
