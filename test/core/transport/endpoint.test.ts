import t from "tap";
import { Endpoint, SHARED_BYTES_MAX } from "../../../src/core/transport/endpoint.ts";
import { type Host, indexOf, LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

// With the pause in the round trip, a dead peer was noticed after thirty seconds instead of two.
t.test("a process that was held up does not take its own pause for a slow path", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [30, 30] };
  const { a, b } = world.pair();
  a.endpoint.sendMessage(a.link, numbered(0, 100));
  // Everything stops while the acknowledgement is on its way: it waits in a's socket.
  world.runUntil(() => b.payloads.length === 1, 100);
  world.run(20);
  world.nowMs += 3000;
  world.run(100);
  t.equal(a.endpoint.stats(a.link)?.inFlightBytes, 0);
  const rttMs = a.endpoint.stats(a.link)?.rttMs ?? Number.NaN;
  t.ok(rttMs < 150, `the round trip is taken for ${rttMs} ms`);
});

t.test("nothing is sent before flush, and one iteration's messages share a packet", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(100);
  const before = world.transmitted;
  for (let index = 0; index < 10; index++) a.endpoint.sendMessage(a.link, numbered(index, 80));
  t.equal(world.transmitted, before);
  a.endpoint.flush(world.nowMs);
  t.equal(world.transmitted, before + 1);
  world.run(5);
  t.equal(b.payloads.length, 10);
});

t.test("a small message overtakes a large one", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  a.endpoint.sendMessage(a.link, numbered(0, 4 * 1024 * 1024));
  world.run(20);
  a.endpoint.sendMessage(a.link, numbered(1, 100));
  a.endpoint.sendMessage(a.link, numbered(2, 5000));
  t.ok(world.runUntil(() => b.payloads.length >= 2, 50));
  t.same(b.payloads.map(indexOf), [1, 2]);
  a.endpoint.close(a.link);
});

t.test("a withdrawn message is not sent again, whole or in pieces", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(100);
  world.filter = () => false;
  a.endpoint.sendMessage(a.link, numbered(0, 100), { epoch: 5, position: 10 });
  a.endpoint.sendMessage(a.link, numbered(1, 100), { epoch: 5, position: 11 });
  a.endpoint.sendMessage(a.link, numbered(2, 100), { epoch: 6, position: 11 });
  a.endpoint.sendMessage(a.link, numbered(3, 100));
  a.endpoint.sendMessage(a.link, numbered(4, 9000), { epoch: 6, position: 10 });
  a.endpoint.sendMessage(a.link, numbered(5, 200_000), { epoch: 6, position: 10 });
  world.run(5);
  a.endpoint.withdraw(a.link, { epoch: 6, position: 11 });
  a.endpoint.sendMessage(a.link, numbered(6, 100), { epoch: 1, position: 1 });
  world.filter = () => true;
  t.ok(world.runUntil(() => b.payloads.length === 3, 5000));
  world.run(1000);
  t.same(
    b.payloads.map(indexOf).sort(),
    [2, 3, 6],
    "what was said later, or of something else, still arrives",
  );
  t.equal(a.endpoint.stats(a.link)?.queuedBytes, 0);
});

t.test("a message withdrawn when half of it had arrived leaves nothing behind", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair({ messageBytesMax: 300_000 });
  for (let round = 0; round < 50; round++) {
    a.endpoint.sendMessage(a.link, numbered(round, 300_000), { epoch: 0, position: round });
    a.endpoint.sendMessage(a.link, numbered(round, 290_000), { epoch: 0, position: round });
    world.run(3);
    a.endpoint.withdraw(a.link, { epoch: 0, position: round + 1 });
    world.run(3);
  }
  b.payloads.length = 0;
  a.endpoint.sendMessage(a.link, numbered(7, 300_000));
  t.ok(world.runUntil(() => b.payloads.length === 1, 5000));
  t.same(b.endpoint.drops().get("reassembly_full"), undefined);
});

