import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { KvdError } from "../../src/core/base/errors.ts";
import { markQuarantined } from "../../src/node/storage/directory/directory-contents.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => "done",
    (error: unknown) => (error instanceof KvdError ? error.failure.code : String(error)),
  );

const adminKeyOf = (cluster: DevCluster) => present(cluster.keyFile, "the key of the admin");
const atFirstNode = (cluster: DevCluster) => [
  "-E",
  present(cluster.endpoints()[0], "n1"),
  "--timeout",
  "30s",
];

function asAdmin(cluster: DevCluster, ...args: readonly string[]) {
  return runProgram("kvadm", [...args, ...atFirstNode(cluster), "--key-file", adminKeyOf(cluster)], {
    timeoutMs: 60_000,
  });
}

/** What the programs do for a principal with a prefix, for an old key, and for root without an admin's key. */
async function administer(t: Test, cluster: DevCluster, directory: string): Promise<void> {
  const at = atFirstNode(cluster);
  const run = (program: "kvcli" | "kvadm", ...args: readonly string[]) =>
    runProgram(program, [...args, ...at], { timeoutMs: 60_000 });
  const keyFile = join(directory, "app.key");
  await asAdmin(cluster, "key", "create", "--id", "app", "--prefix", "app/", "--out", keyFile);
  const rotate = (...options: string[]) =>
    asAdmin(cluster, "key", "rotate", "app", "--out", keyFile, ...options);
  await rotate();
  t.match(await run("kvcli", "ls", "--key-file", keyFile), { status: 0, stdout: /^app\/a\n$/ });
  t.match(await run("kvcli", "ls"), { status: 5, stderr: /need a key; pass one with --key-file;/ });
  const asRoot = [
    "--data-dir",
    join(directory, "n1"),
    "--id",
    "root",
    "--role",
    "admin",
    "--out",
    join(directory, "root.key"),
  ];
  t.match(await run("kvadm", "key", "create", ...asRoot), { status: 0 });
  t.match(await run("kvadm", "key", "ls", "--key-file", join(directory, "root.key")), {
    stdout: /\broot +admin +- +- +2 +- +-\n/,
  });
}

t.test("an encrypted cluster does for each key what its principal may, and rotates its own", async (t) => {
  const directory = tempDirectory(t);
  const cluster = await startCluster(t, { dir: directory, isEncrypted: true });
  const clients: Client[] = [];
  const clientOf = async (key: { readonly key: string } | { readonly keyFile: string }): Promise<Client> => {
    const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 30_000, ...key });
    clients.push(client);
    return client;
  };
  try {
    const admin = await clientOf({ keyFile: adminKeyOf(cluster) });
    await admin.put("other", "1");
    const token = newToken("web");
    await admin.createPrincipal("web", { role: "read-write", prefix: "app/", verifier: verifierOf(token) });
    const keyFile = join(directory, "web.key");
    writeFileSync(keyFile, formatToken(token), { mode: 0o600 });
    const web = await clientOf({ keyFile });
    t.equal(await codeOf(web.put("app/a", "1")), "done");
    t.equal(await codeOf(web.put("other", "2")), "forbidden");
    t.equal(await codeOf(web.get("other")), "forbidden");
    t.equal(await codeOf(web.range({})), "forbidden");
    t.equal(await codeOf(web.operator.members()), "forbidden");
    t.equal(await codeOf(web.operator.recording(web.members[0]!, 0)), "forbidden");
    t.match(await asAdmin(cluster, "cluster", "rotate-key"), { status: 0 });
    t.match(await asAdmin(cluster, "member", "rotate-key", "n1"), { status: 0 });
    await administer(t, cluster, directory);
    const rotated = newToken("web");
    writeFileSync(keyFile, formatToken(rotated));
    await admin.rotatePrincipal("web", { verifier: verifierOf(rotated), graceMs: 0 });
    const oldKey = await clientOf({ key: formatToken(token) });
    await until("the old key is refused", async () => (await codeOf(oldKey.get("app/a"))) === "forbidden");
    t.equal(await codeOf(web.get("app/a")), "done", "a running client reads its key file again");
    const watching = codeOf(web.watch({ prefix: "app/", from: 1_000 })[Symbol.asyncIterator]().next());
    await admin.revokePrincipal("web");
    t.equal(await watching, "forbidden", "a watch that waits is ended");
    t.equal(await codeOf(web.get("app/a")), "forbidden");
    t.equal(new TextDecoder().decode((await admin.get("other")).record?.value), "1");
  } finally {
    for (const client of clients) client.close();
  }
});

t.test("a quarantined node still accepts the admin, who can make it refetch the state", async (t) => {
  const directory = tempDirectory(t);
  const cluster = await startCluster(t, { dir: directory, isEncrypted: true });
  const admin = await cluster.client({ timeoutMs: 30_000 });
  await admin.put("a", "1");
  const endpoint = present(cluster.addresses()[2], "n3 has an address");
  const reads = () => codeOf(admin.principals({ endpoint, timeoutMs: 3_000 }));
  await until("n3 knows the admin", async () => existsSync(join(join(directory, "n3"), "principals")));
  await cluster.stop("n3");
  markQuarantined(join(directory, "n3"), "a test");
  cluster.start("n3");
  await until("n3 lets the admin in", () =>
    admin.status(endpoint, { timeoutMs: 3_000 }).then(
      ({ alarms }) => alarms.some((text) => text.startsWith("fenced: ")),
      () => false,
    ),
  );
  t.match(await asAdmin(cluster, "refetch", "n3"), {
    status: 0,
    stdout: "n3 is in sync with its peers\n",
  });
  await until("n3 answers reads", async () => (await reads()) === "done");
});
