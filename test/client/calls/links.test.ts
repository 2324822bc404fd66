import t from "tap";
import { Links } from "../../../src/client/calls/links.ts";
import { present } from "../../../src/core/base/assert.ts";
import { formatEndpoint, isLoopback } from "../../../src/core/base/text/endpoint-text.ts";
import { Endpoint } from "../../../src/core/transport/endpoint.ts";
import { PACKET_OFFSET, PACKET_TYPE } from "../../../src/core/transport/packets/packet.ts";
import type { LinkId } from "../../../src/core/transport/service.ts";
import { FakeNode, threeNodes, World } from "../../framework/simulation/fake-nodes.ts";

t.test("loopback is 127.0.0.0/8 and ::1, nothing else", async (t) => {
  for (const host of ["127.0.0.1", "127.1.2.3", "::1"]) t.ok(isLoopback({ host, port: 1 }), host);
  for (const host of ["10.0.0.1", "0.0.0.0", "::", "128.0.0.1"]) t.notOk(isLoopback({ host, port: 1 }), host);
});

t.test("an idle client keeps its link, and seldom wakes", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const ticks = t.capture(Links.prototype, "tick", Links.prototype.tick);
  const opens = t.capture(Links.prototype, "open", Links.prototype.open);
  await world.run(60_000);
  await world.resolve(client.put("a", "2"));
  t.ok(ticks.calls.length < 60, `${ticks.calls.length} ticks`);
  t.equal(opens.calls.length, 0);
  client.close();
});

t.test("a live leader that is slow to answer is probed, not given up", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  nodes[0].intercept = (request) => (request.kind === "get" ? "drop" : undefined);
  const read = client.get("a", { timeoutMs: 10_000 });
  await world.run(1_500);
  t.ok(
    nodes[0].received.some(({ kind }) => kind === "ping"),
    "asked whether it lives",
  );
  const asked = nodes.flatMap((node) => node.received).filter(({ kind }) => kind === "get");
  t.equal(asked.length, 1, "and the read is not sent elsewhere");
  nodes[0].intercept = () => undefined;
  t.ok((await world.resolve(read)).record, "until its time-out");
  client.close();
});

t.test("a node that is only to answer some day is probed rarely, and missed all the same", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const watch = client.watch({ key: "a" });
  const change = watch[Symbol.asyncIterator]().next();
  await world.run(500);
  const watched = nodes.find((node) => node.watchCount > 0) ?? nodes[0];
  const pings = (): number => watched.received.filter(({ kind }) => kind === "ping").length;
  const before = pings();
  await world.run(5_000);
  const rare = pings() - before;
  t.ok(rare >= 3 && rare <= 10, `${rare} probes in five seconds`);
  watched.intercept = (request) => (request.kind === "get" ? "drop" : undefined);
  const read = client.get("a", { timeoutMs: 10_000 });
  void read.catch(() => undefined);
  await world.run(1_500);
  t.ok(pings() - before - rare >= 5, "as soon as somebody waits for an answer, it is probed often");
  watched.isFrozen = true;
  world.leader = nodes.find((node) => node !== watched);
  await world.run(3_000);
  t.ok(
    nodes.some((node) => node !== watched && node.watchCount > 0),
    "dead, it is watched elsewhere",
  );
  await world.resolve(client.put("a", "2"));
  t.match((await world.resolve(change)).value, { kind: "put" });
  client.close();
});

t.test("a silent leader keeps its link for a second", async (t) => {
  const world = new World();
  const node = new FakeNode(world, "n1", 7401);
  world.leader = node;
  const client = world.client();
  /** The number of links that a read needs when the node is silent for this long. */
  const linksFor = async (silenceMs: number): Promise<number> => {
    await world.resolve(client.put("a", "1"));
    const before = handshakes.size;
    node.isFrozen = true;
    const read = client.get("a");
    await world.run(silenceMs);
    node.isFrozen = false;
    await world.resolve(read);
    return 1 + handshakes.size - before;
  };
  const handshakes = new Set<string>();
  const [place, receive] = ["127.0.0.1:7401", world.sockets.get("127.0.0.1:7401")];
  world.sockets.set(place, (datagram, from) => {
    if (datagram[PACKET_OFFSET.type] === PACKET_TYPE.hello) handshakes.add(datagram.join());
    receive?.(datagram, from);
  });
  t.same([await linksFor(900), await linksFor(1200)], [1, 2]);
  client.close();
});

