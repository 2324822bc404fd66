import t from "tap";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import { GROUPS_MAX } from "../../../src/core/base/limits.ts";
import { DATAGRAMS_QUEUED_MAX } from "../../../src/core/transport/packer.ts";
import { ChecksumProtection } from "../../../src/core/transport/packets/protection.ts";
import { type Host, indexOf, LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

const ACK_RANGE_COUNT_AT = 12;

t.test("an acknowledgment is piggybacked on return traffic, or sent by itself", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  b.onMessage = (link, payload) => b.endpoint.sendMessage(link, numbered(indexOf(payload), 50));
  const fromB: Uint8Array[] = [];
  world.filter = (from, _to, datagram) => {
    if (from.port === b.address.port) fromB.push(datagram.slice());
    return true;
  };
  a.endpoint.sendMessage(a.link, numbered(1, 50));
  world.run(3);
  t.equal(fromB.length, 1);
  t.equal(fromB[0]?.[ACK_RANGE_COUNT_AT], 1);
  b.onMessage = undefined;
  world.run(100);
  fromB.length = 0;
  a.endpoint.sendMessage(a.link, numbered(2, 50));
  world.run(3);
  t.equal(fromB.length, 0, "it waits for company first");
  world.run(20);
  t.equal(fromB.length, 1);
  t.same(a.endpoint.stats(a.link)?.inFlightBytes, 0);
});

t.test("a lost packet is found by the ones after it, long before a probe", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  world.filter = () => false;
  a.endpoint.sendMessage(a.link, numbered(0, 500));
  a.endpoint.flush(world.nowMs);
  world.filter = () => true;
  for (let index = 1; index < 5; index++) {
    a.endpoint.sendMessage(a.link, numbered(index, 500));
    a.endpoint.flush(world.nowMs);
  }
  t.ok(world.runUntil(() => b.payloads.length === 5, 6));
  t.ok((a.endpoint.stats(a.link)?.loss ?? 0) > 0);
});

t.test("a lost last packet is sent again by a probe", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  world.filter = () => false;
  a.endpoint.sendMessage(a.link, numbered(0, 500));
  a.endpoint.flush(world.nowMs);
  world.filter = () => true;
  t.notOk(world.runUntil(() => b.payloads.length === 1, 15));
  t.ok(world.runUntil(() => b.payloads.length === 1, 100));
});

t.test("an overloaded peer is probed late and with a bare ping, whose answer shows the loss", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  a.endpoint.expectDelay(a.link, 400, world.nowMs + 1000);
  const sizes: number[] = [];
  world.filter = (from, _to, { length }) => from.port !== a.address.port || sizes.push(length) > 1;
  a.endpoint.sendMessage(a.link, numbered(0, 500));
  world.run(390);
  t.equal(sizes.length, 1);
  t.ok(world.runUntil(() => b.payloads.length === 1, 60));
  t.same(
    sizes.map((bytes) => bytes > 500),
    [true, false, true],
  );
});

t.test("the wait at an overloaded peer does not count as a round trip", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  const rttMs = a.endpoint.stats(a.link)?.rttMs;
  a.endpoint.expectDelay(a.link, 1000, world.nowMs + 1000);
  const held: Uint8Array[] = [];
  world.filter = (from, _to, datagram) => from.port !== a.address.port || held.push(datagram.slice()) > 1;
  a.endpoint.sendMessage(a.link, numbered(0, 500));
  world.run(900);
  for (const datagram of held) b.endpoint.receive(datagram, a.address, world.nowMs);
  world.run(50);
  t.match(a.endpoint.stats(a.link), { queuedBytes: 0, rttMs });
});

t.test("an unanswered keep-alive is retried slowly, but times out as fast as a busy link", async (t) => {
  const world = new LossyWorld(1);
  const { a } = world.pair();
  world.run(200);
  let sent = 0;
  world.filter = (from) => {
    if (from.port === a.address.port) sent++;
    return false;
  };
  t.ok(world.runUntil(() => sent === 1, 60_000));
  world.run(200);
  t.equal(sent, 1);
  t.ok(world.runUntil(() => a.downs.length === 1, 1200));
  t.equal(sent, 5);
});

t.test("bulk at full speed loses nothing on a clean path and fills its datagrams", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  const before = world.transmitted;
  for (let index = 0; index < 2000; index++) a.endpoint.sendMessage(a.link, numbered(index, 300));
  t.ok(world.runUntil(() => b.payloads.length === 2000, 5000));
  t.equal(a.endpoint.stats(a.link)?.loss, 0);
  t.ok(
    world.transmitted - before < 1100,
    `${world.transmitted - before} datagrams, acknowledgements included`,
  );
});

