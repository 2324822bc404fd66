import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";

t.test("chaos passes a sound cluster, and fails one whose counter jumps", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.client();
  const chaos = (...flags: string[]) =>
    runAt(cluster, KVADM, ["dev", "chaos", "--dir", cluster.dir, ...flags]);
  const passed = await chaos("--seed", "1", "--duration", "1s");
  t.match(passed, {
    status: 0,
    stdout: /s {2}(?:kill|pause|restart) .*\n[^$]*\npassed: .*\n.* --seed 1\n$/,
  });
  t.same((await client.range({ prefix: "kvd-chaos/" })).items, [], "it leaves no key");

  const running = chaos("--duration", "4m", "-o", "json");
  for (let key: Uint8Array | undefined; key === undefined;) {
    key = (await client.range({ prefix: "kvd-chaos/", timeoutMs: 60_000 })).items[0]?.key;
    if (key !== undefined) await client.modify(key, { op: "incr", argument: 1000 }, { timeoutMs: 60_000 });
  }
  const failed = await running;
  // The nodes are other processes by now.
  await DevCluster.open({ dir: cluster.dir }).down();
  t.equal(failed.status, 1);
  t.match(JSON.parse(failed.stdout), { verdict: "failed", violation: /applied twice/ });
});
