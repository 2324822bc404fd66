import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVD } from "../../src/cli/kvd.ts";
import { openClient } from "../../src/client/open.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { createCluster } from "../framework/clusters/test-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { until } from "../framework/until.ts";

const LONG = { timeout: 300_000 };
const FOREIGN = /belongs to another cluster/;
const kvd = (line: string) => runAt({ endpoints: () => [] }, KVD, line.split(" "));

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

t.test("growth retires the first member's file, and a client refuses what a copy bootstraps", LONG, (t) =>
  withDirectory(async (dir) => {
    const [port = 0, otherPort] = await freePorts(2);
    const [file, copy, keyFile] = [`${dir}/s/n1.node`, `${dir}/mounted`, `${dir}/s/admin.key`];
    const kvadm = (line: string) => runAt({ endpoints: () => [`127.0.0.1:${port}`] }, KVADM, line.split(" "));
    const admin = (line: string) => kvadm(`${line} --key-file ${keyFile}`);
    const start = (from: string, volume: string) =>
      spawn(
        process.execPath,
        [
          join(REPOSITORY, "bin/kvd"),
          "start",
          "--init",
          from,
          "--data-dir",
          join(dir, volume),
          "--http-listen",
          "off",
        ],
        { stdio: "ignore" },
      );
    for (const out of ["s", "other"]) await kvadm(`cluster new n1=127.0.0.1:${port} --out ${dir}/${out}`);
    for (const path of [copy, `${dir}/forgotten`]) copyFileSync(file, path);
    const client = await openClient({ endpoints: [{ host: "127.0.0.1", port }], keyFile, timeoutMs: 60_000 });
    let node = start(copy, "volume");
    try {
      await client.put("old", "1");
      t.notMatch((await admin("doctor")).stdout, /--init/);
      await admin(`snapshot save ${dir}/snapshot`);
      const add = `member add n2 127.0.0.1:${otherPort} --out ${dir}/other/n2.node`;
      await admin(`${add} --dry-run`);
      t.notMatch(readFileSync(file, "utf8"), /RETIRED/);
      t.match(await admin(add), { status: 0, stderr: /retired \S+s\/n1\.node.*n1\.node\.retired/s });
      t.notMatch(readFileSync(`${dir}/other/n1.node`, "utf8"), /RETIRED/, "another cluster's file");
      t.match((await admin("doctor --timeout 5s")).stdout, /warning +n1: it starts with --init/);
      copyFileSync(`${dir}/other/n1.node.retired`, copy);
      t.notMatch((await admin("doctor --timeout 5s")).stdout, /--init/);
      for (const retired of [file, copy])
        t.match(await kvd(`init ${retired} --data-dir ${dir}/empty`), { status: 8, stderr: /was retired/ });
      t.notOk(existsSync(`${dir}/empty`));
      t.match(
        await kvadm(`snapshot restore ${dir}/snapshot --node-file ${file} --data-dir ${dir}/restored`),
        { status: 0 },
      );

      await kill(node);
      t.match(await kvd(`init ${file} --data-dir ${dir}/volume --if-missing`), { status: 0 });
      node = start(`${dir}/forgotten`, "empty");
      await t.rejects(client.get("old"), FOREIGN);
      await kill(node);
      node = start(copy, "volume");
      t.ok((await until("the real node is back", () => client.get("old").catch(() => undefined))).record);
    } finally {
      client.close();
      await kill(node);
    }
  }),
);

t.test(
  "a client that is older than its cluster notices when all initial members start over",
  LONG,
  async (t) => {
    const names = ["n1", "n2"];
    const cluster = await createCluster(t, { nodes: names.length });
    const client = await cluster.client({ timeoutMs: 60_000 });
    cluster.start("n1");
    await client.status(cluster.addresses()[0]!);
    cluster.start("n2");
    await client.put("old", "1");
    await cluster.down();
    for (const name of names) {
      rmSync(join(cluster.dir, name), { recursive: true });
      await kvd(
        `init --cluster ${cluster.dir}/cluster.yaml --node ${name} --data-dir ${cluster.dir}/${name}`,
      );
      cluster.start(name);
    }
    await t.rejects(client.put("new", "2"), FOREIGN);
    const fresh = await openClient({ endpoints: cluster.addresses(), timeoutMs: 60_000 });
    t.notOk((await fresh.get("new").finally(() => fresh.close())).record);
  },
);