t.test("a thousand idle links cost a few keep-alives and no other packet", async (t) => {
  const world = new LossyWorld(1);
  const hub = world.host({ idleTimeoutMs: 30_000 });
  const spoke = world.host({ idleTimeoutMs: 30_000 });
  for (let count = 0; count < 1000; count++) {
    spoke.endpoint.connect(hub.address, new Uint8Array(0), world.nowMs);
    if (count % 100 === 99) world.run(20);
  }
  t.ok(world.runUntil(() => hub.ups.length === 1000, 2000));
  world.run(200);
  const before = world.transmitted;
  world.run(9000);
  t.equal(world.transmitted, before);
  world.run(2000);
  t.ok(world.transmitted - before <= 4000);
  t.same([hub.downs, spoke.downs], [[], []]);
});

t.test("a full queue evicts the oldest datagrams, and oversized ones are counted", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  for (let index = 0; index < DATAGRAMS_QUEUED_MAX + 36; index++)
    a.endpoint.sendDatagram(a.link, numbered(index, 20));
  a.endpoint.sendDatagram(a.link, new Uint8Array(1200));
  world.run(5);
  t.equal(indexOf(b.payloads[0] as Uint8Array), 36);
  t.equal(b.payloads.length, DATAGRAMS_QUEUED_MAX);
  t.equal(a.endpoint.drops().get("datagram_queue_full"), 36);
  t.equal(a.endpoint.drops().get("datagram_too_large"), 1);
});

t.test("the heartbeats of all groups leave with one flush", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  for (let group = 0; group <= GROUPS_MAX; group++) a.endpoint.sendDatagram(a.link, numbered(group, 80));
  world.run(5);
  t.equal(b.payloads.length, 1 + GROUPS_MAX);
});

t.test("a handler may close the link in the middle of a packet", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  b.onMessage = (link) => b.endpoint.close(link);
  for (let index = 0; index < 3; index++) a.endpoint.sendMessage(a.link, numbered(index, 20));
  world.run(50);
  t.equal(b.payloads.length, 1);
  t.match(b.downs, [{ reason: "closed" }]);
  t.match(a.downs, [{ reason: "closed_by_peer" }]);
});

t.test("an acknowledgement of packets that were never sent is refused at once", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(100);
  let sealed: Uint8Array = new Uint8Array(0);
  world.filter = (_from, _to, datagram) => {
    sealed = datagram.slice();
    return false;
  };
  a.endpoint.sendMessage(a.link, numbered(0, 100));
  a.endpoint.flush(world.nowMs);
  // The same header with an ack block for one packet far ahead, and nothing else.
  const forged = new Uint8Array(12 + 11 + 16);
  forged.set(sealed.subarray(0, 12));
  forged.set([1, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0], 12);
  new ChecksumProtection(world.crypto).seal(forged, 23);
  b.endpoint.receive(forged, a.address, world.nowMs);
  t.equal(b.endpoint.drops().get("ack_impossible"), 1);
  t.notOk(b.downs.length);
});

t.test("after a blackout with everything in flight the link recovers by probes", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  a.endpoint.sendMessage(a.link, numbered(0, 400_000));
  world.run(60);
  world.filter = () => false;
  world.run(700);
  world.filter = () => true;
  t.ok(world.runUntil(() => b.payloads.length === 1, 3000));
  t.same(a.downs, []);
});

t.test("path probes have the safe size, arrive, and deliver no message", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  const sizes: number[] = [];
  world.filter = (from, _to, datagram) => {
    if (from.port === a.address.port) sizes.push(datagram.length);
    return true;
  };
  const before = a.endpoint.stats(a.link)?.acked ?? 0;
  a.endpoint.measure(a.link, 8);
  world.run(200);
  t.equal(sizes.filter((bytes) => bytes >= 1190 && bytes <= 1200).length, 8);
  t.match(a.endpoint.stats(a.link), { acked: before + 8, lost: 0, largeLost: 0 });
  t.equal(b.payloads.length, 0);
});

t.test("a path that loses only large packets is detected by their count", async (t) => {
  const world = new LossyWorld(1);
  const { a } = world.pair();
  world.run(200);
  world.filter = (_from, _to, datagram) => datagram.length < 900;
  a.endpoint.measure(a.link, 16);
  world.run(500);
  t.ok((a.endpoint.stats(a.link)?.largeLost ?? 0) >= 10);
  world.filter = () => true;
  a.endpoint.measure(a.link, 1);
  world.run(200);
  t.equal(a.endpoint.stats(a.link)?.largeLost, 0);
});

