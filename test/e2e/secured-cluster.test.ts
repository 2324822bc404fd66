import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { join } from "node:path";
import t from "tap";
import { ownAddresses } from "../../src/cli/shared/session/local-node.ts";
import { openClient } from "../../src/client/open.ts";
import { certificatesIn } from "../../src/system/io/certificates.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { startChild } from "../framework/processes/processes.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test(
  "a plain cluster gets keys, and keeps its data when it restarts encrypted",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const cluster = await startCluster(t, { dir });
    const plain = await openClient(cluster.access);
    await plain.put("colour", "green");
    plain.close();
    const where = ["-E", cluster.endpoints().join(",")];
    const secrets = join(dir, "secrets");
    const secure = () => runProgram("kvadm", ["cluster", "secure", ...where, "--out", secrets]);
    await cluster.kill("n3");
    t.match(await secure(), {
      status: 3,
      stderr: /nothing was changed, because all members must be running/,
    });
    t.notOk(existsSync(secrets));
    cluster.start("n3");
    await until("all members run", async () => (await cluster.kvadm("ok-to-stop", "n1")).status === 0);
    t.match(await secure(), { status: 0 });
    t.notMatch(readFileSync(join(secrets, "n1.node"), "utf8"), /founder/, "only the log has the admin");
    const again = () =>
      runProgram(
        "kvadm",
        ["cluster", "secure", ...where, "--out", secrets, "--if-missing", "--timeout", "60s", "-o", "json"],
        { timeoutMs: 150_000 },
      );
    await runProgram("kvadm", ["key", "revoke", "admin", ...where]);
    t.match(await again(), { stdout: /"changed":true/ }, "as after a run that wrote only the files");
    const refuse = async (when: string) => {
      for (const line of [
        "key create --id late --role admin",
        "key rotate admin",
        "key update admin --role read-only",
        `member add n4 127.0.0.1:1 --file ${dir}/n4.join`,
      ]) {
        const refused = await runProgram("kvadm", [...line.split(" "), ...where, "--timeout", "60s"]);
        t.match(
          refused,
          { status: 5, stderr: /between kvadm cluster secure and the restart/ },
          `${line} ${when}`,
        );
      }
    };
    await refuse("at once");
    await cluster.down();
    for (const { id } of cluster.list()) cluster.start(id);
    await refuse("after a restart without keys");
    const add = (id: string, to: string) =>
      runProgram("kvd", ["init", join(secrets, `${id}.node`), "--data-dir", join(dir, to), "--add-keys"]);
    t.match(await add("n1", "n1"), { status: 8 }, "not while it runs");
    await cluster.down();
    t.match(await add("n1", "n2"), { status: 8, stderr: /holds a node other than n1/ });
    for (const id of ["n1", "n2", "n3"]) t.match(await add(id, id), { status: 0 });
    t.match(await add("n1", "n1"), { status: 8, stderr: /already has keys/ });

    await DevCluster.up({ dir });
    const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
    t.match((await client.get("colour")).record, { version: 1 });
    t.match(await client.put("colour", "red"), { version: 2 });
    client.close();
    const asAdmin = [...where, "--key-file", join(secrets, "admin.key"), "--timeout", "60s"];
    t.match(await runProgram("kvadm", ["key", "create", "--id", "app", ...asAdmin]), { status: 0 });
    t.match(await again(), { status: 0, stdout: /"changed":false/ });
    t.match(await runProgram("kvcli", [...where, "--timeout", "20s", "get", "colour"]), { status: 5 });
  },
);

t.test(
  "a single node from the packaged settings authenticates, and opens to the network",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const [port, httpPort, etcdPort] = await freePorts(3);
    const settings = join(dir, "kvd.yaml");
    const packaged = readFileSync(join(REPOSITORY, "conf/kvd.yaml"), "utf8");
    writeFileSync(settings, packaged.replace(/^data_dir:.*/m, `data_dir: ${dir}/data`));
    const environment = { KVD_CONFIG: settings, XDG_CONFIG_HOME: dir, KVD_TIMEOUT: "60s" };
    const asRoot = (program: "kvcli" | "kvadm", line: string) =>
      runProgram(program, line.replaceAll("@", dir).split(" "), { environment, timeoutMs: 90_000 });
    await runProgram("kvd", ["init", "--single", "--listen", `127.0.0.1:${port}`, "--config", settings]);
    const ports = ["--http-listen", `127.0.0.1:${httpPort}`, "--etcd-listen", `127.0.0.1:${etcdPort}`];
    const node = startChild(
      [process.execPath, join(REPOSITORY, "bin/kvd"), "start", "--config", settings, ...ports],
      {},
    );
    t.teardown(() => void node.kill("SIGKILL"));
    const statusOf = (url: string, init?: RequestInit) =>
      fetch(url, init).then(
        ({ status }) => status,
        () => 0,
      );
    await until("it is ready", async () => (await statusOf(`http://127.0.0.1:${httpPort}/readyz`)) === 200);

    t.match(await asRoot("kvcli", "put a 1"), { status: 0 });
    t.match(await asRoot("kvcli", `get a -E 127.0.0.1:${port}`), { status: 5, stderr: /omit --endpoints/ });
    t.equal(await statusOf(`http://127.0.0.1:${httpPort}/v1/kv/a`), 401);
    const members = (headers = {}) =>
      statusOf(`http://127.0.0.1:${etcdPort}/v3/cluster/member/list`, {
        method: "POST",
        body: "{}",
        headers,
      });
    t.equal(await members(), 400);
    t.equal(await members({ authorization: (await asRoot("kvadm", "key create")).stdout.trim() }), 200);
    t.notMatch((await asRoot("kvadm", "doctor")).stdout, /open to every account/);

    const host = ownAddresses().find((one) => isIPv4(one) && !one.startsWith("127."));
    await t.test("cluster secure", { skip: host === undefined && "needs a network address" }, async (t) => {
      const secure = (options: string) =>
        asRoot("kvadm", `cluster secure --address ${host}:${port} ${options}`);
      await runProgram("kvadm", ["cluster", "new", "n1=127.0.0.1", "--out", join(dir, "other")]);
      t.match(await secure("--out @/other"), { status: 8, stderr: /keys of another cluster/ });
      await asRoot("kvadm", "cert new-authority --ca @/admin");
      await asRoot("kvadm", "cert renew --ca @/admin");
      t.match(await secure("--out @/fresh"), { status: 8, stderr: /already has a certificate/ });
      t.match(await secure("--out @/admin"), { status: 0, stdout: /after its next restart/ });
      t.match(await secure("--out @/admin --if-missing -o json"), { status: 0, stdout: /"changed":false/ });
      t.match(await asRoot("kvadm", "cluster secure --address 127.0.0.9 --if-missing"), { status: 8 });
      const asAdmin = `key ls -E 127.0.0.1:${port} --key-file @/admin/admin.key`;
      t.match(await asRoot("kvadm", asAdmin), { status: 0 });
      t.ok(certificatesIn(readFileSync(join(dir, "data/tls.pem"), "utf8"))[0]?.checkIP(`${host}`));
      t.match(await asRoot("kvadm", `member add n2 ${host}:1 --dry-run`), {
        status: 2,
        stderr: /first run systemctl restart/,
      });
    });
  },
);
