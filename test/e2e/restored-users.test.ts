import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";

t.test(
  "a withdrawn admin key stays withdrawn through restores, and a new one works",
  { timeout: 300_000 },
  (t) =>
    withDirectory(async (dir) => {
      const cluster = await DevCluster.up({ dir, isEncrypted: true });
      const run = (line: string) =>
        runAt(
          cluster,
          KVADM,
          line.split(" ").map((word) => word.replace(/^@/, dir)),
          "60s",
        );
      const kvadm = async (line: string) => {
        const result = await run(line);
        t.match(result, { status: 0 }, line);
        return result;
      };
      const nodes = cluster.list();
      const members = nodes.map(({ id, endpoint }) => `${id}=${endpoint}`).join(" ");
      const restore = (files: string, node: string, to: string) =>
        kvadm(`snapshot restore @/kvd.snap --node-file @/${files}/${node}.node --data-dir @/${to}`);
      const replaceNodes = async (files: string) => {
        await Promise.all(nodes.map(({ id }) => cluster.kill(id)));
        const results = [];
        for (const node of nodes) {
          rmSync(node.dir, { recursive: true });
          results.push(await restore(files, node.id, node.id));
          cluster.start(node.id);
        }
        return results.at(-1);
      };
      const backUp = async (key: string) => {
        rmSync(join(dir, "backup"), { recursive: true, force: true });
        await kvadm(`backup run --to @/backup --key-file @/${key}`);
        await kvadm("backup restore @/backup --out @/kvd.snap --force");
      };
      const withheld = { stdout: /\nadmins: ops\n/, stderr: /gains no access/ };
      try {
        await kvadm("key create --id ops --role admin --out @/ops.key --key-file @/secrets/admin.key");
        await kvadm("key revoke admin --key-file @/ops.key");
        await backUp("ops.key");
        t.match(await restore("secrets", "n1", "original"), withheld);
        await kvadm(`cluster new ${members} --replaces @/secrets --out @/inherited`);
        const restored = await replaceNodes("inherited");
        t.match(restored, withheld);
        t.equal((await kvadm("key ls -o value --key-file @/ops.key")).stdout, "ops\n");
        t.match(await run("key ls --key-file @/secrets/admin.key"), { status: 5 });
        await kvadm(`${restored?.stderr.match(/kvadm (key create .* --out) /)?.[1]} @/rescue.key`);
        await kvadm("key create --id admin --role read-only --key-file @/rescue.key");
        await backUp("rescue.key");

        await kvadm(`cluster new ${members} --out @/fresh`);
        t.match(await replaceNodes("fresh"), {
          stdout: /\nadmins: admin \(with the key of these node files.*\), admin-2, ops\n/,
          stderr: /replaces the snapshot's user admin/,
        });
        await kvadm("key revoke admin-2 --key-file @/fresh/admin.key");
        await kvadm("key revoke admin --key-file @/ops.key");
        await backUp("ops.key");
        t.match(await restore("fresh", "n1", "reused"), withheld);
      } finally {
        await cluster.down();
      }
    }),
);