t.test("a round trip longer than the probe timeout is still measured", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [300, 300] };
  const { a, b } = world.pair();
  for (let index = 0; index < 20; index++) {
    a.endpoint.sendMessage(a.link, numbered(index, 100));
    world.run(400);
  }
  world.run(1000);
  t.equal(b.payloads.length, 20);
  const { rttMs = 0, loss } = a.endpoint.stats(a.link) ?? {};
  t.ok(rttMs > 550 && rttMs < 700, `${rttMs}`);
  t.equal(loss, 0, "a late packet is not taken for lost");
});

/** The most that a has in flight during a long transfer's next `durationMs`. */
function inFlightMax(world: LossyWorld, a: Host, durationMs: number): number {
  let most = 0;
  for (let step = 0; step < durationMs; step++) {
    world.run(1);
    most = Math.max(most, a.endpoint.stats(a.link)?.inFlightBytes ?? 0);
  }
  return most;
}

t.test("the congestion window is reset only after nothing has arrived for a long time", async (t) => {
  for (const [blackoutMs, isOver] of [
    [30, false],
    [600, true],
  ] as const) {
    const world = new LossyWorld(1);
    world.faults = { loss: 0, duplicate: 0, delayMs: [10, 10] };
    const { a } = world.pair();
    a.endpoint.sendMessage(a.link, numbered(0, 4_000_000));
    a.endpoint.sendMessage(a.link, numbered(1, 4_000_000));
    const before = inFlightMax(world, a, 200);
    world.filter = () => false;
    world.run(blackoutMs);
    world.filter = () => true;
    // Until what was in flight is known to be lost.
    world.runUntil(() => (a.endpoint.stats(a.link)?.lost ?? 0) > 0, 1000);
    world.run(25);
    const after = inFlightMax(world, a, 15);
    t.equal(after < before / 4, isOver, `${blackoutMs} ms: ${before} before, ${after} after`);
  }
});

t.test("a window that a sender does not fill does not grow", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [10, 10] };
  const { a } = world.pair();
  for (let index = 0; index < 500; index++) {
    a.endpoint.sendMessage(a.link, numbered(index, 1000));
    world.run(5);
  }
  world.run(100);
  for (let index = 0; index < 100; index++) a.endpoint.sendMessage(a.link, numbered(index, 1000));
  t.ok(inFlightMax(world, a, 5) <= 11 * 1200);
});

t.test("prompt messages overtake background ones, which never fill the windows", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [10, 10] };
  const { a, b } = world.pair();
  const background = (index: number) =>
    a.endpoint.sendMessage(a.link, numbered(index, 260_000), undefined, "background");
  for (let index = 0; index < 30; index++) t.ok(background(index));
  world.run(400);
  const sentAlone = b.payloads.length;
  t.ok(sentAlone >= 4, `${sentAlone} of the background: its share grows`);
  for (let round = 0; round < 10; round++) {
    a.endpoint.sendMessage(a.link, numbered(1000 + round, 3000));
    a.endpoint.sendMessage(a.link, numbered(2000 + round, 200_000));
    b.payloads.length = 0;
    t.ok(
      world.runUntil(() => b.payloads.filter((payload) => indexOf(payload) >= 1000).length === 2, 60),
      "a round trip or two",
    );
  }
});

t.test("a stream of prompt messages does not starve background ones", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [1, 1] };
  const { a, b } = world.pair();
  a.endpoint.sendMessage(a.link, numbered(7, 100_000), undefined, "background");
  let index = 1000;
  const more = () => {
    while ((a.endpoint.stats(a.link)?.queuedBytes ?? 0) < 1_000_000) {
      a.endpoint.sendMessage(a.link, numbered(index++, 1000));
    }
    return b.payloads.some((payload) => indexOf(payload) === 7);
  };
  t.ok(world.runUntil(more, 1000));
  t.ok(b.payloads.length >= 6 * 93, `${b.payloads.length} before it`);
});

t.test("packets grow to the path MTU, and the link ends if the MTU drops below their size", async (t) => {
  const world = new LossyWorld(1);
  let carriedBytes = 1452;
  world.filter = (_from, _to, datagram) => datagram.length <= carriedBytes;
  const { a, b } = world.pair({ unfragmentedBytes: () => 1472 });
  const reliable = () => (a.endpoint.stats(a.link)?.lost ?? 0) === 0;
  a.endpoint.sendMessage(a.link, numbered(0, 500_000));
  t.ok(world.runUntil(() => b.payloads.length === 1, 1000));
  world.run(20);
  t.equal(a.endpoint.stats(a.link)?.datagramBytes, 1452);
  a.endpoint.sendMessage(a.link, numbered(1, 1300));
  a.endpoint.sendMessage(a.link, numbered(2, 100_000));
  t.ok(world.runUntil(() => b.payloads.length === 3, 1000));
  t.ok(reliable(), "a probe is not counted as lost");
  carriedBytes = 1300;
  a.endpoint.sendMessage(a.link, numbered(3, 100_000));
  // Small ones go on arriving, both ways.
  const chatter = () => {
    a.endpoint.sendMessage(a.link, numbered(4, 10));
    b.endpoint.sendMessage(b.link, numbered(5, 10));
    return a.downs.length > 0;
  };
  t.ok(world.runUntil(chatter, 5000));
  t.match(a.downs, [{ reason: "silent" }]);
  a.endpoint.connect(b.address, Uint8Array.of(1), world.nowMs);
  t.ok(world.runUntil(() => a.ups.length === 2, 1000));
  b.payloads.length = 0;
  a.endpoint.sendMessage(a.link, numbered(6, 500_000));
  t.ok(world.runUntil(() => b.payloads.some((payload) => indexOf(payload) === 6), 2000));
  world.run(20);
  t.equal(a.endpoint.stats(a.link)?.datagramBytes, 1232);
});

