import t from "tap";
import {
  BACKGROUND_SHARES_MAX,
  BULK_ACTIVE_MAX,
  MEDIUM_ACTIVE_MAX,
  MEDIUM_BYTES_MAX,
} from "../../../../src/core/transport/delivery/fragment.ts";
import { FragmentSender } from "../../../../src/core/transport/delivery/fragment-sender.ts";
import { Outgoing } from "../../../../src/core/transport/delivery/outgoing.ts";
import { PART_ABANDON, SentPacket } from "../../../../src/core/transport/delivery/retransmit.ts";
import { WithdrawMarks } from "../../../../src/core/transport/delivery/withdraw-marks.ts";
import type { Priority } from "../../../../src/core/transport/service.ts";

class Bench {
  readonly marks = new WithdrawMarks();
  readonly released: number[] = [];
  readonly sender = new FragmentSender(1000, this.marks, (message) => this.released.push(message.order));
  #order = 0;

  submit(bytes: number, position = 0, priority: Priority = "prompt"): void {
    this.sender.submit(new Outgoing(new Uint8Array(bytes), this.#order++, { epoch: 0, position }, priority));
  }

  withdraw(position: number): void {
    this.marks.raise({ epoch: 0, position }, this.#order);
    this.sender.onWithdrawn();
  }

  /** The order of the message whose piece is sent next, and the piece; undefined when there is none. */
  next(priority: Priority = "prompt"): { order: number; part: number; packet: SentPacket } | undefined {
    const packet = new SentPacket();
    const cursor = { bytes: new Uint8Array(1100), offset: 0, end: 1100 };
    this.sender.packAbandons(cursor, packet);
    if (packet.messages.length === 0) this.sender.packOne(cursor, packet, priority);
    const message = packet.messages[0];
    return message === undefined
      ? undefined
      : { order: message.order, part: packet.parts[0] as number, packet };
  }

  ack(packet: SentPacket): void {
    for (const [index, message] of packet.messages.entries()) {
      this.sender.onAcked(message, packet.parts[index] as number);
    }
  }

  lose(packet: SentPacket): void {
    for (const [index, message] of packet.messages.entries()) {
      this.sender.onLost(message, packet.parts[index] as number);
    }
  }
}

t.test(
  "messages under way are served round-robin, and no more bulk starts than the receiver holds",
  async (t) => {
    const bench = new Bench();
    for (let count = 0; count < 4; count++) bench.submit(MEDIUM_BYTES_MAX + 1);
    bench.submit(2000);
    const orders = Array.from({ length: 30 }, () => bench.next()?.order);
    t.equal(new Set(orders).size, BULK_ACTIVE_MAX + 1);
    t.ok(orders.indexOf(4) < 3, "the short one does not wait for the long ones");
  },
);

t.test("bulk messages are pipelined, up to limits on their bytes and their number", async (t) => {
  const startedOf = (bytes: number): number => {
    const bench = new Bench();
    for (let count = 0; count < 20; count++) bench.submit(bytes);
    const orders = new Set<number>();
    for (let sent = bench.next(); sent !== undefined; sent = bench.next()) orders.add(sent.order);
    return orders.size;
  };
  t.same([MEDIUM_BYTES_MAX + 1, 2 ** 20, 3 * 2 ** 20].map(startedOf), [16, 4, BULK_ACTIVE_MAX]);
});

t.test("only lost pieces are sent again, and the last acknowledgement ends it", async (t) => {
  const bench = new Bench();
  bench.submit(4500);
  const sent = Array.from({ length: 5 }, () => bench.next());
  t.equal(bench.next(), undefined);
  t.notOk(bench.sender.hasWork("prompt"));
  const packets = sent.map((one) => one?.packet as SentPacket);
  bench.lose(packets[3] as SentPacket);
  for (const index of [0, 1, 2, 4]) bench.ack(packets[index] as SentPacket);
  t.same(bench.released, []);
  const again = bench.next();
  t.equal(again?.part, 3);
  bench.ack(again?.packet as SentPacket);
  t.same(bench.released, [0]);
  t.notOk(bench.sender.hasWork("prompt"));
});

t.test("a withdrawn message keeps its place until the peer knows", async (t) => {
  const bench = new Bench();
  for (let position = 0; position < 4; position++) bench.submit(MEDIUM_BYTES_MAX + 1, position);
  bench.next();
  bench.next();
  bench.withdraw(2);
  t.same(bench.released, [0, 1]);
  const told = bench.next();
  t.same(told?.packet.parts, [PART_ABANDON, PART_ABANDON]);
  t.equal(bench.next(), undefined, "its place is still taken at the peer");
  bench.lose(told?.packet as SentPacket);
  const toldAgain = bench.next();
  t.same(toldAgain?.packet.parts, [PART_ABANDON, PART_ABANDON]);
  bench.ack(toldAgain?.packet as SentPacket);
  t.equal(bench.next()?.order, 2);
});

t.test("a message withdrawn before its first fragment is dropped silently", async (t) => {
  const bench = new Bench();
  for (let position = 0; position < 3; position++) bench.submit(MEDIUM_BYTES_MAX + 1, position);
  bench.withdraw(3);
  t.equal(bench.next(), undefined);
  t.same(bench.released.sort(), [0, 1, 2]);
  bench.submit(2000, 3);
  bench.withdraw(4);
  bench.sender.purge();
  t.equal(bench.released.length, 4);
});

t.test("background messages leave capacity for others, and get their share", async (t) => {
  const bench = new Bench();
  const chunk = 4 * MEDIUM_BYTES_MAX + 100;
  for (let count = 0; count < 30; count++) bench.submit(chunk, 0, "background");
  for (let count = 0; count < 100; count++) bench.submit(2000);
  bench.submit(MEDIUM_BYTES_MAX + 1);
  const drain = (priority: Priority) =>
    new Set(Array.from({ length: 6000 }, () => bench.next(priority)?.order));
  const prompt = drain("prompt");
  const background = drain("background");
  t.equal(prompt.size - 1, MEDIUM_ACTIVE_MAX - BACKGROUND_SHARES_MAX + 1, "medium ones and the bulk one");
  t.equal(background.size - 1, BACKGROUND_SHARES_MAX / 2 - 1, "a chunk takes a little more than two shares");
});
