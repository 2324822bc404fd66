import t from "tap";
import { believedMs } from "../../../../src/tools/backup/run/clocks.ts";

const [NOW_MS, DAY_MS] = [1_900_000_000_000, 86_400_000];

t.test("the leader's clock counts, unless the other members say that it is wrong", async (t) => {
  const believed = (leaderMs: number): number => believedMs(leaderMs, [NOW_MS, leaderMs, NOW_MS]);
  t.equal(believed(NOW_MS + 900.5), NOW_MS + 900);
  t.equal(believed(NOW_MS + DAY_MS), NOW_MS);
  t.equal(believed(NOW_MS - DAY_MS), NOW_MS);
});
