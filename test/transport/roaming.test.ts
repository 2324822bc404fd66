import t from "tap";
import type { Address } from "../../src/base/seams.ts";
import { encrypted, MEMBER, PRINCIPAL } from "./encrypted-endpoint.ts";
import { LossyWorld, numbered } from "./lossy-world.ts";

const ELSEWHERE: Address = { host: "10.7.7.7", port: 777 };

/** Links of a client to a node; `move` gives the client another address, as a router does that has forgotten it. */
function roamingWorld(open = encrypted(PRINCIPAL)) {
  const world = new LossyWorld(1, open);
  const { a, b } = world.pair();
  const sent: { to: Address; bytes: number }[] = [];
  const received = { bytes: 0 };
  const move = (isReached = true): void => {
    world.filter = (from, to, datagram) => {
      if (from.port === b.address.port) sent.push({ to, bytes: datagram.length });
      if (from.port === a.address.port) received.bytes += datagram.length;
      if (from.port === a.address.port) b.endpoint.receive(datagram.slice(), ELSEWHERE, world.nowMs);
      else if (to.port === ELSEWHERE.port && isReached) {
        a.endpoint.receive(datagram.slice(), b.address, world.nowMs);
      }
      return false;
    };
  };
  world.run(100);
  return { world, a, b, sent, received, move };
}

t.test("a client's link follows it to another address, and loses nothing", async (t) => {
  const { world, a, b, move } = roamingWorld();
  b.endpoint.sendMessage(b.link, numbered(0, 100_000));
  world.run(2);
  move();
  a.endpoint.sendMessage(a.link, numbered(0, 100));
  t.ok(world.runUntil(() => b.payloads.length === 1 && a.payloads.length === 1, 5000));
  t.same([a.downs, b.downs], [[], []]);
});

t.test("an address that has not answered is sent no more than came from it", async (t) => {
  const { world, a, b, sent, received, move } = roamingWorld();
  move(false);
  b.endpoint.sendMessage(b.link, numbered(0, 1_000_000));
  a.endpoint.sendMessage(a.link, numbered(0, 100));
  world.run(300);
  const bytes = sent.reduce((sum, { to, bytes }) => sum + (to.port === ELSEWHERE.port ? bytes : 0), 0);
  t.equal(b.payloads.length, 1);
  t.ok(bytes > 0 && bytes <= received.bytes, `${bytes} bytes`);
  t.ok((b.endpoint.drops().get("address_unproven") ?? 0) > 0);
});

t.test(
  "an old or a forged packet from elsewhere moves nothing, and members stay where they are",
  async (t) => {
    for (const open of [encrypted(PRINCIPAL), encrypted(MEMBER)]) {
      const { world, a, b } = roamingWorld(open);
      const packets: Uint8Array[] = [];
      world.filter = (from, _to, datagram) =>
        from.port !== a.address.port || packets.push(datagram.slice()) > 0;
      for (let index = 0; index < 3; index++) {
        a.endpoint.sendMessage(a.link, numbered(index, 10));
        a.endpoint.flush(world.nowMs);
      }
      world.run(10);
      t.equal(b.payloads.length, 3);
      world.filter = (from, to) => from.port === a.address.port || t.equal(to.port, a.address.port);
      for (const packet of packets) {
        b.endpoint.receive(packet, ELSEWHERE, world.nowMs);
        b.endpoint.receive(Uint8Array.from(packet).fill(1, -5), ELSEWHERE, world.nowMs);
      }
      b.endpoint.sendMessage(b.link, numbered(9, 10));
      world.run(10);
      t.equal(a.payloads.length, 1);
    }
  },
);
