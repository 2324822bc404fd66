import t from "tap";
import { Pace } from "../../../../src/core/transport/path/pace.ts";

/** Datagrams of 1,000 bytes that leave now. */
function burst(pace: Pace): number {
  let count = 0;
  for (; pace.isOpen; count++) pace.spend(1000);
  return count;
}

t.test("a slow path gets ten datagrams at once, then what the time allows", async (t) => {
  const pace = new Pace();
  pace.advance(0, 100, 1000);
  t.equal(burst(pace), 10);
  pace.advance(5, 100, 1000);
  t.equal(burst(pace), 1, "half a datagram's worth");
  pace.advance(15, 100, 1000);
  t.equal(burst(pace), 1);
  pace.advance(10_000, 100, 1000);
  t.equal(burst(pace), 10, "idle time is not saved up");
});

t.test("a fast path gets enough in one burst to last until the next tick", async (t) => {
  const pace = new Pace();
  pace.advance(0, 50_000, 1000);
  t.equal(burst(pace), 500);
  pace.advance(2, 50_000, 1000);
  t.equal(burst(pace), 100);
});
