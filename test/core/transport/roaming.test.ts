import t from "tap";
import type { Address } from "../../../src/core/base/seams.ts";
import { Acknowledger } from "../../../src/core/transport/delivery/acknowledger.ts";
import { SentPackets } from "../../../src/core/transport/delivery/retransmit.ts";
import { AckBlock, AckRanges } from "../../../src/core/transport/packets/ack-ranges.ts";
import { numberOf } from "../../../src/core/transport/packets/packet.ts";
import { encrypted, MEMBER, PRINCIPAL } from "../../framework/simulation/encrypted-endpoint.ts";
import { LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

const ELSEWHERE: Address = { host: "10.7.7.7", port: 777 };

/** Links of a client to a node; `move` gives the client another address, as a router does that has forgotten it. */
function roamingWorld(open = encrypted(PRINCIPAL)) {
  const world = new LossyWorld(1, open);
  const { a, b } = world.pair();
  const sent: { to: Address; bytes: number }[] = [];
  const received = { bytes: 0 };
  const move = (isReached = true, address = ELSEWHERE): void => {
    world.filter = (from, to, datagram) => {
      if (from.port === b.address.port) sent.push({ to, bytes: datagram.length });
      if (from.port === a.address.port) received.bytes += datagram.length;
      if (from.port === a.address.port) b.endpoint.receive(datagram.slice(), address, world.nowMs);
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
  world.runUntil(() => {
    a.endpoint.sendDatagram(a.link, numbered(1, 10));
    return b.downs.length > 0;
  }, 5000);
  t.equal(b.downs[0]?.reason, "silent", "and the link ends, although packets still come from there");
});

for (const bytes of [500, 1100, 300_000]) {
  t.test(
    `a reply of ${bytes} bytes reaches a client that has moved and sends only small probes`,
    async (t) => {
      const { world, a, b, move } = roamingWorld();
      move();
      b.onMessage = (link) => b.endpoint.sendMessage(link, numbered(1, 4));
      b.endpoint.sendMessage(b.link, numbered(0, bytes));
      world.run(500);
      a.endpoint.sendMessage(a.link, numbered(0, 4));
      t.ok(world.runUntil(() => a.payloads.some(({ length }) => length === bytes), 500));
      t.same([a.downs, b.downs], [[], []]);
    },
  );
}

t.test("a challenge has a number that cannot be guessed, nor found by bisection", async (t) => {
  const { world, a, b } = roamingWorld();
  const numbers: number[] = [];
  let port = 1;
  world.filter = (from, _to, datagram) => {
    if (from.port === b.address.port) numbers.push(numberOf(datagram));
    else b.endpoint.receive(datagram.slice(), { ...ELSEWHERE, port: port++ }, world.nowMs);
    return false;
  };
  for (let move = 0; move < 3; move++) {
    a.endpoint.sendDatagram(a.link, numbered(0, 4));
    world.run(2);
  }
  const steps = numbers.map((number, index) => number - (numbers[index - 1] ?? 0));
  t.equal(new Set(steps.filter((step) => step > 10_000)).size, 3);
  t.ok(Math.max(...steps) > 2 ** 30);

  const sent = new SentPackets();
  sent.skip(1000, () => undefined);
  sent.add(undefined);
  const guess = new AckBlock();
  guess.count = 1;
  const taken = [0, 999, 1000, 1001].filter((number) => {
    guess.highs[0] = number;
    return !sent.isImpossible(guess);
  });
  t.same(taken, [1000]);
});

t.test(
  "a gap among bare acknowledgements is reported, which proves a new address to a node of 0.2",
  async (t) => {
    const acknowledger = new Acknowledger(1200);
    acknowledger.onReceived(0, { bytes: 39, isEliciting: false }, 0);
    t.notOk(acknowledger.hasNews);
    acknowledger.onReceived(5, { bytes: 39, isEliciting: false }, 0);
    t.same([acknowledger.hasNews, acknowledger.isDue(1000)], [true, false]);
  },
);

t.test("a link ends if it receives from its peer but only its small packets get through", async (t) => {
  const { world, a, b } = roamingWorld();
  world.filter = (from, _to, { length }) => from.port === a.address.port || length <= 600;
  b.endpoint.sendMessage(b.link, numbered(0, 1000));
  world.run(5);
  for (let round = 1; round < 105 && b.downs.length === 0; round++) {
    a.endpoint.sendDatagram(a.link, numbered(round, 4));
    b.endpoint.sendMessage(b.link, numbered(round, 4));
    world.run(100);
  }
  t.equal(b.downs[0]?.reason, "stuck");
});

t.test(
  "an old or forged packet from another address does not migrate a link, and members never roam",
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

t.test("one wrong answer to a challenge ends the link", async (t) => {
  const { write } = AckRanges.prototype;
  for (const error of [-1000, 1000]) {
    const { world, a, b, move } = roamingWorld();
    move();
    a.endpoint.sendDatagram(a.link, numbered(0, 4));
    world.run(1);
    const { restore } = t.capture(AckRanges.prototype, "write", function (this: AckRanges, ...args) {
      const guess = new AckRanges();
      guess.add(this.largest + error);
      return write.apply(guess, args as Parameters<typeof write>);
    });
    a.endpoint.flush(world.nowMs);
    restore();
    t.equal(b.downs[0]?.reason, "wrong_challenge");
  }
});

t.test("a new host resets the congestion window and round-trip time, but a new port does not", async (t) => {
  for (const isNewHost of [true, false]) {
    const { world, a, b, move } = roamingWorld();
    const state = () => [b.endpoint.stats(b.link)?.windowBytes, b.endpoint.stats(b.link)?.rttMs];
    const initial = state();
    b.endpoint.sendMessage(b.link, numbered(0, 200_000));
    world.run(200);
    const grown = state();
    t.not(grown[0], initial[0]);
    move(false, isNewHost ? ELSEWHERE : { ...ELSEWHERE, host: a.address.host });
    a.endpoint.sendDatagram(a.link, numbered(0, 4));
    world.run(1);
    t.same(state(), isNewHost ? initial : grown);
  }
});
