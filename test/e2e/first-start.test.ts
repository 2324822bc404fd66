import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import type { KvdError } from "../../src/core/base/errors.ts";
import { slot } from "../../src/core/base/ids.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { runToEnd } from "../../src/tools/dev/programs.ts";
import { createCluster, startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const LONG_TIMEOUT = { timeoutMs: 60_000 };
const SHORT_TIMEOUT = { timeoutMs: 1_000 };

/** Puts an empty disk in the place of the node's, as an operator who has the old cluster file. */
async function makeAnew(cluster: DevCluster, name: string): Promise<void> {
  const dir = join(cluster.dir, name);
  rmSync(dir, { recursive: true });
  await runToEnd("kvd", [
    "init",
    "--cluster",
    join(cluster.dir, "cluster.yaml"),
    "--node",
    name,
    "--data-dir",
    dir,
  ]);
}

t.test(
  "two wiped members serve nothing while the third is down, and its data is served again",
  { timeout: 600_000 },
  async (t) => {
    const directory = tempDirectory(t);
    const cluster = await startCluster(t);
    const client = await cluster.client();
    // The running client stays away from the wiped members.
    const statusOf = async (index: number) => {
      const address = cluster.addresses()[index] as never;
      const asker = await openClient({ endpoints: [address] });
      return asker.status(address, LONG_TIMEOUT).finally(() => asker.close());
    };
    await client.put("precious", "value", LONG_TIMEOUT);
    const { applied } = await statusOf(0);
    await until("n3 has it", async () => (await statusOf(2)).applied >= applied);
    await cluster.down();

    for (const name of ["n1", "n2"]) {
      await makeAnew(cluster, name);
      cluster.start(name);
    }
    const logs = () => cluster.list().map(({ log }) => readFileSync(log, "utf8"));
    const waiting = /info waiting_for_founders missing=n3 .*never run kvd init on them/;
    await until(
      "they say for whom they wait",
      async () => logs().filter((log) => waiting.test(log)).length >= 2,
    );
    t.same((await statusOf(0)).alarms, [], "a first start looks the same, and must not warn");
    for (const attempt of [
      () => client.put("precious", "other", SHORT_TIMEOUT),
      () => client.get("precious", SHORT_TIMEOUT),
    ]) {
      // On a busy machine the time may end while a request is on its way, and its outcome is then unknown.
      const refused = await until("an answer in time", async () => {
        const ended: unknown = await attempt().catch((error: unknown) => error);
        const isExplained =
          /not bootstrapped/.test(String(ended)) && (ended as KvdError).failure.outcome !== "unknown";
        return /no answer within/.test(String(ended)) && !isExplained ? undefined : ended;
      });
      t.match(refused, { failure: { outcome: "not_applied", message: /not bootstrapped yet.*n3/ } });
    }
    t.match(await statusOf(0), { role: "follower", chosen: 1, keys: 0 });

    cluster.start("n3");
    await until(
      "the wiped ones have ended",
      async () => cluster.list().filter(({ pid }) => pid).length === 1,
    );
    t.match(await statusOf(2), { serving: false });
    client.close();
    await cluster.down();

    const file = join(directory, "left.snap");
    await runToEnd("kvadm", ["recover", join(cluster.dir, "n3"), "--out", file, "--unsafe"]);
    const fresh = await createCluster(t);
    const plan = join(fresh.dir, "cluster.yaml");
    for (const name of ["n1", "n2", "n3"]) {
      const dir = join(fresh.dir, name);
      rmSync(dir, { recursive: true });
      const where = ["--cluster", plan, "--node", name, "--data-dir", dir];
      await runToEnd("kvadm", ["snapshot", "restore", file, ...where]);
      fresh.start(name);
    }
    const again = await fresh.client();
    const { record } = await again.get("precious", LONG_TIMEOUT);
    t.equal(new TextDecoder().decode(record?.value), "value");
    // The history by the clock begins with the first batch, so that batch must not wait for a write.
    await until("the restored cluster has a batch", async () => {
      const { slots } = await again.operator.log(
        fresh.addresses()[0]!,
        { from: slot(2), limit: 100 },
        LONG_TIMEOUT,
      );
      return slots.some(({ kind }) => kind === "batch");
    });
  },
);

t.test(
  "a new cluster is bootstrapped when the last of its members comes, and serves without one from then on",
  async (t) => {
    const cluster = await createCluster(t);
    const client = await cluster.client();
    for (const name of ["n1", "n3"]) {
      cluster.start(name);
      await cluster.waitForAnswer(name);
    }
    t.match(await client.put("a", "1", SHORT_TIMEOUT).catch((error: unknown) => error), {
      failure: { code: /./ },
    });
    cluster.start("n2");
    await client.put("a", "1", LONG_TIMEOUT);
    await cluster.kill("n1");
    await client.put("a", "2", LONG_TIMEOUT);
  },
);
