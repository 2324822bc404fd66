import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test("the gateway of an encrypted node without an etcd listener", async (t) => {
  const directory = tempDirectory(t);
  const backupKey = join(directory, "backup.key");
  const startArguments = ["--backup-key", backupKey];
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true, startArguments, hasHttp: true });
  const { pid = 0, url, endpoint, log } = cluster.list()[0]!;
  const client = await cluster.client();
  const statusOf = (path: string, headers = {}) =>
    fetch(url + path, { headers, signal: AbortSignal.timeout(30_000) }).then(
      ({ status }) => status,
      () => 0,
    );
  const { kvadm } = cluster;
  const metric = async (name: string) =>
    Number(new RegExp(`^${name} (.*)`, "m").exec(await (await fetch(`${url}/metrics`)).text())?.[1]);
  await t.test("the node makes the key of its backup by itself", async (t) => {
    await until("the key is written", async () => existsSync(backupKey));
    const [id] = readFileSync(backupKey, "utf8").split(".");
    t.match(
      (await client.principals()).principals.find((one) => one.id === id),
      { role: "backup" },
    );
  });

  await t.test("only the backup of a member is retired with its key", async (t) => {
    for (const id of ["kvd-backup-0123abcd", "offsite"]) {
      const token = newToken(id);
      await client.createPrincipal(id, { role: "backup", verifier: verifierOf(token) });
      const backup = await openClient({ endpoints: [endpoint], key: formatToken(token) });
      await backup.operator.noteBackup(new Date()).finally(() => backup.close());
      await client.revokePrincipal(id);
    }
    t.same((await (await fetch(`${url}/metrics`)).text()).match(/(?<=backup=")[^"]+/g), ["unnamed:offsite"]);
  });

  await t.test("an answer names the leader", async (t) => {
    t.equal((await fetch(`${url}/readyz`)).headers.get("kvd-leader"), "n1");
  });

  await t.test("a key works as soon as it is made, and no longer once it is revoked", async (t) => {
    for (const id of ["a", "b", "c"]) {
      const token = newToken(id);
      const headers = { authorization: `Bearer ${formatToken(token)}` };
      await client.createPrincipal(id, { role: "read-write", verifier: verifierOf(token) });
      t.equal(await statusOf("/kv/keys", headers), 200);
      await client.revokePrincipal(id);
      t.equal(await statusOf("/kv/keys", headers), 401);
    }
  });

  await t.test("while the node is frozen, probes and scrapes fail", async (t) => {
    cluster.pause("n1");
    const statuses = await Promise.all(["/livez", "/readyz", "/metrics"].map((path) => statusOf(path)));
    cluster.resume("n1");
    t.same(statuses, [503, 503, 503]);
    await until("it is ready again", async () => (await statusOf("/readyz")) === 200);
  });

  await t.test("the node reports a frozen gateway, and replaces a dead one", async (t) => {
    const started = await metric("process_start_time_seconds");
    const gateway = childrenOf(pid)[0]!;
    process.kill(gateway, "SIGSTOP");
    try {
      await until("status says so", async () =>
        (await kvadm("status")).stdout.includes("the HTTP interface of n1 is down"),
      );
      t.match((await kvadm("doctor")).stdout, "n1: its HTTP interface is frozen");
    } finally {
      process.kill(gateway, "SIGKILL");
    }
    await until("a second gateway", async () => (await statusOf("/livez")) === 200);
    t.equal(await metric("kvd_front_restarts_total"), 1);
    t.equal(await metric("process_start_time_seconds"), started, "the usual series are the node's");
    t.match(readFileSync(log, "utf8"), /http_ended reason=SIGKILL/);
  });

  await t.test("the gateway ends with its node", async (t) => {
    await cluster.kill("n1");
    await t.resolves(until("the port is closed", async () => (await statusOf("/version")) === 0));
  });
});
