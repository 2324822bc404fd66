import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { parseEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import type { DevNode } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { until } from "../framework/until.ts";

const LONG_TIMEOUT = { timeoutMs: 60_000 };

function copy({ dir }: DevNode): void {
  cpSync(dir, `${dir}.copy`, { recursive: true });
}

function putBack({ dir }: DevNode): void {
  rmSync(dir, { recursive: true });
  renameSync(`${dir}.copy`, dir);
}

t.test(
  "copies start together, an old one waits, and members that disagree keep their data",
  { timeout: 600_000 },
  async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.client();
    const { kvadm } = cluster;
    const statusOf = ({ endpoint }: DevNode) =>
      client
        .status(present(parseEndpoint(endpoint), "an endpoint parses"), { timeoutMs: 1_000 })
        .catch(() => undefined);
    const hasAlarm = async (node: DevNode, pattern: RegExp) =>
      (await statusOf(node))?.alarms.some((text) => pattern.test(text)) === true;
    await client.put("first", "1", LONG_TIMEOUT);

    for (const node of cluster.list()) await cluster.kill(node.id);
    for (const node of cluster.list()) {
      copy(node);
      putBack(node);
    }
    const [one, two, lagging] = cluster.list() as [DevNode, DevNode, DevNode];
    for (const { id } of [one, two]) cluster.start(id);
    t.ok((await client.get("first", LONG_TIMEOUT)).record, "a majority of copies serves");
    cluster.start(lagging.id);
    await until("the third copy votes", async () => /copy_accepted/.test(readFileSync(lagging.log, "utf8")));
    await cluster.kill(lagging.id);

    await client.put("first", "2", LONG_TIMEOUT);
    const [leader, holder] = (await statusOf(one))?.role === "leader" ? [one, two] : [two, one];
    await cluster.kill(leader.id);
    copy(leader);
    cluster.start(leader.id);
    const { revision } = await client.put("precious", "acknowledged", LONG_TIMEOUT);
    await until("the other one has applied it", async () => (await statusOf(holder))?.revision === revision);
    cluster.pause(holder.id);
    await cluster.kill(leader.id);
    putBack(leader);
    for (const { id } of [leader, lagging]) cluster.start(id);
    await until("the copy waits", () =>
      hasAlarm(leader, new RegExp(`^copied: .* has contacted ${holder.id}\\.`)),
    );
    await t.rejects(client.get("precious", { timeoutMs: 2_000 }), "nobody says that the key is missing");

    // The operator wrongly declares the copy to be the latest.
    await cluster.kill(leader.id);
    rmSync(join(leader.dir, "inode"));
    cluster.start(leader.id);
    for (const key of ["a", "b", "c"]) await client.put(key, "other", LONG_TIMEOUT);
    // The copy is refused as soon as the holder is back, so the third node must know by then what was chosen.
    await until(
      "the third one has applied them",
      async () => ((await statusOf(lagging))?.revision ?? 0) >= revision + 2,
    );
    cluster.resume(holder.id);
    await until("a member is set aside", async () => {
      const found = await Promise.all([holder, lagging].map((node) => hasAlarm(node, /has stopped voting/)));
      return found.includes(true);
    });
    t.match(await kvadm("status"), {
      status: 1,
      stderr: new RegExp(`${holder.id}.* hold different values`),
    });
    t.match(await kvadm("refetch", holder.id), { status: 8, stderr: /could erase the only copy/ });
    await cluster.kill(holder.id);
    const saved = join(cluster.dir, "saved.snap");
    t.match(await kvadm("recover", holder.dir, "--out", saved, "--unsafe"), { status: 0 });
    t.ok(readFileSync(saved).includes("precious"));
  },
);
