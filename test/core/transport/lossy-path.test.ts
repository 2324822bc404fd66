import t from "tap";
import { ELECTION_TIMEOUT_MS_MIN, HEARTBEAT_MS } from "../../../src/core/base/limits.ts";
import { type Host, indexOf, LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

/** A batch of puts. */
const ACCEPT_BYTES = 16_000;
/** The interval at which an unanswered Accept is repeated. */
const REPEAT_MS = 250;
const CHUNK_BYTES = 256 * 1024;
const CHUNK = 1_000_000;

/** One Accept after the other, repeated until it is answered; the latest position that was. */
function propose(world: LossyWorld, leader: Host, follower: Host, durationMs: number): number {
  let position = 0;
  follower.onMessage = (link, payload) => {
    follower.endpoint.sendMessage(link, numbered(indexOf(payload), 60));
  };
  leader.onMessage = (_link, payload) => {
    if (indexOf(payload) === position) position++;
    if (indexOf(payload) === CHUNK) sendChunk(leader);
  };
  const untilMs = world.nowMs + durationMs;
  while (world.nowMs < untilMs) {
    const present = position;
    const accept = numbered(present, ACCEPT_BYTES);
    leader.endpoint.sendMessage(leader.link, accept, { epoch: 1, position: present });
    world.runUntil(() => position > present, REPEAT_MS);
  }
  return position;
}

const chunk = numbered(CHUNK, CHUNK_BYTES);

function sendChunk(from: Host): void {
  from.endpoint.sendMessage(from.link, chunk, undefined, "background");
}

t.test("consensus continues at 20 % packet loss, even during a snapshot transfer", async (t) => {
  for (const chunks of [0, 4]) {
    const world = new LossyWorld(1);
    const { a, b } = world.pair();
    world.faults = { loss: 0.2, duplicate: 0, delayMs: [50, 50] };
    for (let count = 0; count < chunks; count++) sendChunk(a);
    const answered = propose(world, a, b, 30_000);
    t.ok(answered >= 60, `${answered} in 30 s, with ${chunks} chunks under way`);
    const got = b.payloads.filter((payload) => payload.length === CHUNK_BYTES).length;
    t.ok(got >= chunks, `${got} chunks`);
  }
});

t.test("a repeat of a message in flight is sent only if it has changed", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  const send = (epoch: number, position: number): boolean =>
    a.endpoint.sendMessage(a.link, numbered(epoch, 50), { epoch, position });
  t.ok(send(1, 7) && send(1, 7) && send(1, 8));
  world.run(100);
  t.equal(b.payloads.length, 2);
  send(1, 7);
  world.run(100);
  t.equal(b.payloads.length, 3, "the first has arrived: who sends it again wants an answer");
  send(1, 7);
  send(2, 7);
  a.endpoint.withdraw(a.link, { epoch: 3, position: 0 });
  send(2, 7);
  world.run(100);
  t.same(b.payloads.slice(3).map(indexOf), [2], "a withdrawn message is not in flight");
});

/** Chunks from one host to the other, a window at a time; how much arrives, in KiB a second. */
function transfer(world: LossyWorld, { a, b }: { a: Host; b: Host }, seconds: number, window = 4): number {
  a.onMessage = () => sendChunk(a);
  b.onMessage = (link) => b.endpoint.sendMessage(link, numbered(CHUNK, 60));
  for (let count = 0; count < window; count++) sendChunk(a);
  world.run(seconds * 1000);
  return (b.payloads.length * CHUNK_BYTES) / 1024 / seconds;
}

t.test("a snapshot transfer keeps most of its throughput under random loss", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0.05, duplicate: 0, delayMs: [50, 50] };
  const pair = world.pair();
  // A member's link has carried small messages long before a snapshot is asked for.
  for (let count = 0; count < 10; count++) {
    pair.a.endpoint.sendMessage(pair.a.link, numbered(count, 60));
    world.run(200);
  }
  pair.b.payloads.length = 0;
  const rate = transfer(world, pair, 6);
  t.ok(rate > 2500, `${rate} KiB/s`);
});

t.test("a snapshot is fast on a path with a round trip of 30 ms and 1 % loss", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0.01, duplicate: 0, delayMs: [15, 15] };
  const rate = transfer(world, world.pair(), 1, 24);
  t.ok(rate > 25_000, `${rate} KiB in the first second`);
});

