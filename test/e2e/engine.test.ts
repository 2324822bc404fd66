import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { whyUnpatched } from "../../src/system/io/lmdb-engine.ts";
import { PUBLISHED_ENGINE } from "../checks/engine/stress.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";
import { rewriteFreeList, WRONG_LISTS } from "../framework/storage/free-list-damage.ts";
import { until } from "../framework/until.ts";

t.test("a real node and its engine", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.client();
  const { dir, log } = present(cluster.list()[0], "there is a node");
  const { kvadm } = cluster;
  const engine = async () => JSON.parse((await kvadm("status", "-o", "json")).stdout).nodes[0].engine;
  const value = Buffer.alloc(1_200_000, "v");
  await client.put("large", value, { timeoutMs: 60_000 });

  await t.test("it reports its engine, and warns if that is unpatched", async (t) => {
    t.equal(await engine(), whyUnpatched === undefined ? "mended" : "unmended");
    process.env["LMDB_PREBUILD"] = PUBLISHED_ENGINE;
    await cluster.restart("n1").finally(() => delete process.env["LMDB_PREBUILD"]);
    t.equal(await engine(), "unmended");
    t.match(readFileSync(log, "utf8"), /engine_unmended .*LMDB_PREBUILD.*compiler/);
    t.match(await kvadm("doctor"), { status: 7, stdout: /warning +n1: its storage engine .*compiler/s });
    t.match(await kvadm("status"), {
      status: 0,
      stdout: /warning: n1: its storage engine is unpatched.*\nhealthy: /,
    });
    const init = (environment: Record<string, string>) =>
      runProgram("kvd", ["init", "--single", "--data-dir", join(tempDirectory(t), "data")], { environment });
    t.match(await init({ LMDB_PREBUILD: PUBLISHED_ENGINE }), { status: 0, stderr: /engine is unpatched/ });
    t.equal((await init({})).stderr.includes("unpatched"), whyUnpatched !== undefined);
  });

  await t.test("check and inspect detect a corrupt free list, and the next start repairs it", async (t) => {
    t.match(await kvadm("check"), { status: 0 });
    // The next commit does not load the newest record yet, so the damage cannot spread.
    await until("the state is flushed", async () => {
      const { applied, stateDurable } = await client.status(
        present(cluster.addresses()[0], "there is a node"),
      );
      return stateDurable === applied;
    });
    rewriteFreeList(join(dir, "state-1"), WRONG_LISTS["free and in use"]);
    const checked = kvadm("check");
    await until("the node has ended", async () => cluster.list()[0]?.state === "stopped");
    t.match(readFileSync(log, "utf8"), /state-1\/data\.mdb lists page \d+ as free.*restart the node/);
    t.match(await kvadm("inspect", dir), {
      status: 7,
      stdout: /lists page \d+ as free.*the next start repairs/,
    });
    await cluster.restart("n1");
    t.match(await checked, { status: 7, stderr: /n1 stopped responding while verifying/ });
    t.match(readFileSync(log, "utf8"), /repairing_free_pages/);
    t.ok(value.equals((await client.get("large", { timeoutMs: 60_000 })).record?.value ?? Buffer.of()));
    await cluster.down();
    t.match(await kvadm("inspect", dir), { status: 0, stdout: /\d+ pages are in use/ });
  });
});