t.test("leaders that fail one after the other are each given up as quickly as the first", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  const outagesMs: number[] = [];
  for (let round = 0; round < 6; round++) {
    const [failing, next] = round % 2 === 0 ? nodes : [nodes[1], nodes[0]];
    await world.resolve(client.put("a", "1"));
    await world.run(500);
    await world.resolve(client.put("a", "1"));
    failing.isFrozen = true;
    world.leader = next;
    const startMs = world.nowMs();
    await world.resolve(client.put("a", "2"));
    outagesMs.push(world.nowMs() - startMs);
    failing.isFrozen = false;
  }
  t.ok(Math.max(...outagesMs) < 600, outagesMs.join());
  client.close();
});

t.test("a pause of this process does not count as a node's silence", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const read = client.get("a");
  world.stall(3_000);
  await world.resolve(read);
  const asked = nodes.flatMap((node) => node.received).filter(({ kind }) => kind === "get");
  t.equal(asked.length, 1, "the link survived, and one attempt was enough");
  client.close();
});

t.test("nor do two pauses in a row", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  nodes[0].isFrozen = true;
  const put = client.put("a", "2");
  for (let count = 0; count < 2; count++) {
    world.stall(1_200);
    await world.run(1);
  }
  nodes[0].isFrozen = false;
  await world.resolve(put);
  const elsewhere = nodes.slice(1).flatMap((node) => node.received);
  t.same(
    elsewhere.filter(({ kind }) => kind === "mutate"),
    [],
  );
  client.close();
});

t.test("a process that is always held up gives up in time all the same", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  for (const node of nodes) node.intercept = () => "drop";
  const read = client.get("a", { timeoutMs: 2_000 });
  read.catch(() => undefined);
  const fromMs = world.nowMs();
  let isOver = false;
  void read.catch(() => {
    isOver = true;
  });
  while (!isOver && world.nowMs() - fromMs < 10_000) {
    world.stall(150);
    await world.run(1);
  }
  t.ok(isOver, "its time-out is noticed");
  client.close();
});

t.test("a node that answers elsewhere than the members say is where it answers", async (t) => {
  const world = new World();
  const node = new FakeNode(world, "n1", 7410);
  node.knownAt = { host: "127.0.0.1", port: 7400 };
  world.leader = node;
  const client = world.client();
  const before = world.nowMs();
  await world.resolve(client.put("a", "1"));
  await world.resolve(client.put("b", "1"));
  t.same(
    client.members,
    [node.hint()].map((hint) => ({ ...hint, port: 7410 })),
  );
  t.equal(client.leader, "n1");
  t.ok(world.nowMs() - before < 100, "nobody is looked for at the other address");
  client.close();
});

t.test("a follower's word does not lead away from a link that reaches the leader", async (t) => {
  const { world, nodes } = threeNodes();
  nodes[0].knownAt = { host: "127.0.0.1", port: 7499 };
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  await world.resolve(client.ping(nodes[1].address));
  const before = world.nowMs();
  t.equal((await world.resolve(client.put("a", "2"))).servedBy, "n1");
  t.ok(world.nowMs() - before < 100, "nobody is looked for at the other address");
  t.same([client.leader, client.members[0]?.port], ["n1", nodes[0].address.port]);
  client.close();
});

t.test("of others a node tells what the members say", async (t) => {
  const { world, nodes } = threeNodes();
  nodes[2].knownAt = { host: "127.0.0.1", port: 7499 };
  const client = world.client({ endpoints: [nodes[1].address] });
  await world.resolve(client.put("a", "1"));
  t.same(
    client.members.map(({ port }) => port),
    [7401, 7402, 7499],
  );
  client.close();
});

