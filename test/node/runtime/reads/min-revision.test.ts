import t from "tap";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";

const cluster = new KeyedCluster();
const { admin } = cluster;
await cluster.ended(admin.put("k", ""));

t.test("reads that wait for a revision do not hold up the requests that lead to it", async (t) => {
  const { revision } = await cluster.ended(admin.put("k", ""));
  const options = { prefix: "k", minRevision: revision + 1 };
  const waiting = Promise.all(Array.from({ length: 20 }, () => admin.range(options)));
  await cluster.runFor(100);
  // Admission control would set the waiting reads aside only after a second.
  const brief = { timeoutMs: 500 };
  await cluster.ended(admin.range({ prefix: "k", ...brief }));
  await cluster.ended(admin.put("k", "", brief));
  t.ok((await cluster.ended(waiting)).every((page) => page.revision > revision));
});

t.test("a revision that does not come is reported as behind", async (t) => {
  const { client: gateway } = cluster.gateway(0);
  const codes = new Set<string | undefined>();
  for (const client of [admin, gateway])
    for (const consistency of ["linearizable", "sequential", "stale"] as const)
      for (const timeoutMs of [500, 1_010, 2_020]) {
        const read = client.get("k", { consistency, minRevision: 1_000, timeoutMs });
        codes.add((await failureOf(cluster.ended(read)))?.code);
      }
  t.same([...codes], ["behind"]);
});
