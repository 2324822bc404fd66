import { EventEmitter, once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { connect, Socket } from "node:net";
import { Readable } from "node:stream";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import t, { type Test } from "tap";
import { Account } from "../../../src/core/admission/account.ts";
import {
  PIECE_MS,
  REQUEST_BYTES_MAX,
  RESPONSE_BYTES_MAX,
  SHARED_BYTES_MAX,
} from "../../../src/core/admission/gateway-memory.ts";
import { Transfer } from "../../../src/gateway/http-api/transfer.ts";
import { simulatedGateway } from "./simulated-gateway.ts";

const SENDER = "127.0.0.1";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

function liveBytes(): number {
  // The second collection waits until the buffers that the first one found dead are freed.
  collect();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function setUp(t: Test) {
  const simulated = simulatedGateway(t);
  const { gateway, world, intake } = simulated;
  const responses: WeakRef<object>[] = [];
  gateway.app.addHook("preHandler", async (_, { raw }) => void responses.push(new WeakRef(raw)));
  const address = await gateway.listen({ host: SENDER, port: 0 });
  t.teardown(() => gateway.app.server.closeAllConnections());
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await world.run(1).then(() => new Promise(setImmediate));
  };
  const other = new Account(intake.memory, { sender: SENDER, copies: 1 });
  return { ...simulated, memory: intake.memory, address, responses, until, other };
}

t.test("a stalled reader is disconnected only when another request waits for its memory", async (t) => {
  const { client, world, memory, address, until, other } = await setUp(t);
  // As JSON, these exceed the kernel's buffers.
  for (const key of ["a", "b"]) await world.resolve(client.put(key, new Uint8Array(1_500_000)));
  let response: IncomingMessage | undefined;
  get({ ...address, path: "/v1/kv?max_bytes=4000000", agent: false }, (stalled) => {
    response = stalled.on("error", () => {});
  });
  await until(() => response !== undefined);
  await world.run(5 * PIECE_MS);
  t.ok(memory.heldBytes > 12_000_000, "it counts with its copies");
  other.answers.charge(RESPONSE_BYTES_MAX);
  using waiting = new Account(memory, { sender: SENDER, copies: 1 }).reserve();
  waiting.wait(2 ** 21, () => undefined);
  await until(() => memory.heldBytes === RESPONSE_BYTES_MAX);
  await t.rejects(async () => response?.toArray());
});

t.test("a client that leaves before a long response begins is no fault of the gateway", async (t) => {
  const { gateway, faults } = simulatedGateway(t);
  const failed = Promise.withResolvers();
  gateway.app.addHook("onError", async (_request, _reply, error) => failed.resolve(error));
  gateway.app.post("/long", async ({ socket }) => new Readable({ read: () => socket.destroy() }));
  const { port } = await gateway.listen({ host: SENDER, port: 0 });
  await t.rejects(fetch(`http://${SENDER}:${port}/long`, { method: "POST", body: "x" }));
  t.match(await failed.promise, { code: "ERR_STREAM_PREMATURE_CLOSE" });
  await new Promise(setImmediate);
  t.same(faults, []);
});

t.test("a slow reader of a failing stream still gets the line that reports the error", async (t) => {
  const { memory } = await setUp(t);
  const reply = { request: { socket: new Socket() }, raw: new EventEmitter() };
  const transfer = new Transfer(reply as never, SENDER, memory, { after: () => ({ cancel() {} }) });
  async function* lines() {
    yield* ["item\n", "error\n"];
    throw new Error("compacted");
  }
  const received: string[] = [];
  await t.rejects(async () => {
    for await (const piece of transfer.body(lines())) {
      received.push(`${piece}`);
      await new Promise(setImmediate);
    }
  }, /compacted/);
  t.equal(received.join(""), "item\nerror\n");
});

t.test("a body that has no room gets a 503, and a small one is served", async (t) => {
  const { ask, other } = await setUp(t);
  other.receive(REQUEST_BYTES_MAX);
  t.match(await ask("PUT /v1/kv/a", { body: "x".repeat(10_000) }), {
    status: 503,
    json: { retryable: true },
  });
  t.match(await ask("PUT /v1/kv/a", { body: "x" }), { status: 201 });
});

t.test("a chunked body counts as it arrives, and gets a 503 once it has no room", async (t) => {
  const { memory, address, until, other } = await setUp(t);
  const socket = connect(address).on("error", () => {});
  let response = "";
  socket.on("data", (data) => {
    response += data;
  });
  const head = `PUT /v1/kv/a HTTP/1.1\r\nHost: ${SENDER}\r\nTransfer-Encoding: chunked\r\n\r\n`;
  const chunk = `2000\r\n${"x".repeat(0x2000)}\r\n`;
  socket.write(`${head}${chunk}0\r\n\r\n`);
  await until(() => response !== "" && memory.heldBytes === 0);
  t.match(response, /^HTTP.1.1 201/);
  socket.write(head + chunk);
  await until(() => memory.heldBytes > 0);
  t.equal(memory.heldBytes, 0x2000);
  other.receive(REQUEST_BYTES_MAX);
  socket.write(chunk);
  await until(() => /HTTP.1.1 [45]/.test(response));
  t.match(response, /HTTP.1.1 503/);
});

t.test("watchers get a 503 once the memory is full, while a new client can still read", async (t) => {
  const { memory, address, until } = await setUp(t);
  const request = async (path: string) => {
    let response: IncomingMessage | undefined;
    const headers = {
      accept: path.includes("watch") ? "text/event-stream" : "*/*",
      connection: "keep-alive",
    };
    get({ ...address, path, headers, agent: new Agent({ keepAlive: true }) }, (begun) => {
      response = begun.on("error", () => {}).resume();
    });
    await until(() => response !== undefined);
    return response!;
  };
  const watcher = await request("/v1/watch?key=a");
  const watcherBytes = memory.clientBytes;
  t.ok(watcherBytes > 40_000, "an idle stream counts");
  const others = memory.count(SHARED_BYTES_MAX - watcherBytes);
  t.match(await request("/v1/watch?key=a"), { statusCode: 503, headers: { "retry-after": /^\d+$/ } });
  t.match(await request("/v1/kv/a"), { statusCode: 404, headers: { connection: "close" } });
  const connections = memory.count(SHARED_BYTES_MAX);
  await once(
    connect(address)
      .on("error", () => {})
      .resume(),
    "close",
  );
  for (const counted of [connections, others]) counted[Symbol.dispose]();
  watcher.destroy();
  await until(() => memory.clientBytes === 0);
  t.equal((await request("/v1/watch?key=a")).statusCode, 200);
});

t.test("stalled and pipelined uploads free their memory", async (t) => {
  const { memory, address, until, other } = await setUp(t);
  const socket = connect(address).on("error", () => {});
  socket.write(`GET /v1/watch?key=a HTTP/1.1\r\nHost: ${SENDER}\r\n\r\n`);
  const upload = `PUT /v1/kv/a HTTP/1.1\r\nHost: ${SENDER}\r\nContent-Length: 50000\r\n\r\n`;
  socket.write(upload);
  await until(() => memory.heldBytes === 50_000);
  socket.destroy();
  await until(() => memory.heldBytes === 0);
  const stalled = connect(address).on("error", () => {});
  stalled.resume().write(upload);
  await until(() => memory.heldBytes === 50_000);
  other.receive(REQUEST_BYTES_MAX);
  await Promise.all([once(stalled, "close"), until(() => memory.heldBytes === REQUEST_BYTES_MAX)]);
  t.pass();
});

t.test(
  "a finished request leaves nothing behind, although it has outlived a garbage collection",
  async (t) => {
    const { client, world, address, responses, until } = await setUp(t);
    let finished = 0;
    for (let count = 0; count < 5; count++)
      get({ ...address, path: "/v1/watch?key=a&from=1", agent: false }, (response) =>
        response.resume().on("close", () => finished++),
      );
    await until(() => responses.length === 5);
    await world.run(100);
    collect();
    await world.resolve(client.put("a", "1"));
    await until(() => finished === 5);
    // The simulation keeps canceled timers until they are due.
    await world.run(60_000);
    await new Promise(setImmediate);
    collect();
    t.ok(responses.filter((response) => response.deref()).length <= 1);
  },
);

for (const accept of ["text/event-stream", "application/x-ndjson"])
  t.test(`a waiting watch keeps nothing of its last change: ${accept}`, async (t) => {
    const { client, world, address, responses, until } = await setUp(t);
    const [watchers, value] = [20, new Uint8Array(500_000).fill(0x61)];
    let bytes = 0;
    for (let count = 0; count < watchers; count++)
      get({ ...address, path: "/v1/watch?key=a&from=1", headers: { accept }, agent: false }, (response) =>
        response.on("error", () => {}).on("data", ({ length }) => (bytes += length)),
      );
    await until(() => responses.length === watchers);
    const before = liveBytes();
    await world.resolve(client.put("a", value));
    await until(() => bytes > watchers * value.length);
    await world.run(10);
    await new Promise(setImmediate);
    const kept = liveBytes() - before;
    t.ok(kept < (watchers * value.length) / 2, `${kept} bytes are kept`);
  });
