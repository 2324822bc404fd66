import { once } from "node:events";
import { connect, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer } from "node:net";
import { text } from "node:stream/consumers";
import t from "tap";
import { openHttp2 } from "../../../src/etcd/server/http2-opening.ts";
import { SystemTimers } from "../../../src/io/system-timers.ts";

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
