import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import t, { type Test } from "tap";
import { WebSocket } from "ws";
import { CLIENT_BYTES, SHARED_BYTES_MAX } from "../../../../src/core/admission/gateway-memory.ts";
import { Intake } from "../../../../src/core/admission/intake.ts";
import { HELLO_BYTES } from "../../../../src/core/transport/handshake/handshake.ts";
import { relayKeyOf, unwrapHello } from "../../../../src/core/transport/handshake/relayed-hello.ts";
import { PACKET_TYPE, PACKET_VERSION } from "../../../../src/core/transport/packets/packet.ts";
import { encodeRelayed, RELAY_PATH } from "../../../../src/core/transport/relay-messages.ts";
import {
  DatagramRelay,
  type RelayOptions,
  UNLINKED_MAX,
} from "../../../../src/gateway/process/relay/datagram-relay.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SystemTimers } from "../../../../src/system/io/system-timers.ts";
import { until } from "../../../framework/until.ts";

const crypto = new SystemCrypto();
const CLUSTER_KEY = new Uint8Array(32).fill(7);
const CONNECTIONS_MAX = 100;

const packet = (type: number, bytes = HELLO_BYTES) =>
  Uint8Array.of(PACKET_VERSION, type, ...new Uint8Array(bytes - 2));

/** A relay whose only member is a socket. The test runs its sweeps. */
async function setUp(t: Test, options: Partial<RelayOptions> = {}) {
  const member = createSocket("udp4").bind(0, "127.0.0.1");
  await once(member, "listening");
  const received: { datagram: Buffer; port: number }[] = [];
  member.on("message", (datagram, { port }) => received.push({ datagram, port }));
  const view = {
    status: { id: 1 },
    members: [],
    relayKey: relayKeyOf(CLUSTER_KEY, crypto),
  } as unknown as NodeView;
  const node = { view, listeners: new Set<() => void>(), look: async () => view, hasLeader: true };
  const sweeps: (() => void)[] = [];
  const timers = Object.assign(new SystemTimers(), {
    every: (_ms: number, sweep: () => void) => ({ cancel: () => {}, at: sweeps.push(sweep) }),
  });
  const intake = new Intake(timers);
  const address = { host: "127.0.0.1", port: member.address().port };
  const relay = new DatagramRelay(
    { address, openHost: undefined, isEncrypted: true, ...options },
    { node, intake, timers, crypto },
  );
  const shouldUpgradeCallback = (request: IncomingMessage) => relay.accepts(request);
  const server = createServer({ shouldUpgradeCallback }, (_, response) => response.writeHead(403).end());
  server.maxConnections = CONNECTIONS_MAX;
  relay.serve(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => {
    relay.close();
    server.close().closeAllConnections();
    member.close();
  });
  /** Resolves to undefined if it is refused. */
  const open = async (headers = {}, localAddress = "127.0.0.9") => {
    const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}${RELAY_PATH}`;
    const socket = new WebSocket(url, { headers, localAddress });
    return once(socket, "message").then(
      () => socket.on("error", () => {}),
      () => undefined,
    );
  };
  const sweep = (times: number) => Array.from({ length: times }, () => sweeps[0]?.());
  return { member, received, node, server, memory: intake.memory, open, sweep };
}

t.test(
  "only a client's packets are relayed, only to members, and a hello gets its true source",
  async (t) => {
    const { received, open } = await setUp(t);
    const socket = (await open({ "X-Forwarded-For": "10.0.0.1" }))!;
    for (const id of [0, 2, 65_535]) socket.send(encodeRelayed(id, packet(PACKET_TYPE.hello)));
    socket.send(encodeRelayed(1, packet(PACKET_TYPE.data)));
    for (const type of [PACKET_TYPE.reply, PACKET_TYPE.hint, PACKET_TYPE.relayedHello])
      socket.send(encodeRelayed(1, packet(type)));
    for (const message of [new Uint8Array(0), Uint8Array.of(0, 1), "text"]) socket.send(message);
    socket.send(encodeRelayed(1, packet(PACKET_TYPE.hello, 2 * HELLO_BYTES)));
    socket.send(encodeRelayed(1, packet(PACKET_TYPE.sealedHello)));
    const { datagram } = await until("a datagram has arrived", async () => received[0]);
    t.ok(
      datagram.includes(Buffer.from(packet(PACKET_TYPE.sealedHello))),
      "the first is the last that was sent",
    );
    const from = { host: "127.0.0.1", port: 1 };
    t.strictSame(unwrapHello(datagram, from, [new Uint8Array(32), CLUSTER_KEY], crypto)?.[1], {
      ...from,
      client: "127.0.0.9",
    });
    t.equal(unwrapHello(datagram, from, [new Uint8Array(32)], crypto), undefined, "another cluster's key");
    t.equal(
      unwrapHello(Buffer.concat([datagram, Buffer.from("9")]), from, [CLUSTER_KEY], crypto),
      undefined,
      "another address",
    );
  },
);

t.test("a web page is refused, and so is everyone if only the HTTP port has authentication", async (t) => {
  const { open } = await setUp(t, { isEncrypted: false, openHost: "127.0.0.1" });
  t.ok(await open());
  for (const Origin of ["https://example.com", "null", "http://127.0.0.1"])
    t.notOk(await open({ Origin }), Origin);
  t.notOk(await open({ Host: "rebound.example.com" }));
  t.notOk(await (await setUp(t, { isEncrypted: false })).open());
});

t.test("a client counts against the gateway's memory and connections, also with its backlog", async (t) => {
  const { member, received, server, memory, open } = await setUp(t);
  const socket = (await open())!;
  t.same([memory.clientBytes, server.maxConnections], [CLIENT_BYTES.relay, CONNECTIONS_MAX - 1]);
  socket.send(encodeRelayed(1, packet(PACKET_TYPE.hello)));
  const { port } = await until("a datagram has arrived", async () => received[0]);
  socket.pause();
  const large = packet(PACKET_TYPE.data, 60_000);
  for (let sent = 0; sent < 1_000; sent++) {
    member.send(large, port, "127.0.0.1");
    await new Promise(setImmediate);
  }
  t.ok(memory.clientBytes > 2 ** 20 && memory.clientBytes < 3 * 2 ** 20, `${memory.clientBytes} bytes`);
  {
    using _ = memory.count(SHARED_BYTES_MAX);
    t.notOk(await open());
  }
  socket.terminate();
  await until(
    "all is returned",
    async () => memory.clientBytes === 0 && server.maxConnections === CONNECTIONS_MAX,
  );
});

t.test("anonymous connections displace each other, and none exceeds the descriptors", async (t) => {
  const { server, open } = await setUp(t);
  server.maxConnections = 3;
  const bystander = (await open({}, "127.0.0.8"))!;
  t.notOk(await open());
  server.maxConnections += 2 * UNLINKED_MAX;
  const first = (await open())!;
  for (let count = 2; count < UNLINKED_MAX; count++) await open();
  t.equal(first.readyState, WebSocket.OPEN);
  await Promise.all([open(), once(first, "close")]);
  t.equal(bystander.readyState, WebSocket.OPEN);
});

t.test("a connection ends if it has no link, or its node has no leader", async (t) => {
  const { node, open, sweep } = await setUp(t);
  const [flooding, idle] = [(await open())!, (await open())!];
  for (let sent = 0; sent < 300; sent++) flooding.pong();
  await once(flooding, "close");
  sweep(8);
  idle.ping();
  await once(idle, "pong");
  sweep(1);
  await once(idle, "close");
  const stranded = (await open())!;
  node.hasLeader = false;
  sweep(3);
  t.ok(await once(stranded, "close"));
});
