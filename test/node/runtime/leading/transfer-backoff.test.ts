import t from "tap";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { TransferBackoff } from "../../../../src/node/runtime/leading/transfer-backoff.ts";

const MEMBER = nodeId(1);

t.test("each setback makes a member wait longer, up to a limit, until it is forgotten", async (t) => {
  const seconds = (setback: Parameters<TransferBackoff["add"]>[1], timesMs: number[]) => {
    const backoff = new TransferBackoff();
    return timesMs.map((nowMs) => {
      backoff.add(MEMBER, setback, nowMs);
      return backoff.leftMs(MEMBER, nowMs) / 1_000;
    });
  };
  t.same(seconds("tried", [0, 0, 0]), [2, 4, 8]);
  t.same(seconds("degraded", [0, 0, 0, 0, 0, 0]), [30, 60, 120, 240, 480, 480]);
  t.same(seconds("wasted", [0, 400_000]), [300, 600]);
  t.same(seconds("lost", [0, 60_000, 3_600_000]), [5, 30, 5]);
});

t.test("a member has to stay healthy throughout its wait", async (t) => {
  const backoff = new TransferBackoff();
  backoff.add(MEMBER, "degraded", 0);
  backoff.onRelapse(MEMBER, 20_000);
  t.equal(backoff.leftMs(MEMBER, 49_000), 1_000);
  t.equal(backoff.leftMs(nodeId(2), 49_000), 0);
  backoff.onRelapse(MEMBER, 50_000);
  t.equal(backoff.leftMs(MEMBER, 50_000), 0);
});

t.test("a leader with a new fault need not wait", async (t) => {
  const backoff = new TransferBackoff();
  backoff.add(MEMBER, "wasted", 0, { costMs: 80, streak: 2 });
  t.same(
    [300, 330].map((costMs) => backoff.leftMs(MEMBER, 0, costMs)),
    [600_000, 0],
  );
});

t.test("an excused setback does not count", async (t) => {
  const backoff = new TransferBackoff();
  backoff.add(MEMBER, "lost", 0);
  backoff.excuse(MEMBER, "lost");
  t.equal(backoff.leftMs(MEMBER, 0), 0);
  backoff.add(MEMBER, "lost", 0);
  t.equal(backoff.leftMs(MEMBER, 0), 5_000);
});
