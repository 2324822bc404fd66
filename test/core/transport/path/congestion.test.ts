import t from "tap";
import { CongestionWindow, type PathSigns } from "../../../../src/core/transport/path/congestion.ts";

const QUEUE: PathSigns = { isQueueing: true, isGrowing: false, bestBytes: 0 };
const NO_QUEUE: PathSigns = { isQueueing: false, isGrowing: false, bestBytes: 0 };

t.test("the window doubles per round trip until the first loss, then grows by a datagram", async (t) => {
  const congestion = new CongestionWindow(1000);
  t.equal(congestion.windowBytes, 10_000);
  for (let count = 0; count < 10; count++) congestion.onAcked(1000, 1, true);
  t.equal(congestion.windowBytes, 20_000);
  congestion.onLost(1, 5, QUEUE);
  t.equal(congestion.windowBytes, 14_000);
  for (let count = 0; count < 14; count++) congestion.onAcked(1000, 6, true);
  t.ok(congestion.windowBytes > 14_900 && congestion.windowBytes <= 15_000);
});

t.test("losses of one round trip reduce it once, and it never falls below four datagrams", async (t) => {
  const congestion = new CongestionWindow(1000);
  for (let count = 0; count < 10; count++) congestion.onLost(1, 5, QUEUE);
  t.equal(congestion.windowBytes, 7000);
  for (let nowMs = 10; nowMs < 100; nowMs++) congestion.onLost(nowMs, nowMs, QUEUE);
  t.equal(congestion.windowBytes, 4000);
  congestion.onPersistent();
  t.equal(congestion.windowBytes, 4000);
});

t.test("after persistent congestion, slow start resumes up to the threshold set by the loss", async (t) => {
  const congestion = new CongestionWindow(1000);
  for (let count = 0; count < 90; count++) congestion.onAcked(1000, 1, true);
  congestion.onLost(1, 5, QUEUE);
  congestion.onPersistent();
  t.equal(congestion.windowBytes, 4000);
  for (let count = 0; count < 66; count++) congestion.onAcked(1000, 6, true);
  t.equal(congestion.windowBytes, 70_000);
  congestion.onAcked(1000, 6, true);
  t.ok(congestion.windowBytes < 70_100);
});

t.test("without queuing, losses count as random and do not reduce the window below 64 KiB", async (t) => {
  const congestion = new CongestionWindow(1000);
  for (let nowMs = 10; nowMs < 100; nowMs++) {
    congestion.onLost(nowMs, nowMs, NO_QUEUE);
    congestion.onAcked(1000, nowMs, true);
  }
  t.ok(congestion.windowBytes >= 65_536, "it grows all the same");
  for (let nowMs = 100; nowMs < 200; nowMs++) congestion.onLost(nowMs, nowMs, NO_QUEUE);
  t.equal(congestion.windowBytes, 65_536);
  congestion.onLost(300, 300, QUEUE);
  t.ok(congestion.windowBytes < 65_536, "a queue is the network's own word");
});

t.test(
  "without a queue it grows by a sixteenth for each window, and doubles while it is small",
  async (t) => {
    const congestion = new CongestionWindow(1000);
    congestion.onLost(1, 1, QUEUE);
    for (let count = 0; count < 7; count++) congestion.onAcked(1000, 2, false);
    t.equal(congestion.windowBytes, 14_000);
    for (let count = 0; count < 52; count++) congestion.onAcked(1000, 2, false);
    const before = congestion.windowBytes;
    for (let count = 0; count < before / 1000; count++) congestion.onAcked(1000, 2, false);
    t.ok(congestion.windowBytes >= before * 1.06 && congestion.windowBytes < before * 1.07);
  },
);

t.test("without queuing, a large window follows the delivered bytes, and grows while they do", async (t) => {
  const congestion = new CongestionWindow(1000);
  for (let count = 0; count < 190; count++) {
    congestion.onAcked(1000, count, true);
    congestion.onLost(count, count, { ...NO_QUEUE, isGrowing: true });
  }
  t.equal(congestion.windowBytes, 200_000);
  congestion.onLost(200, 200, { ...NO_QUEUE, bestBytes: 190_000 });
  t.equal(congestion.windowBytes, 190_000);
  congestion.onLost(300, 300, { ...NO_QUEUE, bestBytes: 300_000 });
  t.equal(congestion.windowBytes, 190_000, "a loss never widens it");
  congestion.onLost(400, 400, { ...NO_QUEUE, bestBytes: 90_000 });
  t.equal(congestion.windowBytes, 133_000);
});