t.test("a long burst begins to leave within its pass, and a short one does not", async (t) => {
  const { world } = threeNodes();
  const open = world.network.bind(world);
  let sent = 0;
  world.network = (address) => {
    const network = open(address);
    const send: typeof network.send = (to, datagram) => {
      sent++;
      network.send(to, datagram);
    };
    return { ...network, send };
  };
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const leavesEarly = async (length: number, request: () => Promise<unknown>): Promise<boolean> => {
    sent = 0;
    const answers = Promise.all(Array.from({ length }, request));
    const hasLeft = sent > 0;
    await world.resolve(answers);
    return hasLeft;
  };
  t.ok(await leavesEarly(100, () => client.put("a", "2")));
  t.notOk(await leavesEarly(95, () => client.put("a", "2")));
  t.ok(await leavesEarly(100, () => client.get("a")));
  t.notOk(await leavesEarly(31, () => client.get("a")));
  client.close();
});

t.test(
  "a client that waits at a busy node rarely wakes, opens no other link, and times out exactly",
  async (t) => {
    const { world, nodes } = threeNodes();
    const client = world.client({ endpoints: [nodes[0].address] });
    await world.resolve(client.put("a", "1"));
    nodes[0].intercept = ({ kind }) => (kind === "ping" ? { kind: "pong", heldFrom: 1 } : "drop");
    const packetsElsewhere: Uint8Array[] = [];
    for (const { address } of nodes.slice(1))
      world.sockets.set(`${address.host}:${address.port}`, (datagram) => packetsElsewhere.push(datagram));
    const ticks = t.capture(Links.prototype, "tick", Links.prototype.tick);
    const startMs = world.nowMs();
    await t.rejects(world.resolve(client.put("a", "2", { timeoutMs: 3_100 })), /no answer within/);
    const [tookMs, count] = [world.nowMs() - startMs, ticks().length];
    t.ok(count <= 30, `${count} ticks`);
    t.ok(tookMs >= 3_100 && tookMs <= 3_160, `${tookMs} ms`);
    t.same(packetsElsewhere, []);
    client.close();
  },
);

t.test(
  "a client whose leader is quiet first nudges another node, and only later opens a link to it",
  async (t) => {
    const { world, nodes } = threeNodes();
    const client = world.client({ endpoints: [nodes[0].address] });
    await world.resolve(client.put("a", "1"));
    await world.run(100);
    const typesAt = nodes.map(({ address }) => {
      const types: unknown[] = [];
      world.sockets.set(`${address.host}:${address.port}`, (packet) =>
        types.push(packet[PACKET_OFFSET.type]),
      );
      return types;
    });
    client.put("a", "2").catch(() => undefined);
    await world.run(380);
    t.same(typesAt.slice(1).flat(), [PACKET_TYPE.echoRequest, PACKET_TYPE.hello]);
    client.close();
  },
);

t.test("a long wait before a gateway's client is reported to its node, once in a second", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  nodes[0].intercept = ({ kind }) => (kind === "mutate" ? "drop" : undefined);
  client.put("a", "2").catch(() => undefined);
  for (let count = 0; count < 25; count++) {
    client.noteWait("hog", 600);
    client.noteWait("light", 100);
    await world.run(100);
  }
  const blamed = nodes[0].received.flatMap(
    (request) => (request.kind === "ping" && request.overloadedBy) || [],
  );
  t.same(blamed, ["hog", "hog"]);
  client.close();
});

t.test("writes wait while their link is full, and are then sent once", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const sends = t.capture(Endpoint.prototype, "sendMessage", () => false);
  const writes = Promise.all(["b", "c", "d"].map((key) => client.put(key, "1")));
  await world.run(1);
  t.equal(sends.calls.length, 1, "one refusal holds back the others");
  t.match(await world.resolve(client.put("e", "1", { timeoutMs: 100 })).catch((error: unknown) => error), {
    failure: { outcome: "not_applied" },
  });
  sends.restore();
  await world.resolve(writes);
  t.strictSame([world.revision, nodes[0].commands.length], [4, 4]);
  client.close();
});

