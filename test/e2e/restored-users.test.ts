import { copyFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { tempDirectory } from "../framework/scope.ts";

/** Three encrypted nodes. In commands, `@` stands for `dir`. */
async function siteIn(t: Test, dir: string) {
  const cluster = await startCluster(t, { dir, isEncrypted: true });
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
  const replaceNodes = async (files: string, flags = "") => {
    await Promise.all(nodes.map(({ id }) => cluster.kill(id)));
    const results = [];
    for (const node of nodes) {
      rmSync(node.dir, { recursive: true });
      results.push(await restore(files, node.id, node.id + flags));
      cluster.start(node.id);
    }
    return results.at(-1);
  };
  const backUp = async (key: string) => {
    rmSync(join(dir, "backup"), { recursive: true, force: true });
    await kvadm(`backup run --to @/backup --key-file @/${key}`);
    await kvadm("backup restore @/backup --out @/kvd.snap --force");
  };
  return { cluster, members, run, kvadm, restore, replaceNodes, backUp };
}

t.test(
  "a withdrawn admin key stays withdrawn through restores, and a new one works",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const { members, run, kvadm, restore, replaceNodes, backUp } = await siteIn(t, dir);
    const withheld = { stdout: /\nadmins: ops\n/, stderr: /gains no access/ };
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
    t.match(await run("snapshot restore @/kvd.snap --node-file @/fresh/n1.node --data-dir @/undecided"), {
      status: 8,
      stderr: /would replace the snapshot's user admin.*--admin-key install/,
    });
    t.match(await replaceNodes("fresh", " --admin-key install"), {
      stdout: /\nadmins: admin \(with the key of these node files.*\), admin-2, ops\n/,
      stderr: /replaces the snapshot's user admin/,
    });
    await kvadm("key revoke admin-2 --key-file @/fresh/admin.key");
    await kvadm("key revoke admin --key-file @/ops.key");
    await backUp("ops.key");
    t.match(await restore("fresh", "n1", "reused"), withheld);
  },
);

t.test(
  "a key that was rotated after the snapshot replaces the leaked one",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const { cluster, members, run, kvadm, replaceNodes, backUp } = await siteIn(t, dir);
    const rotateAfterBackup = async (from: string, to: string) => {
      await backUp(`${from}/admin.key`);
      copyFileSync(join(dir, from, "admin.key"), join(dir, "leaked.key"));
      await kvadm(`key rotate admin --out @/${from}/admin.key --key-file @/leaked.key`);
      await kvadm(`cluster new ${members} --replaces @/${from} --out @/${to}`);
    };
    const onlyCurrentWorks = async (files: string) => {
      await kvadm(`key ls --key-file @/${files}/admin.key`);
      t.match(await run("key ls --key-file @/leaked.key"), { status: 5 });
    };
    await rotateAfterBackup("secrets", "second");
    await replaceNodes("second");
    await onlyCurrentWorks("second");

    await rotateAfterBackup("second", "third");
    const restore = "snapshot restore @/kvd.snap --node-file @/third/n1.node --data-dir @/undecided";
    t.match(await run(restore), { status: 8, stderr: /--admin-key install.*--admin-key withhold/s });
    t.same(
      readdirSync(join(dir, "undecided")).filter((name) => /^(log|state|secrets)/.test(name)),
      [],
    );
    t.match(await kvadm(`${restore} --admin-key withhold`), { stderr: /gains no access/ });
    await replaceNodes("third", " --admin-key install");
    await onlyCurrentWorks("third");

    await cluster.down();
    const [endpoint] = cluster.endpoints();
    const bootstrap = `cluster bootstrap n1 ${endpoint} --snapshot @/kvd.snap --key-file @/third/admin.key --data-dir @/pod`;
    t.match(await run(`${bootstrap} -E ${endpoint}`), { status: 8, stderr: /--admin-key install/ });
    t.match(await kvadm(`${bootstrap} -E ${endpoint} --admin-key withhold`), {
      stderr: /kubectl patch secret kvd-admin/,
    });
  },
);

t.test("a repeated restore of an etcd snapshot needs no choice of key", { timeout: 300_000 }, async (t) => {
  const dir = tempDirectory(t);
  const { members, run, kvadm } = await siteIn(t, dir);
  await kvadm("key create --id ops --role admin --out @/ops.key --key-file @/secrets/admin.key");
  await kvadm("key revoke admin --key-file @/ops.key");
  const save = "snapshot save @/etcd.db --format etcd --key-file @/ops.key";
  t.match(await run(save), {
    status: 8,
    stderr: /auth enable.*previous certificate of admin.*--allow-wider-access/s,
  });
  await kvadm(`${save} --allow-wider-access`);
  await kvadm(`cluster new ${members} --replaces @/secrets --out @/second`);
  const restore = "snapshot restore @/etcd.db --node-file @/second/n1.node --data-dir @/new --if-missing";
  t.match(await run(restore), { status: 8 });
  await kvadm(`${restore} --admin-key install`);
  t.match(await kvadm(restore), { stdout: /unchanged/ });
});
