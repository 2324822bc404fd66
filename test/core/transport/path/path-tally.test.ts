import t from "tap";
import { SentPacket } from "../../../../src/core/transport/delivery/retransmit.ts";
import { PathTally } from "../../../../src/core/transport/path/path-tally.ts";

const large = (sentMs: number) => Object.assign(new SentPacket(), { bytes: 1200, sentMs });

t.test("a large packet's loss points to the MTU only if no equally recent one has arrived", async (t) => {
  const tally = new PathTally(1200);
  tally.onAcked(large(5));
  for (const sentMs of [4, 5, 6]) tally.onLost(large(sentMs));
  t.has(tally.metrics, { lost: 3, largeLost: 1 });
});