t.test("a snapshot stays fast on that path when its packets are often held up briefly", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [15, 15] };
  const pair = world.pair();
  let arrivalMs = 0;
  world.filter = (from) => {
    const isChunk = from.port === pair.a.address.port;
    const heldMs = world.nowMs % 300 < 80 ? 25 : 0;
    // No packet overtakes one that is held up.
    if (isChunk) arrivalMs = Math.max(arrivalMs + 1e-6, world.nowMs + 15 + heldMs);
    const delayMs = isChunk ? arrivalMs - world.nowMs : 15;
    world.faults = { loss: 0.01, duplicate: 0, delayMs: [delayMs, delayMs] };
    return true;
  };
  const rate = transfer(world, pair, 1, 24);
  t.ok(rate > 20_000, `${rate} KiB in the first second`);
});

for (const [state, idleMs, busyMs] of [
  ["idle", 5000, 500],
  ["busy", 0, 4200],
] as const)
  t.test(`a link that was ${state} when its path became long and lossy fills that path`, async (t) => {
    const [IN_FLIGHT, ROUND_TRIP_MS, ROUND_TRIPS] = [64, 40, 15];
    const world = new LossyWorld(1);
    const { a, b } = world.pair();
    world.run(200);
    world.faults = { loss: 0.01, duplicate: 0, delayMs: [ROUND_TRIP_MS / 2, ROUND_TRIP_MS / 2] };
    for (let ms = 0; ms < idleMs; ms += HEARTBEAT_MS) {
      for (const { endpoint, link } of [a, b]) endpoint.sendDatagram(link, numbered(ms, 40));
      world.run(HEARTBEAT_MS);
    }
    const put = numbered(0, 4096);
    a.onMessage = (link) => a.endpoint.sendMessage(link, put);
    b.onMessage = (link) => b.endpoint.sendMessage(link, numbered(0, 60));
    for (let count = 0; count < IN_FLIGHT; count++) a.endpoint.sendMessage(a.link, put);
    world.run(busyMs);
    b.forget();
    world.run(ROUND_TRIPS * ROUND_TRIP_MS);
    t.ok(b.payloads.length > 0.8 * IN_FLIGHT * ROUND_TRIPS, `${b.payloads.length} messages`);
  });

t.test("a queue that is too short to affect the RTT is detected by its delivery rate", async (t) => {
  const world = new LossyWorld(1);
  world.faults = { loss: 0, duplicate: 0, delayMs: [10, 10] };
  const pair = world.pair();
  const bytesPerMs = 12_500;
  let freeMs = 0;
  let dropped = 0;
  let sent = 0;
  world.filter = (from, _to, datagram) => {
    if (from.port !== pair.a.address.port) return true;
    sent++;
    freeMs = Math.max(freeMs, world.nowMs);
    if (freeMs - world.nowMs > 4) return ++dropped < 0;
    freeMs += datagram.length / bytesPerMs;
    return true;
  };
  const rate = transfer(world, pair, 10);
  t.ok(rate > 3000, `${rate} KiB/s`);
  t.ok(dropped / sent < 0.05, `${dropped} of ${sent} lost`);
});

t.test("at 20 % loss a leader gets a heartbeat reply within every timeout", async (t) => {
  const world = new LossyWorld(1);
  const { a, b } = world.pair();
  // The handshake's own ping ends first. Its loss would count until later packets were acknowledged, and none are.
  world.run(200);
  const beat = (count: number): void => {
    for (let index = 0; index < count; index++) {
      a.endpoint.sendDatagram(a.link, numbered(index, 40));
      world.run(HEARTBEAT_MS);
    }
  };
  let heardMs = world.nowMs;
  let silenceMsMax = 0;
  b.onMessage = (link, payload) => b.endpoint.sendDatagram(link, payload);
  a.onMessage = () => {
    silenceMsMax = Math.max(silenceMsMax, world.nowMs - heardMs);
    heardMs = world.nowMs;
  };
  world.faults = { loss: 0.2, duplicate: 0, delayMs: [50, 50] };
  beat(2000);
  t.ok(silenceMsMax < ELECTION_TIMEOUT_MS_MIN, `${silenceMsMax} ms`);
  t.equal(new Set(b.payloads.map(indexOf)).size, b.payloads.length, "no heartbeat is delivered twice");
  world.faults = { ...world.faults, loss: 0 };
  beat(700);
  const before = world.transmitted;
  beat(100);
  t.equal(world.transmitted - before, 200, "a path that has recovered gets no copies");
});

t.test("a link learns that its path reorders, and retransmits fewer late packets", async (t) => {
  const world = new LossyWorld(1);
  world.filter = () => {
    const delayMs = world.random.unit() < 0.1 ? 20 : 10;
    world.faults = { loss: 0, duplicate: 0, delayMs: [delayMs, delayMs] };
    return true;
  };
  const pair = world.pair();
  const rate = transfer(world, pair, 2);
  const { lost = 1, acked = 1 } = pair.a.endpoint.stats(pair.a.link) ?? {};
  t.ok(lost / acked < 0.07, `${lost} lost, ${acked} acknowledged, ${rate} KiB/s`);
});
