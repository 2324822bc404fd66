import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, truncateSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { rewriteFreeList, WRONG_LISTS } from "../framework/storage/free-list-damage.ts";
import { until } from "../framework/until.ts";

t.test("a real node and its engine", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const client = await cluster.client();
  const { dir, log } = present(cluster.list()[0], "there is a node");
  const { kvadm } = cluster;
  const value = Buffer.alloc(1_200_000, "v");
  await client.put("large", value, { timeoutMs: 60_000 });

  await t.test("a variable cannot select the published binary", async (t) => {
    process.env["LMDB_PREBUILD"] = join(REPOSITORY, "node_modules/lmdb");
    await cluster.restart("n1").finally(() => delete process.env["LMDB_PREBUILD"]);
    t.equal(JSON.parse((await kvadm("status", "-o", "json")).stdout).nodes[0].engine, "mended");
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

  await t.test("without the patched engine, no data directory is created or opened", async (t) => {
    const root = tempDirectory(t);
    for (const path of ["bin", "package.json", "build/programs"])
      cpSync(join(REPOSITORY, path), join(root, path), { recursive: true });
    symlinkSync(join(REPOSITORY, "node_modules"), join(root, "node_modules"));
    const run = (program: string, ...words: string[]) =>
      spawnSync(join(root, "bin", program), words, { encoding: "utf8", timeout: 60_000 });
    const [engine, fresh] = [join(root, "build/programs/engine"), join(root, "fresh")];
    const init = () => run("kvd", "init", "--single", "--data-dir", fresh);
    truncateSync(join(engine, `prebuilds/${process.platform}-${process.arch}/node.napi.node`), 100_000);
    t.match(init(), { status: 8, stderr: /node\.napi\.node is damaged/ });
    rmSync(engine, { recursive: true });
    const refusal = { status: 8, stderr: /storage engine is unavailable.*apt install g\+\+/ };
    t.match(init(), refusal);
    t.notOk(existsSync(fresh));
    t.match(run("kvd", "start", "--data-dir", dir), refusal);
    t.match(run("kvadm", "inspect", dir), refusal);
    t.match(run("kvadm", "cluster", "new", "n1=127.0.0.1:7400", "--out", join(root, "files")), { status: 0 });
  });
});
