import t from "tap";
import { Deliveries } from "../../../../src/core/transport/path/deliveries.ts";

/** One round trip of 10 ms, with the given number of arrivals. */
function round(deliveries: Deliveries, index: number, packets: number): void {
  const nowMs = 10 * (index + 1);
  for (let count = 0; count < packets; count++) {
    const sentMs = count === packets - 1 ? nowMs : 0;
    deliveries.onAcked({ bytes: 1000, sentMs }, nowMs);
  }
}

t.test("it tracks the most bytes delivered in any of the last ten round trips", async (t) => {
  const deliveries = new Deliveries();
  for (let index = 0; index < 5; index++) round(deliveries, index, 10 + index);
  t.equal(deliveries.bestBytes, 14_000);
  for (let index = 5; index < 15; index++) round(deliveries, index, 3);
  t.equal(deliveries.bestBytes, 3000);
});

t.test("growth ends after three round trips without an increase", async (t) => {
  const deliveries = new Deliveries();
  for (const [index, packets] of [10, 20, 40, 41, 42].entries()) round(deliveries, index, packets);
  t.ok(deliveries.isGrowing);
  round(deliveries, 5, 43);
  t.notOk(deliveries.isGrowing);
  round(deliveries, 6, 80);
  t.ok(deliveries.isGrowing);
});

t.test("growth starts over after an idle round trip, and after twelve without growth", async (t) => {
  for (const packets of [[1], Array<number>(10).fill(40)]) {
    const deliveries = new Deliveries();
    for (let index = 0; index < 4; index++) round(deliveries, index, 40);
    for (const [index, count] of packets.entries()) {
      t.notOk(deliveries.isGrowing);
      round(deliveries, 4 + index, count);
    }
    t.ok(deliveries.isGrowing);
  }
});
