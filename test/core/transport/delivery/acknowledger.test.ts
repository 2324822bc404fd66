import t from "tap";
import { Acknowledger } from "../../../../src/core/transport/delivery/acknowledger.ts";

const SMALL = { bytes: 100, isEliciting: true };

t.test("an acknowledgment is delayed by 5 ms for batching", async (t) => {
  const acknowledger = new Acknowledger(1200);
  acknowledger.onReceived(0, SMALL, 100);
  t.equal(acknowledger.dueMs, 105);
  t.notOk(acknowledger.isDue(104));
  t.ok(acknowledger.isDue(105));
  acknowledger.write(new Uint8Array(100), 0, 105);
  t.equal(acknowledger.dueMs, Number.POSITIVE_INFINITY);
  t.notOk(acknowledger.isDue(1000));
});

t.test("an acknowledgment is sent at once after two full packets, ten small ones, or a gap", async (t) => {
  const full = new Acknowledger(1200);
  full.onReceived(0, { bytes: 1200, isEliciting: true }, 0);
  t.notOk(full.isDue(0));
  full.onReceived(1, { bytes: 1200, isEliciting: true }, 0);
  t.ok(full.isDue(0));
  const small = new Acknowledger(1200);
  for (let number = 0; number < 9; number++) small.onReceived(number, SMALL, 0);
  t.notOk(small.isDue(0));
  small.onReceived(9, SMALL, 0);
  t.ok(small.isDue(0));
  const gap = new Acknowledger(1200);
  gap.onReceived(0, SMALL, 0);
  gap.onReceived(2, SMALL, 0);
  t.ok(gap.isDue(0));
});

t.test(
  "a message's last acknowledgment waits for the reply, unless the sender's minimum window is full",
  async (t) => {
    const isDueAfter = (sizes: readonly number[]): boolean => {
      const acknowledger = new Acknowledger(1200);
      for (const [number, bytes] of sizes.entries())
        acknowledger.onReceived(number, { bytes, isEliciting: true }, 0);
      acknowledger.onMessage();
      return acknowledger.isDue(0);
    };
    t.notOk(isDueAfter([1200, 1200, 1200, 1100]));
    t.ok(isDueAfter([1200, 1200, 1200, 1200]));
    t.notOk(isDueAfter([1452, 1452, 1452, 1200]));
  },
);

t.test("packets that are not ack-eliciting trigger no acknowledgment of their own", async (t) => {
  const acknowledger = new Acknowledger(1200);
  acknowledger.onReceived(0, { bytes: 100, isEliciting: false }, 0);
  t.equal(acknowledger.dueMs, Number.POSITIVE_INFINITY);
  t.notOk(acknowledger.isDue(1000));
  t.equal(acknowledger.largest, 0);
});