t.test("a repeated or replayed hello gets the same reply and makes no second link", async (t) => {
  const world = new LossyWorld(1);
  const hellos: Uint8Array[] = [];
  const replies: Uint8Array[] = [];
  world.filter = (from, _to, datagram) => {
    if (datagram[1] === 1) hellos.push(datagram.slice());
    if (datagram[1] === 2 && from.port === 7001) replies.push(datagram.slice());
    return true;
  };
  const { a, b } = world.pair();
  const hello = hellos[0] as Uint8Array;
  for (let count = 0; count < 5; count++) b.endpoint.receive(hello, a.address, world.nowMs);
  world.run(100);
  t.equal(b.accepted, 1);
  t.equal(b.ups.length, 1);
  t.ok(replies.length >= 6);
  for (const reply of replies) {
    t.same(reply, replies[0]);
    t.ok(reply.length <= hello.length);
  }
  b.endpoint.receive(hello, { host: "10.6.6.6", port: 1 }, world.nowMs);
  world.run(100);
  t.equal(b.ups.length, 1, "a hello that nobody proves brings nothing up");
});

t.test("bytes in flight stay below the default receive buffer size", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair({ isSameHost: () => true, receiveBufferBytes: 212_992 });
  let unread = 0;
  let unreadMax = 0;
  world.filter = (from, _to, datagram) => {
    if (from.port === a.address.port) unread += Math.max(datagram.length + 2400, 2304);
    unreadMax = Math.max(unreadMax, unread);
    return true;
  };
  for (let index = 0; index < 40; index++) a.endpoint.sendMessage(a.link, numbered(index, 50_000));
  for (let round = 0; round < 2000 && b.payloads.length < 40; round++) {
    unread = 0;
    world.run(1);
  }
  t.equal(b.payloads.length, 40);
  t.ok(unreadMax <= 212_992 / 4, `${unreadMax} bytes at once`);
});

t.test("datagrams from an address other than the link's peer are dropped", async (t) => {
  const world = new LossyWorld(1);
  const packets: Uint8Array[] = [];
  world.filter = (_from, _to, datagram) => {
    if (datagram[1] === 4) packets.push(datagram.slice());
    return false;
  };
  world.filter = () => true;
  const { a, b } = world.pair();
  world.run(50);
  world.filter = (_from, _to, datagram) => {
    packets.push(datagram.slice());
    return false;
  };
  a.endpoint.sendMessage(a.link, numbered(0, 10));
  a.endpoint.flush(world.nowMs);
  b.endpoint.receive(packets[0] as Uint8Array, { host: "10.6.6.6", port: 7000 }, world.nowMs);
  t.same(b.payloads, []);
  t.equal(b.endpoint.drops().get("wrong_source"), 1);
  b.endpoint.receive(packets[0] as Uint8Array, a.address, world.nowMs);
  b.endpoint.receive(packets[0] as Uint8Array, a.address, world.nowMs);
  t.equal(b.payloads.length, 1);
  t.equal(b.endpoint.drops().get("packet_repeated"), 1);
});

t.test("unresponsive peers use bounded memory, which is freed when their links are dropped", async (t) => {
  const world = new LossyWorld(1);
  const hub = world.host();
  const readers = Array.from({ length: 20 }, () => world.host());
  for (const reader of readers) reader.endpoint.connect(hub.address, new Uint8Array(0), world.nowMs);
  t.ok(world.runUntil(() => hub.ups.length === readers.length, 1000));
  world.filter = () => false;
  const payload = numbered(0, 1_000_000);
  const heldBy = () => hub.ups.map(({ link }) => hub.endpoint.stats(link)?.queuedBytes ?? 0);
  const fill = () => {
    for (const { link } of hub.ups) while (hub.endpoint.sendMessage(link, payload));
    return heldBy().reduce((sum, bytes) => sum + bytes, 0);
  };
  const most = fill();
  t.ok(Math.max(...heldBy()) <= 32 * 2 ** 20, "of one link");
  t.ok(most > 0.9 * SHARED_BYTES_MAX && most <= SHARED_BYTES_MAX, `${most} of all`);
  const isRid = () => hub.ups.every(({ link }) => hub.endpoint.stats(link) === undefined);
  t.ok(world.runUntil(isRid, 15_000), "nobody answers");
  world.filter = () => true;
  hub.ups.length = 0;
  const again = world.host();
  again.endpoint.connect(hub.address, new Uint8Array(0), world.nowMs);
  t.ok(world.runUntil(() => hub.ups.length > 0, 5000));
  t.ok(fill() > 30 * 1_000_000, "a new one has its whole share");
});

