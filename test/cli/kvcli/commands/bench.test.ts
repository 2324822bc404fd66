import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { openClient } from "../../../../src/client/open.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { runWith } from "../../../framework/processes/run-at.ts";
import { REPOSITORY } from "../../../framework/repository.ts";

const cluster = await sharedCluster(1);
const environment = { KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "20s" };
const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 20_000 });
t.teardown(() => client.close());

const bench = (line: string) => runWith(KVCLI, ["bench", ...line.split(" ")], environment);

async function keysUnder(prefix: string): Promise<readonly string[]> {
  return (await client.range({ prefix })).items.map(({ key }) => Buffer.from(key).toString());
}

t.test("bench counts its sets, keeps to their limit, and deletes only its own keys", async (t) => {
  for (const pace of ["--clients 2", "--rate 200"]) {
    const { revision } = await client.put("benched/kvcli-bench/mine", "kept");
    const { stdout } = await bench(`${pace} --duration 300ms --max-sets 12 --prefix benched/ -o json`);
    const { sets_sent: sets, set, get } = JSON.parse(stdout);
    t.ok(sets > 2 && sets <= 12, `${sets} sets`);
    t.equal((await client.range({ prefix: "benched/" })).revision, revision + sets + 1, "and one delete");
    for (const { ms } of [set, get]) t.ok(ms.p50 > 0 && ms.p50 <= ms.p999 && ms.p999 <= ms.max);
    t.strictSame(await keysUnder("benched/"), ["benched/kvcli-bench/mine"]);
  }
});

t.test("bench refuses a plan that cannot work", async (t) => {
  t.match(await bench("--size 2MiB"), { status: 2, stderr: /up to 1536KiB/ });
  t.match(await bench("--size 1MiB --clients 100"), { status: 2, stderr: /64 sets is too low for 100/ });
});

t.test("bench deletes its keys after Ctrl-C", async (t) => {
  const words = ["bench", "--duration", "1h", "--rate", "5", "--prefix", "halted/"];
  const child = spawn(process.execPath, [join(REPOSITORY, "bin/kvcli"), ...words], { env: environment });
  t.teardown(() => child.kill("SIGKILL"));
  const ended = once(child, "exit");
  while (child.exitCode === null && (await keysUnder("halted/")).length === 0) await sleep(5);
  child.kill("SIGINT");
  t.strictSame(await ended, [130, null]);
  t.strictSame(await keysUnder("halted/"), []);
});
