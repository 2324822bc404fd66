import { createHash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { wordsOf } from "../../src/cli/shared/words/words.ts";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import { revisionIn } from "../../src/client/past/revisions.ts";
import { present } from "../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../src/core/base/ids.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { pause } from "../../src/system/io/system-timers.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { statementsOf } from "../framework/machines/statements.ts";
import { runAt } from "../framework/processes/run-at.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";

const GUIDES = ["undo", "backup"]
  .map((name) => readFileSync(join(REPOSITORY, `docs/guides/${name}.md`), "utf8"))
  .join("");
const [FOLDERS, FOLDER_KEYS] = [20, 500];
const PATIENT = { timeout: 300_000 };

const directory = tempDirectory(t);
const cluster = await startCluster(t, { isEncrypted: true });
const admin = await cluster.client({ timeoutMs: 60_000 });

const BACKUP = join(directory, "backup");
const ADMIN_KEY = present(cluster.keyFile, "the key of the admin");
const DEPLOY_KEY = join(directory, "deploy.key");
const token = newToken("deploy");
writeFileSync(DEPLOY_KEY, formatToken(token), { mode: 0o600 });
await admin.createPrincipal("deploy", { role: "read-write", verifier: verifierOf(token) });

function type(line: string, keyFile = ADMIN_KEY) {
  const [name, ...words] = wordsOf(line);
  const key = words.includes("--key-file") ? [] : ["--key-file", keyFile];
  return runAt(cluster, name === "kvadm" ? KVADM : KVCLI, [...words, ...key]);
}

/** The commands in the blocks of one section of the page. */
function commandsUnder(heading: string): readonly string[] {
  const section = GUIDES.split(/^## /m).find((text) => text.startsWith(heading)) ?? "";
  return statementsOf(section).flatMap(({ kind, text }) => (kind === "block" ? text : []));
}

/** Fills a prefix with binary values, and lets the history forget how they came there. */
async function fill(prefix: string): Promise<void> {
  for (let folder = 0; folder < FOLDERS; folder++) {
    const keys = Array.from({ length: FOLDER_KEYS }, (_, index) => `${prefix}${folder}/${index}`);
    await admin.putAll(keys.map((key) => [key, createHash("sha256").update(key).digest()]));
  }
  const { map } = await admin.shards.view();
  const revisions = await admin.revisions();
  for (const { id } of [{ id: ROOT_GROUP }, ...map.groups])
    await admin.shards.operator(id).compact(revisionIn(revisions, id), { force: true });
}

async function digestOf(client: Client, prefix: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const { key, record } of client.scan({ prefix })) hash.update(key).update(record.value);
  return hash.digest("hex");
}

/** A time between the changes so far and the next one. */
async function instant(): Promise<string> {
  await pause(5);
  const time = new Date().toISOString();
  await pause(5);
  return time;
}

/** For each prefix: its keys, and a time before their delete. */
const lost = new Map<string, { readonly digest: string; readonly before: string }>();

for (const prefix of ["app/", "users/"]) {
  const isSharded = prefix === "users/";
  t.test(
    `an operator undoes the delete of 10,000 old${isSharded ? ", sharded" : ""} keys`,
    PATIENT,
    async (t) => {
      if (isSharded) await admin.shards.spread(prefix, 2).then(() => admin.shards.settled());
      await fill(prefix);
      const [backUp = ""] = commandsUnder("Backup commands").map((line) => line.replace("/srv/kvd", BACKUP));
      t.match(await type(backUp), { status: 0, stdout: /a full backup/ });
      await admin.putAll(
        Array.from({ length: 100 }, (_, index) => [`${prefix}3/${index}`, "after the copy"]),
      );
      const digest = await digestOf(admin, prefix);
      const before = await instant();
      const deleted = await type(`kvcli del --prefix ${prefix} --yes`, DEPLOY_KEY);
      t.match(deleted, { stdout: /^10000 keys deleted/ });
      t.match(await type(backUp), { status: 0, stdout: /^\S+ 10100 changes saved/ });
      lost.set(prefix, { digest, before });
      const follow = (line = "") =>
        type(
          line
            .replace("app/cfg", "app/7/7")
            .replace("app/", prefix)
            .replace(/\b(?:30m|14:05)\b/, before),
        );

      const [summary, diff, history, changes, get, ...unknown] = commandsUnder("Find what changed");
      t.strictSame(unknown, [], "the test knows every command of the page");
      const found = await follow(summary);
      const [, first = ""] = /^10000 +deleted +deploy +(\S+)/m.exec(found.stdout) ?? [];
      t.ok(first > before && first <= new Date().toISOString(), "who and when", found);
      t.match(await follow(diff?.replace("app/", "app/7/7")), {
        stdout: /^deleted \S+7\/7 .*by=deploy\n {2}- /,
      });
      t.match(await follow(history), { stdout: /^delete .*by=deploy {2}previous=./ });
      t.match(await follow(changes?.replace("app/", "app/7/7")), {
        stdout: /^delete .*by=deploy {2}previous=./m,
      });
      t.match(await follow(get), { status: 0 });

      for (const { stderr } of [deleted, found]) {
        const offered = await type(`${/kvcli restore .*/.exec(stderr)?.[0]} --dry-run -o json`);
        t.match(offered.stdout.slice(-200), /"put":10000,"delete":0,"leave":0/, stderr);
      }
      const [restore, ...others] = commandsUnder("Restore keys");
      t.match(await follow(`${restore} --yes`), {
        status: 0,
        stdout: /^restored: 10000 put, 0 deleted, 0 left$/m,
      });
      t.equal(await digestOf(admin, prefix), digest, "byte for byte");
      for (const line of others)
        t.match(await follow(line), { status: 0, stdout: /^nothing to restore/ }, line);
    },
  );
}

t.test("over shards, a revision is refused, and a restore reaches across a move", PATIENT, async (t) => {
  const latest = Math.max(...Object.values(await admin.revisions({ prefix: "users/" })));
  t.match(await type(`kvcli diff users/ --from ${latest}`), {
    status: 5,
    stderr: /each group has its own revisions/,
  });
  await admin.putAll([["few/a", "old"]]);
  const revision = await admin.revisions({ prefix: "few/" });
  const before = await instant();
  await admin.put("few/a", "new");
  await admin.shards.spread("few/", 1).then(() => admin.shards.settled());
  for (const point of [`--at ${before}`, `--rev ${revision}`]) {
    t.match(await type(`kvcli restore --prefix few/ ${point} --yes`), { status: 0 });
    t.match(await type("kvcli get few/a"), { stdout: "old" });
    await admin.put("few/a", "newer");
  }
});

/** Destroys all nodes, and makes new ones from a snapshot. Returns the new admin's key. */
async function replaceNodes(snapshot: () => Promise<string>): Promise<string> {
  const nodes = cluster.list();
  await Promise.all(nodes.map(({ id }) => cluster.kill(id)));
  for (const { dir } of nodes) rmSync(dir, { recursive: true });
  const [file, out] = [await snapshot(), join(directory, "restored")];
  const members = nodes.map(({ id, endpoint }) => `${id}=${endpoint}`);
  for (const words of [
    ["cluster", "new", ...members, "--out", out],
    ...nodes.map(({ id, dir }) => [
      "snapshot",
      "restore",
      file,
      "--node-file",
      `${out}/${id}.node`,
      "--data-dir",
      dir,
    ]),
  ]) {
    const { status, stderr } = await runAt(cluster, KVADM, words);
    if (status !== 0) throw new Error(stderr);
  }
  for (const { id } of nodes) cluster.start(id);
  return join(out, "admin.key");
}

t.test("after all three disks are lost, the backup brings the keys back", PATIENT, async (t) => {
  const [app, users] = [present(lost.get("app/"), "deleted"), present(lost.get("users/"), "deleted")];
  const [run, ls, verify, changes, some, all, ...unknown] = commandsUnder("Backup commands");
  t.strictSame(unknown, [], "the test knows every command of the page");
  const file = join(directory, "kvd.snap");
  const follow = (line = "", time = "", keyFile = ADMIN_KEY) =>
    type(line.replace("/srv/kvd", BACKUP).replace("kvd.snap", file).replace("14:05", time), keyFile);

  // Since the last run the keys were put back, and few/ has moved between two of its changes.
  await admin.put("few/b", "after the move");
  // The move has brought new groups, which takes a new full copy.
  t.match(await follow(run), {
    status: 0,
    stdout: /^\S+ a full backup of 20002 keys.*\n\S+ 10007 changes saved/,
  });
  const keyFile = await replaceNodes(async () => {
    t.match(await follow(ls), { status: 0, stdout: /can restore/ });
    t.match(await follow(verify), { status: 0, stdout: /restored with 20002 keys/ });
    const found = await follow(changes?.replace("app/", "users/"));
    const [, first = ""] = /^10000 +delete +deploy +(\S+)/m.exec(found.stdout) ?? [];
    t.ok(first > users.before, "who and when", found);
    t.match(await follow(all, new Date(Date.parse(first) - 1).toISOString()), {
      stdout: /: 20000 keys as of/,
    });
    return file;
  });
  const client = await openClient({ endpoints: cluster.addresses(), keyFile, timeoutMs: 60_000 });
  t.teardown(() => client.close());
  t.equal(await digestOf(client, "users/"), users.digest, "the sharded keys, byte for byte");
  t.equal(await digestOf(client, "app/"), app.digest, "the others, byte for byte");

  t.match(await type("kvcli del --prefix app/ --yes", DEPLOY_KEY), { status: 0 }, "access keys still work");
  t.match(await follow(`${some} --yes`, app.before, keyFile), { status: 0, stdout: /^restored: 10000 put/m });
  t.equal(await digestOf(client, "app/"), app.digest, "from the time before the cluster was sharded");
  await type(`kvcli restore --prefix few/ --from ${BACKUP} --yes`, keyFile);
  t.equal(Buffer.from((await client.get("few/b")).record?.value ?? []).toString(), "after the move");
});
