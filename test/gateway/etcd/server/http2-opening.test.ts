import { once } from "node:events";
import { connect, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import t from "tap";
import { openHttp2 } from "../../../../src/gateway/etcd/server/http2-opening.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";

t.test(
  "a client that waits before its first request gets one acknowledgement, and its pings back",
  async (t) => {
    const echo = createHttp2Server((request, response) => request.pipe(response));
    const port = createServer((socket) =>
      openHttp2(
        socket.on("error", () => {}),
        new SystemTimers(),
        (connection) => echo.emit("connection", connection),
      ),
    ).listen(0, "127.0.0.1");
    await once(port, "listening");
    const client = connect(`http://127.0.0.1:${(port.address() as AddressInfo).port}`);
    t.teardown(() => {
      client.destroy();
      port.close();
    });
    await once(client, "localSettings");
    t.equal(await new Promise((resolve) => client.ping(resolve)), null);

    const opened = once(echo, "session");
    const headers = { ":method": "POST", ":authority": "#initially=[127.0.0.1:2379]" };
    const body = "x".repeat(1_000_000);
    t.equal((await text(client.request(headers).end(body))).length, body.length);
    const [session] = await opened;
    client
      .request(headers)
      .on("error", () => {})
      .on("data", () => client.destroy())
      .end(body);
    await t.resolves(
      new Promise((resolve) => session.once("close", resolve)),
      "the session ends with its client",
    );
  },
);

t.test("an opened connection has no listener that keeps its first frames", async (t) => {
  const socket = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() });
  t.teardown(() => socket.destroy());
  socket.push(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  socket.push(Buffer.from("000006040000000000000200000000000000040100000000", "hex"));
  await new Promise((resolve) => openHttp2(socket as Socket, new SystemTimers(), resolve));
  t.same([socket.listenerCount("close"), socket.listenerCount("readable")], [0, 0]);
});

t.test("Node gets the connection only after the etcd listener's own writes have ended", async (t) => {
  const slow = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => void setImmediate(done) });
  t.teardown(() => slow.destroy());
  const [settings, acknowledgement] = ["000006040000000000000200000000", "000000040100000000"];
  slow.push("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  slow.push(settings + acknowledgement, "hex");
  const unwritten = new Promise((resolve) =>
    openHttp2(slow as Socket, new SystemTimers(), () => resolve(slow.writableLength)),
  );
  t.equal(await unwritten, 0);
});
