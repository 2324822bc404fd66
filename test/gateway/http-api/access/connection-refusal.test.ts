import { once } from "node:events";
import { createServer, request } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { Duplex } from "node:stream";
import t, { type Test } from "tap";
import {
  answerPlainHttp,
  refuseConnection,
} from "../../../../src/gateway/http-api/access/connection-refusal.ts";
import { TEST_CERT, TEST_KEY } from "../../../framework/certificates/certificate.ts";

/** A connection whose other side takes what comes and never closes. */
function connection() {
  let told = "";
  let act = (): void => undefined;
  const socket = new Duplex({
    autoDestroy: false,
    allowHalfOpen: true,
    read: () => undefined,
    write: (part: Buffer, _encoding, done) => {
      told += part.toString();
      done();
    },
  });
  const timers = {
    after: (_ms: number, action: () => void) => {
      act = action;
      return { cancel: () => undefined };
    },
  };
  return { socket, timers, told: () => told, letTimePass: () => act() };
}

t.test("invalid HTTP gets the reason, and its connection is closed", async (t) => {
  const { socket, timers, told, letTimePass } = connection();
  const error = Object.assign(new Error("Parse Error"), { code: "HPE_INVALID", reason: "Bad length" });
  refuseConnection(error, socket, timers);
  t.match(
    told(),
    /^HTTP\/1\.1 400 Bad Request\r\n.*Connection: close.*not a valid HTTP request: Bad length/s,
  );
  const [, body = ""] = told().split("\r\n\r\n");
  t.match(JSON.parse(body), { status: 400, code: "bad_request", outcome: "not_applied" });
  t.notOk(socket.destroyed, "it may be read");
  letTimePass();
  t.ok(socket.destroyed, "whether the other side has closed or not");
});

t.test("a head that is too large, and one that never ends, have statuses of their own", async (t) => {
  for (const [code, status, text] of [
    ["HPE_HEADER_OVERFLOW", 431, /as the body/],
    ["ERR_HTTP_REQUEST_TIMEOUT", 408, /timed out.*"retryable":true/],
    ["OTHER", 400, /not a valid HTTP request/],
  ] as const) {
    const { socket, timers, told } = connection();
    refuseConnection(Object.assign(new Error("x"), { code }), socket, timers);
    t.ok(told().startsWith(`HTTP/1.1 ${status} `));
    t.match(told(), text);
  }
});

t.test("a connection that is gone is not answered", async (t) => {
  const { socket, timers, told } = connection();
  refuseConnection(Object.assign(new Error("x"), { code: "ECONNRESET" }), socket, timers);
  t.ok(socket.destroyed);
  t.equal(told(), "");
});

/** A server that speaks TLS, and where it listens. */
async function listening(t: Test) {
  const server = createServer({ cert: TEST_CERT, key: TEST_KEY }, (_request, response) =>
    response.end("hello"),
  );
  const timers = { after: () => ({ cancel: () => undefined }) };
  answerPlainHttp(server, (error, connection) => refuseConnection(error, connection, timers));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** All that comes back for these bytes, until the other side ends. */
async function answerTo(port: number, bytes: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  let all = "";
  socket.on("data", (part: Buffer) => {
    all += part.toString("latin1");
  });
  socket.on("error", () => undefined);
  socket.write(bytes);
  await once(socket, "close");
  return all;
}

t.test("plain HTTP on a TLS port gets an explanation", async (t) => {
  const port = await listening(t);
  const answer = await answerTo(port, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
  t.match(answer, /^HTTP\/1\.1 400 Bad Request\r\n.*Connection: close.*this port uses TLS.*https:/s);
  t.notMatch(await answerTo(port, "nonsense\r\n\r\n"), /HTTP/, "what is neither gets no answer of HTTP");
});

t.test("TLS is answered, also on a new connection after a plain one", async (t) => {
  const port = await listening(t);
  for (let round = 0; round < 2; round++) {
    await answerTo(port, "GET / HTTP/1.0\r\n\r\n");
    const asked = request({ port, host: "127.0.0.1", ca: TEST_CERT, agent: false });
    asked.end();
    const [response] = await once(asked, "response");
    t.equal(response.statusCode, 200);
    response.resume();
    await once(response, "end");
  }
});
