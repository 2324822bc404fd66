import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { until } from "../framework/until.ts";

const cluster = await startCluster(t, { nodes: 1, startArguments: ["--disk-quota", "16MiB"] });
const client = await cluster.client({ timeoutMs: 60_000 });
// Holds the history, as a backup does.
await client.operator.markSideLog();

const bench = (line: string) => cluster.kvcli("bench", ...line.split(" "));

t.test("bench writes nothing if its smallest run could fill the quota", async (t) => {
  for (const line of ["--size 1MiB", "--size 64KiB --clients 16"])
    t.match(await bench(line), { status: 5, stdout: "", stderr: /could fill the disk or quota of n1/ });
  t.equal((await client.put("app", "1")).revision, 1);
});

t.test("bench stays far below the quota in every mode", async (t) => {
  for (const mode of ["--clients 1", "--rate 500", "--max-sets 100000"]) {
    const { max_sets, sets_sent } = JSON.parse(
      (await bench(`${mode} --size 32KiB --duration 300ms -o json`)).stdout,
    );
    t.ok(sets_sent <= max_sets && max_sets < 32, `${mode}: ${sets_sent} of ${max_sets} sets`);
    await client.put("app", mode);
  }
});

t.test("an explicit --max-sets that fits is kept, with a warning", async (t) => {
  t.match(await bench("--size 64KiB --clients 4 --max-sets 16 --duration 300ms -o json"), {
    status: 0,
    stdout: /"max_sets": ?16\b/,
    stderr: /16 sets may use much of the free space on n1/,
  });
});

t.test("when history fills the quota, the command in the error makes room", async (t) => {
  const overwrite = () => client.put("app", new Uint8Array(500_000));
  await t.rejects(async () => {
    for (let count = 0; count < 1000; count++) await overwrite();
  }, /quota is exhausted.*kvadm compact --history now/);
  t.match(await cluster.kvadm("compact", "--history", "now"), { status: 0 });
  await until("writes succeed", () =>
    overwrite().then(
      () => true,
      () => false,
    ),
  );
});
