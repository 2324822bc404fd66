// Each apply gives all keys one number, so a state that the prefix never had shows as a mix.
import { spawn } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { z } from "zod";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { until } from "../framework/until.ts";

const keysOf = (round: number) =>
  Object.fromEntries(
    Array.from({ length: round === 0 ? 0 : 100 + (round % 3) * 50 }, (_, at) => [`k${at}`, `${round}`]),
  );

t.test(
  "through kills, freezes and a restore, a live value and a file show only real states",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t, { isEncrypted: true });
    const client = await cluster.client();
    const path = (name: string) => join(cluster.dir, name);
    const env = { ...process.env, KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile };
    const exec = `{ echo "$KVD_REVISION"; cat app.json; } | tr -d '\\n' | sed 's/$/\\n/' >>seen`;
    const words = ["watch", "--prefix", "app/", "--write", "app.json", "--exec", exec];
    const watcher = spawn(process.execPath, [join(REPOSITORY, "bin", "kvcli"), ...words], {
      cwd: cluster.dir,
      env,
      stdio: "ignore",
    });
    t.teardown(() => void watcher.kill("SIGKILL"));
    const written = () =>
      (existsSync(path("seen")) ? readFileSync(path("seen"), "utf8") : "")
        .split("\n")
        .slice(0, -1)
        .map((line) => ({ revision: Number.parseInt(line, 10), keys: JSON.parse(line.replace(/^\d+/, "")) }));
    const validated: Record<string, string>[] = [];
    const schema = z.record(z.string(), z.string()).refine((keys) => validated.push(keys) > 0);
    const live = await client.live({ prefix: "app/", schema, onError: () => {} });
    const reach = (round: number) =>
      until(`both show round ${round}`, async () =>
        [live.value, written().at(-1)?.keys].every((keys) => keys && Number(keys["k0"] ?? 0) === round),
      );
    async function apply(round: number) {
      writeFileSync(path("source.json"), JSON.stringify(keysOf(round)));
      const run = () => cluster.kvcli("apply", "--prefix", "app/", path("source.json"), "--prune", "--yes");
      await until(`round ${round} is applied`, async () => (await run()).status === 0);
    }

    await reach(0);
    await apply(1);
    t.match(await cluster.kvadmLine("snapshot save @/saved.snap"), { status: 0 });
    for (const [index, { id }] of cluster.list().entries()) {
      await Promise.all([apply(2 + 2 * index), cluster.kill(id)]);
      cluster.start(id);
      await cluster.waitForAnswer(id);
      cluster.pause(id);
      await apply(3 + 2 * index);
      cluster.resume(id);
    }
    await reach(7);
    t.match(
      written()
        .map(({ keys }) => keys.k0 ?? "0")
        .join(""),
      /^01?2?3?4?5?6?7$/,
      "the command runs at most once for each state, in order",
    );
    for (const { revision, keys } of written().slice(1))
      t.equal(await client.getText("app/k0", { revision, timeoutMs: 60_000 }), keys.k0);

    watcher.kill("SIGSTOP");
    await apply(8);
    await apply(9);
    t.match(await cluster.kvadmLine("compact --history now"), { status: 0 });
    watcher.kill("SIGCONT");
    await reach(9);

    await cluster.down();
    for (const { id } of cluster.list()) {
      rmSync(path(id), { recursive: true });
      const line = `snapshot restore @/saved.snap --node-file @/secrets/${id}.node --data-dir @/${id}`;
      t.match(await cluster.kvadmLine(line), { status: 0 });
    }
    for (const { id } of cluster.list()) cluster.start(id);
    await reach(1);
    await apply(10);
    await reach(10);
    for (const keys of [...validated, ...written().map(({ keys }) => keys)])
      t.same(keys, keysOf(Number(keys.k0 ?? 0)));
  },
);
