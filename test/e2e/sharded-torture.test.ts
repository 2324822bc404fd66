import t from "tap";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { unexplainedKeys } from "../checks/torture/exported-history.ts";
import { Torture } from "../checks/torture/torture.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";

t.test("nodes that fail while shards move break no promise", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t);
  const run = new Torture(
    cluster,
    { rounds: 3, clients: 8, storeClients: 3, thinkMsMax: 80, isSharded: true },
    { random: new SeededRandom(1), report: (line) => t.comment(line) },
  );
  const { violation, rounds, moves } = await run.run();
  if (violation !== undefined) for (const line of run.linesOf(violation)) t.comment(line);
  t.equal(violation?.message, undefined);
  t.equal(rounds, 3);
  t.ok(moves > 0, `${moves} moves`);
  const { lines } = run;
  const read = lines.findLastIndex((line) => line.includes('"record"'));
  const doctored = lines.map((line, at) => (at === read ? line.replace('"version":', '"version":9') : line));
  t.equal(unexplainedKeys(doctored).length, 1, "one wrong answer would have been found");
});
