import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
} from "node:fs";
import { join } from "node:path";
import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test("a node whose files change under it", { timeout: 300_000 }, async (t) => {
  const directory = tempDirectory(t);
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true, hasHttp: true });
  const { dir = "", log = "" } = cluster.list()[0] ?? {};
  const client = await cluster.client({ timeoutMs: 60_000 });
  const { kvadm } = cluster;
  const alarm = async () =>
    (await client.status(cluster.addresses()[0]!)).clusterAlarms?.find(({ kind }) => kind === "files_lost")
      ?.text;
  const state = () => readdirSync(dir).find((name) => name.startsWith("state-")) ?? "";
  const aside = join(directory, "aside");
  await t.test("its own defragmentation raises no alarm", async (t) => {
    const logInode = () => statSync(join(dir, "log/data.mdb")).ino;
    const before = logInode();
    for (let count = 0; count < 8; count++) await client.put("large", new Uint8Array(1_000_000).fill(count));
    await kvadm("compact");
    await client.delete("large");
    await kvadm("compact", "--history", "now");
    t.not(logInode(), before);
    t.not(state(), "state-1");
    t.equal(await alarm(), undefined);
    t.notMatch(readFileSync(log, "utf8"), "files_lost");
  });

  await t.test("the alarm lasts until the original is back", async (t) => {
    for (const name of ["log/data.mdb", "log/journal", `${state()}/data.mdb`, "keys", ""]) {
      const path = join(dir, name);
      renameSync(path, aside);
      t.match(await alarm(), `${name} was deleted or moved`);
      cpSync(aside, path, {
        recursive: true,
        filter: (file) => statSync(file).isFile() || statSync(file).isDirectory(),
      });
      if (name === "keys") t.equal(await alarm(), undefined, "a copy of the keys will do");
      else t.match(await alarm(), `${name} was replaced`);
      rmSync(path, { recursive: true });
      renameSync(aside, path);
      t.equal(await alarm(), undefined);
    }
  });

  await t.test("a snapshot can be saved after the whole directory was deleted", async (t) => {
    const save = () => kvadm("snapshot", "save", join(directory, "saved"), "-o", "json");
    truncateSync(join(dir, "log/journal"));
    t.match(await alarm(), "journal was replaced");
    rmSync(dir, { recursive: true });
    await client.put("last", "write");
    t.match(await kvadm("health"), { status: 7, stdout: /n1 +critical/ });
    t.equal((await fetch(`${cluster.urls()[0]}/livez`)).status, 200);
    t.match((await save()).stderr, "is missing; move it back");
    mkdirSync(dir);
    await until("the snapshot is saved", async () => (await save()).status === 0);
  });
});
