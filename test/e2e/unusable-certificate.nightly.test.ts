import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import t from "tap";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { issue } from "../framework/certificates/site.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

/** Resolves to "tls", or to the error's code. */
function handshake(port: number, ca: Buffer): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port, ca }, () => {
      socket.destroy();
      resolve("tls");
    }).on("error", (error: NodeJS.ErrnoException) => resolve(error.code));
  });
}

t.test("a bad certificate or a port in use fails only its own listener", { timeout: 300_000 }, async (t) => {
  const dir = tempDirectory(t);
  const [port = 0, metricsPort] = await freePorts(2);
  const startArguments = [
    "--etcd-listen",
    `127.0.0.1:${port}`,
    "--etcd-metrics-listen",
    `127.0.0.1:${metricsPort}`,
  ];
  const probe = async (path: string) => (await fetch(`http://127.0.0.1:${metricsPort}/${path}`)).status;
  const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true, startArguments, hasHttp: true });
  const kvadm = async (line: string) => (await cluster.kvadmLine(line)).stdout;
  const [pem, ca] = [join(dir, "n1/tls.pem"), readFileSync(join(dir, "secrets/ca.crt"))];
  for (const damage of [() => rmSync(pem), () => writeFileSync(pem, "garbage")]) {
    await cluster.stop("n1");
    damage();
    cluster.start("n1");
    await cluster.waitForLeader();
    t.match(
      await kvadm("status -o json"),
      /the etcd port is closed until its TLS files are fixed: .*tls\.pem/,
    );
    t.equal(await handshake(port, ca), "ECONNREFUSED");
    t.equal((await fetch(`${cluster.urls()[0]}/kv/get?key=a`)).status, 401, "the HTTP port is open");
    await until("the node is alive", async () => (await probe("livez")) === 200);
    t.same([await probe("metrics"), await probe("readyz")], [200, 503]);
    t.equal((await fetch(`${cluster.urls()[0]}/readyz`)).status, 200, "the working port stays ready");
    t.same([await kvadm("is-ready n1"), await kvadm("is-ready")], ["no\n", "no\n"]);
    await kvadm("cert renew");
    await until(
      "the alarm ends",
      async () => !(await kvadm("status -o json")).includes("certificate_unusable"),
    );
    t.equal(await handshake(port, ca), "tls");
    await until("the node is ready", async () => (await probe("readyz")) === 200);
  }
  await cluster.stop("n1");
  writeFileSync(pem, issue("server", "n1", issue("authority", "ca"), -0.01).pem);
  cluster.start("n1");
  await cluster.waitForLeader();
  await until("the alarm is raised", async () =>
    (await kvadm("status -o json")).includes("certificate_invalid"),
  );
  t.match(await kvadm("health"), /cluster +critical +no member serves the etcd API/);
  t.equal(await kvadm("is-ready n1"), "no\n");
  t.same([await probe("livez"), await probe("readyz")], [200, 503]);
  const metrics = await (await fetch(`${cluster.urls()[0]}/metrics`)).text();
  t.match(metrics, 'kvd_health_serves_api{api="etcd"} 0');
  t.match(metrics, 'kvd_health_listener_failure{api="etcd",cause="certificate"} 1');
  await kvadm("cert renew --force");
  await until("the renewal is served", async () => (await kvadm("is-ready n1")) === "yes\n");

  const gateway = childrenOf(cluster.list()[0]!.pid!)[0]!;
  const intruder = createServer();
  t.teardown(() => void intruder.close());
  cluster.pause("n1");
  process.kill(gateway, "SIGKILL");
  await until("the port is free", async () => (await handshake(port, ca)) === "ECONNREFUSED");
  await once(intruder.listen(port, "127.0.0.1"), "listening");
  cluster.resume("n1");
  await until("the port is missed", async () => (await kvadm("status -o json")).includes("port_unavailable"));
  await until("the other port serves", () =>
    fetch(`${cluster.urls()[0]}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  t.same([await probe("livez"), await kvadm("is-ready n1")], [200, "no\n"]);
  intruder.close();
  await until("the port is open again", async () => (await kvadm("is-ready n1")) === "yes\n");
});