t.test("messages that wait while the packets grow to fit them all arrive", async (t) => {
  for (const [carriedBytes, messageBytes] of [
    [1472, 1200],
    [8972, 4000],
  ] as const) {
    const world = new LossyWorld(1);
    const { a, b } = world.pair({ unfragmentedBytes: () => carriedBytes });
    const messages = Array.from({ length: 1000 }, (_, index) => numbered(index, messageBytes));
    for (const message of messages) a.endpoint.sendMessage(a.link, message);
    world.runUntil(() => b.payloads.length === messages.length, 300);
    t.equal(b.payloads.length, messages.length);
    t.ok(b.payloads.every((payload) => equalBytes(payload, numbered(indexOf(payload), messageBytes))));
    t.equal(a.endpoint.stats(a.link)?.datagramBytes, carriedBytes - 20);
  }
});

t.test("a path that carries no more than the safe size keeps it", async (t) => {
  const world = new LossyWorld(1);
  world.filter = (_from, _to, datagram) => datagram.length <= 1200;
  const { a, b } = world.pair({ unfragmentedBytes: () => 8972 });
  for (let index = 0; index < 20; index++) a.endpoint.sendMessage(a.link, numbered(index, 100_000));
  t.ok(world.runUntil(() => b.payloads.length === 20, 5000));
  t.match(a.endpoint.stats(a.link), { datagramBytes: 1200, lost: 0, largeLost: 0 });
});

t.test("requests sent one at a time take two packets each, and one acknowledgement at the end", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  const before = world.transmitted;
  const request = () => a.payloads.length < 100 && a.endpoint.sendMessage(a.link, numbered(0, 300));
  a.onMessage = request;
  b.onMessage = (link) => b.endpoint.sendMessage(link, numbered(0, 40));
  request();
  world.run(1000);
  t.equal(world.transmitted - before, 201);
});

t.test("one side's maximum datagram size applies to both", async (t) => {
  const world = new LossyWorld(1);
  const a = world.host({ isSameHost: () => true });
  const b = world.host({ isSameHost: () => true, datagramBytesMax: 1300 });
  let longest = 0;
  world.filter = (_from, _to, { length }) => {
    longest = Math.max(longest, length);
    return true;
  };
  a.endpoint.connect(b.address, Uint8Array.of(1), world.nowMs);
  world.run(10);
  for (const { endpoint, link } of [a, b]) endpoint.sendMessage(link, numbered(0, 100_000));
  t.ok(world.runUntil(() => a.payloads.length + b.payloads.length === 2, 1000));
  t.ok(longest > 1200 && longest <= 1300, `${longest} bytes`);
});

t.test("a peer that acknowledges late is not sent everything twice, for as long as that lasts", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  world.run(200);
  let held: (() => void)[] | undefined;
  let sent = 0;
  world.filter = (from, _to, datagram) => {
    if (from.port !== a.address.port) return true;
    if (datagram.length > 500) sent++;
    const copy = datagram.slice();
    return held?.push(() => b.endpoint.receive(copy, from, world.nowMs)) === undefined;
  };
  /** How often a message is sent while the peer reads nothing for 100 ms. */
  const copiesOf = (index: number): number => {
    [held, sent] = [[], 0];
    a.endpoint.sendMessage(a.link, numbered(index, 500));
    world.run(100);
    for (const deliver of held) deliver();
    held = undefined;
    const copies = sent;
    // Prompt answers in between make the smoothed round trip short again.
    for (let count = 0; count < 40; count++) {
      a.endpoint.sendMessage(a.link, numbered(index, 50));
      world.run(20);
    }
    return copies;
  };
  t.ok(copiesOf(0) > 1, "the first delay is a surprise");
  t.same([copiesOf(1), copiesOf(2)], [1, 1]);
  world.run(5000);
  t.ok(copiesOf(3) > 1, "five seconds later");
});