/** A node with links from this many clients, and last from one member, whose link is reserved. */
function overloadedNode(world: LossyWorld, count: number): { node: Host; clients: Host[]; member: Host } {
  const node = world.host({ linksMax: count, unreservedProbeMsMax: 2000 });
  node.verdict = ([kind]) => ({
    kind: "accept",
    reply: Uint8Array.of(),
    replaces: [],
    isReserved: kind === 1,
  });
  const clients = Array.from({ length: count }, () => world.host());
  for (const client of clients) client.endpoint.connect(node.address, Uint8Array.of(0), world.nowMs);
  world.run(10);
  const member = world.host();
  member.endpoint.connect(node.address, Uint8Array.of(1), world.nowMs);
  world.run(10);
  return { node, clients, member };
}

t.test("clients that use up their send memory leave that of a member alone", async (t) => {
  const { node } = overloadedNode(new LossyWorld(1), 10);
  const payload = numbered(0, 1_000_000);
  const taken = node.ups.map(({ link }) => {
    let count = 0;
    while (node.endpoint.sendMessage(link, payload)) count++;
    return count;
  });
  t.same(taken.slice(-2), [0, taken[0]]);
});

t.test("unfinished messages of clients share one budget, which a member does not need", async (t) => {
  const world = new LossyWorld(1);
  const long = numbered(0, 4 * 2 ** 20 - 2000);
  const fitting = Math.floor(SHARED_BYTES_MAX / long.length);
  const { node, clients, member } = overloadedNode(world, fitting + 3);
  const [late, ...stalled] = clients as [Host, ...Host[]];
  for (const { endpoint, link } of stalled) endpoint.sendMessage(link, long);
  world.run(1);
  world.filter = (from) => !stalled.some(({ address }) => address.port === from.port);
  world.run(5);
  t.equal(node.endpoint.drops().get("reassembly_full"), 2);

  late.endpoint.sendMessage(late.link, numbered(1, 200_000));
  late.endpoint.sendMessage(late.link, numbered(2, 100));
  member.endpoint.sendMessage(member.link, numbered(3, 200_000));
  world.run(200);
  t.same(node.payloads.map(indexOf), [2, 3]);

  for (const { link, from } of node.ups)
    if (from.port === stalled[0]?.address.port) node.endpoint.close(link);
  world.run(1);
  late.endpoint.sendMessage(late.link, numbered(4, 200_000));
  world.run(200);
  t.same(node.payloads.map(indexOf), [2, 3, 4], "a link that ends gives its memory back");
});

t.test("only a reserved link has a receive buffer of its own, as long as it is up", async (t) => {
  const reserved: Set<number>[] = [];
  const world = new LossyWorld(1, (options, services) => {
    const ports = new Set<number>();
    reserved.push(ports);
    return new Endpoint(options, {
      ...services,
      connectTo: ({ port }) => {
        ports.add(port);
        return () => ports.delete(port);
      },
    });
  });
  const { node, member } = overloadedNode(world, 1);
  t.same([reserved[0], reserved[2]], [new Set([member.address.port]), new Set([node.address.port])]);
  member.endpoint.close(member.link);
  world.run(10);
  t.same([reserved[0]?.size, reserved[2]?.size], [0, 0]);
});

t.test("a handshake outlasts two pauses of its initiator", async (t) => {
  const world = new LossyWorld(1);
  const [a, b] = [world.host(), world.host()];
  world.faults = { loss: 0, duplicate: 0, delayMs: [5, 5] };
  a.endpoint.connect(b.address, new Uint8Array(0), world.nowMs);
  world.run(6);
  for (let count = 0; count < 2; count++) {
    world.nowMs += 2000;
    for (const { endpoint } of [a, b]) endpoint.tick(world.nowMs);
  }
  world.run(100);
  t.same([a.ups.length, b.ups.length, a.downs], [1, 1, []]);
});

t.test("a silent client keeps its link for longer than a silent member", async (t) => {
  const world = new LossyWorld(1);
  const { node } = overloadedNode(world, 1);
  const [client, member] = node.ups.map(({ link }) => link);
  world.filter = () => false;
  for (const { link } of node.ups) node.endpoint.sendMessage(link, numbered(0, 100));
  world.run(4000);
  t.same(
    node.downs.map(({ link }) => link),
    [member],
  );
  world.run(10_000);
  t.same(
    node.downs.map(({ link }) => link),
    [member, client],
  );
});
