import t from "tap";
import { distantCluster } from "../../../framework/simulation/distant-cluster.ts";

t.test("keys expire while range deletes reserve every slot, and the deletes go on", async (t) => {
  const { cluster, ended, leader, clientAt } = await distantCluster(3, 200);
  const client = clientAt(leader);
  const keys = () => leader.groups[0]?.state.machine.keyCount;
  await ended(client.put("session", "", { ttlMs: 7000 }));
  let deletes = 0;
  const clean = async (index: number): Promise<void> => {
    for (; ; deletes++) await client.deleteRange({ prefix: `cache/${index}/`, timeoutMs: 30_000 });
  };
  const cleaners = Promise.allSettled(Array.from({ length: 200 }, (_, index) => clean(index)));
  await cluster.runFor(6500);
  t.equal(keys(), 1, "it is not due yet");
  const before = deletes;
  await cluster.runFor(1000);
  t.equal(keys(), 0);
  t.ok(deletes > before + 100, `${deletes - before} deletes meanwhile`);
  client.close();
  await ended(cleaners);
});