t.test("a reply that cannot be decoded leaves the outcome unknown, and the error says why", async (t) => {
  const { world } = threeNodes();
  const client = world.client({ timeoutMs: 300 });
  await world.resolve(client.put("a", "1"));
  const { onPayload } = Links.prototype;
  const garbled = t.capture(Links.prototype, "onPayload", function (this: Links, link: LinkId) {
    onPayload.call(this, link, Uint8Array.of(255));
  });
  t.match(await world.resolve(client.put("a", "2")).catch((error: unknown) => error), {
    failure: { outcome: "unknown", message: /7401 sent a reply that this version cannot decode/ },
  });
  garbled.restore();
  t.match(await world.resolve(client.get("a")), { record: { version: 2 } });
  client.close();
});

t.test("two endpoints of one node both keep their links", async (t) => {
  const world = new World();
  const node = new FakeNode(world, "n1", 7401);
  world.leader = node;
  const alias = { host: "db1", port: 7401 };
  const client = world.client({ endpoints: [alias] }, (_host, done) => done([node.address.host]));
  const change = client.watch({ key: "a" })[Symbol.asyncIterator]().next();
  await world.run(100);
  await world.resolve(client.ping(node.address));
  const downs = t.capture(Links.prototype, "onDown", Links.prototype.onDown);
  await world.run(5_000);
  t.equal(downs.calls.length, 0);
  await world.resolve(client.put("a", "1"));
  t.match((await world.resolve(change)).value, { kind: "put" });
  client.close();
});

t.test("a node that answers from another address keeps its link", async (t) => {
  const world = new World();
  world.leader = new FakeNode(world, "n1", 7401);
  world.sockets.set("127.0.1.1:7401", present(world.sockets.get("127.0.0.1:7401"), "the node listens"));
  const client = world.client({ endpoints: [{ host: "127.0.1.1", port: 7401 }] });
  const change = client.watch({ key: "a" })[Symbol.asyncIterator]().next();
  const downs = t.capture(Links.prototype, "onDown", Links.prototype.onDown);
  await world.run(5_000);
  t.equal(downs.calls.length, 0);
  await world.resolve(client.put("a", "1"));
  t.match((await world.resolve(change)).value, { kind: "put" });
  client.close();
});

t.test("a client that has outlived dozens of members still finds the current ones", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client({ endpoints: [nodes[0].address] });
  for (let port = 8000; port < 8040; port++) {
    nodes[2].knownAt = { host: "127.0.0.1", port };
    nodes[1].knownAt = port < 8039 ? nodes[2].knownAt : undefined;
    nodes[0].restart();
    await world.resolve(client.ping(nodes[0].address));
  }
  nodes[0].isFrozen = true;
  world.leader = nodes[1];
  t.match(await world.resolve(client.put("a", "1", { timeoutMs: 20_000 })), { servedBy: "n2" });
  client.close();
});

t.test("a name is looked up again when another cluster has taken over its address", async (t) => {
  const world = new World();
  const node = new FakeNode(world, "n1", 7401);
  world.leader = node;
  node.knownAt = { host: "db1", port: 7401 };
  let ip = "10.0.0.1";
  const giveAddressTo = ({ address }: FakeNode): unknown =>
    world.sockets.set("10.0.0.1:7401", present(world.sockets.get(formatEndpoint(address)), "it listens"));
  giveAddressTo(node);
  const client = world.client({ endpoints: [node.knownAt], timeoutMs: 10_000 }, (_host, done) => done([ip]));
  await world.resolve(client.put("a", "1"));
  node.restart();
  giveAddressTo(new FakeNode(world, "stranger", 7409, 2));
  await t.rejects(world.resolve(client.get("a")), /another cluster/);
  ip = node.address.host;
  await t.rejects(world.resolve(client.get("a")), /another cluster/, "this refusal brings the new address");
  t.match(await world.resolve(client.get("a")), { servedBy: "n1" });
  client.close();
});
