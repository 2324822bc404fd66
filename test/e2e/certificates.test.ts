import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { connect } from "node:tls";
import t from "tap";
import { earlierPlanIn } from "../../src/cli/shared/settings/new-node.ts";
import { Client } from "../../src/client/client.ts";
import { failure, KvdError } from "../../src/core/base/errors.ts";
import { parseNodeFile } from "../../src/node/settings/node-file.ts";
import { certificatesIn, expiryMsOf, isSignedBy } from "../../src/system/io/certificates.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const file = (name: string): string => readFileSync(join(dir, name), "utf8");
const NODE_PEM = join(dir, "n1", "tls.pem");
// On loopback, HTTP uses the node's certificate only if it is told to.
const startArguments = ["--http-tls-cert", NODE_PEM, "--http-tls-key", NODE_PEM];
const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true, startArguments, hasHttp: true });
const kvadm = cluster.kvadmLine;

/** The status and body of an answer, or the code of the connection's error. */
function ask(path: string, pem?: string, ca = "secrets/ca.crt"): Promise<string> {
  const url = `${cluster.urls()[0]?.replace("http:", "https:")}${path}`;
  const client = pem === undefined ? {} : { cert: file(pem), key: file(pem) };
  return new Promise((resolve) => {
    const fail = (error: NodeJS.ErrnoException): void => resolve(`${error.code}`);
    get(url, { ca: file(ca), ...client, agent: false }, (response) => {
      textOf(response).then((body) => resolve(`${response.statusCode} ${body}`), fail);
    }).on("error", fail);
  });
}

/** Waits until a read gets this status, because a node may need a moment to learn of a change. */
function answer(status: number, pem?: string, ca?: string): Promise<string> {
  return until(`${pem} gets ${status}`, async () => {
    const told = await ask("/kv/get?key=app/absent", pem, ca);
    return told.startsWith(`${status} `) && told;
  });
}

t.setTimeout(600_000);

t.test("a client certificate has its principal's rights until the key is rotated", async (t) => {
  t.match(await answer(401), /a token is required/);
  t.match(await answer(404, "secrets/admin.pem"), /not_found/);
  t.match(await kvadm("key create --id web --prefix app/ --cert @/web.pem"), { status: 0, stdout: /^web\./ });
  t.match(await kvadm("cert issue web --out @/second.pem"), { status: 0, stdout: /valid until 2\d{3}-/ });
  for (const pem of ["web.pem", "second.pem"]) {
    t.equal(statSync(join(dir, pem)).mode & 0o777, 0o600);
    await answer(404, pem);
  }
  t.match(await ask("/kv/get?key=other", "web.pem"), /^403 .*only keys that start with 'app\/'/);
  t.match(await answer(401, "n1/tls.pem"), /INVALID_PURPOSE/, "a node's certificate is no client's");
  t.match(await kvadm("key rotate web --cert @/web.pem"), { status: 0 });
  t.match(await answer(401, "second.pem"), /its key was rotated/);
  await answer(404, "web.pem");
});

t.test("a refused command leaves no principal and no file, and overwrites none", async (t) => {
  const before = [file("secrets/admin.pem"), file("secrets/ca.key")];
  const refusals = {
    "key create --id late --out @/late.key --cert @/secrets/admin.pem": /already exists/,
    "key create --id admin --cert @/late.key": /admin/,
    "cert issue admin --out @/secrets/admin.pem": /already exists.*--force/,
    "cert issue late --out @/late.key": /no principal is named 'late'/,
    "cert new-authority": /never overwritten/,
    "cert renew --ca @/absent": /cannot read .*ca\.crt/,
    "cert renew --host https://a:1": /not a host name/,
    "cert renew n9": /no member is named 'n9'/,
  };
  for (const [line, message] of Object.entries(refusals)) {
    const { status, stderr } = await kvadm(line);
    t.not(status, 0, line);
    t.match(stderr, message);
  }
  t.notOk(existsSync(join(dir, "late.key")));
  t.same([file("secrets/admin.pem"), file("secrets/ca.key")], before);
});

t.test("after an unknown outcome, the message names each file that may be valid", async (t) => {
  const unknown = new KvdError(failure("timeout", "unknown", "no answer"));
  for (const method of ["createPrincipal", "rotatePrincipal"] as const)
    t.capture(Client.prototype, method, () => Promise.reject(unknown));
  t.match(await kvadm("key create --id doubt --cert @/doubt.pem"), {
    status: 4,
    stderr: /doubt\.pem' holds the valid certificate if it was created, and otherwise must be removed/,
  });
  t.match(await kvadm("key rotate doubt --out @/doubt.key --cert @/doubt.pem"), {
    status: 4,
    stderr: /doubt\.key\.new' holds the valid token.*doubt\.pem\.new' holds the valid certificate/,
  });
  t.ok(["doubt.pem", "doubt.pem.new"].every((name) => existsSync(join(dir, name))));
});

t.test("a host name is a principal of its own, by certificate and by token", async (t) => {
  t.match(await kvadm("key create --id db1.example.org --role admin --out @/db1.key --cert @/db1.pem"), {
    status: 0,
  });
  await answer(404, "db1.pem");
  t.match(await kvadm("key create --id db1 --key-file @/db1.key"), { status: 0 });
  t.match((await kvadm("audit")).stdout, /db1\.example\.org.*created db1,/);
});

t.test("a client cannot renegotiate TLS, before or after a renewal", async (t) => {
  async function renegotiation() {
    const port = Number(new URL(cluster.urls()[0] ?? "").port);
    const socket = connect({ host: "127.0.0.1", port, ca: file("secrets/ca.crt"), maxVersion: "TLSv1.2" });
    t.teardown(() => socket.destroy());
    await once(socket, "secureConnect");
    return new Promise((resolve) => socket.on("error", resolve).resume().renegotiate({}, resolve));
  }
  t.match(await renegotiation(), { code: "ERR_SSL_NO_RENEGOTIATION" });
  t.match(await kvadm("cert renew"), { status: 0 });
  t.match(await renegotiation(), { code: "ERR_SSL_NO_RENEGOTIATION" });
});

/** The days until the file's first certificate expires. */
function daysLeft(name: string): number | undefined {
  const [own] = certificatesIn(file(name));
  return own && Math.round((expiryMsOf(own) - Date.now()) / 86_400_000);
}

t.test("a renewal keeps the lifetime", async (t) => {
  await kvadm("cert renew --valid 30d");
  for (const line of ["cert renew", "cert renew --if-expiring 90d"]) {
    const before = file("n1/tls.pem");
    t.match(await kvadm(line), { status: 0, stderr: /^$/ });
    t.not(file("n1/tls.pem"), before);
    t.equal(daysLeft("n1/tls.pem"), 30, line);
  }
  await kvadm("member add brief 127.0.0.1:1 --learner --out @/brief.node");
  const [inherited] = certificatesIn(earlierPlanIn(join(dir, "brief.node"))?.tls ?? "");
  t.ok(inherited && expiryMsOf(inherited) < Date.now() + 31 * 86_400_000, "a new member gets it too");
  await kvadm("member remove brief");
  await kvadm("key create --id brief");
  await kvadm("cert issue brief --valid 7d --out @/brief.pem");
  for (const line of ["cert issue brief --force --out @/brief.pem", "key rotate brief --cert @/brief.pem"]) {
    t.match(await kvadm(line), { status: 0 });
    t.equal(daysLeft("brief.pem"), 7, line);
  }
  await kvadm("cert new-authority --ca @/brief --valid 100d");
  await kvadm("cert renew-authority --ca @/brief");
  t.equal(daysLeft("brief/ca.crt"), 100);
});

t.test("a renewal keeps the hosts, and the doctor and the metrics know its date", async (t) => {
  t.match(await kvadm("cert renew --host kvd.example --valid 5d"), { status: 0, stdout: /kvd\.example/ });
  const [own] = certificatesIn(file("n1/tls.pem"));
  const metric = `kvd_certificate_expiry_seconds{of="node"} ${own && expiryMsOf(own) / 1000}\n`;
  t.match(await ask("/metrics"), metric);
  t.match(await ask("/metrics"), /^kvd_certificate_fits_address 1$/m);
  t.match((await kvadm("doctor")).stdout, /n1: its certificate expires in 5 days/);
  t.match(await kvadm("cert renew-authority --valid 4000d"), { status: 0 });
  t.match(await kvadm("cert renew --valid 730d"), { status: 0 });
  t.notMatch((await kvadm("doctor")).stdout, /certificate/);
  const { nodes } = JSON.parse((await kvadm("cert ls -o json")).stdout);
  const [authority] = certificatesIn(file("secrets/ca.crt"));
  t.same(nodes[0].hosts, ["127.0.0.1", "kvd.example", "localhost", "::1"]);
  t.equal(Date.parse(nodes[0].authority_expires), authority && expiryMsOf(authority));
  await answer(404, "secrets/admin.pem");
});

t.test("--if-expiring renews only what is due, and status warns until then", async (t) => {
  const renew = (flags = "") => kvadm(`cert renew --if-expiring 90d ${flags}`.trim());
  const [none, renewed] = ["none", "n1"].map((names) => ({ status: 0, stdout: `renewed: ${names}\n` }));
  await kvadm("cert renew --valid 31d");
  t.notMatch((await kvadm("status")).stdout, /warning/);
  await kvadm("cert renew --valid 29d");
  t.match((await kvadm("status")).stdout, /^warning: n1: its certificate expires in 29 days, and nothing/m);
  await kvadm("cert new-authority --ca @/foreign");
  t.match(await renew("--ca @/foreign"), { status: 0, stdout: /^skipped: n1 .* another CA\nrenewed: none/m });
  t.match(await renew("--valid 730d"), renewed);
  const pem = file("n1/tls.pem");
  t.ok(certificatesIn(pem)[0]?.checkHost("kvd.example"));
  t.match(await renew(), none);
  t.equal(file("n1/tls.pem"), pem);
  t.same(JSON.parse((await kvadm("status -o json")).stdout).warnings, []);

  await kvadm("cert renew-authority --valid 20d");
  await kvadm("cert renew");
  t.match(await renew(), { status: 1, stdout: /renewed: none/, stderr: /n1: .*cert renew-authority/ });
  await kvadm("cert renew-authority --valid 3650d");
  t.match(await renew(), renewed);
  t.equal(daysLeft("n1/tls.pem"), 730, "a lifetime that the CA cut short is not kept");
  t.match((await kvadm("status")).stdout, /^warning: n1: the previous CA certificate expires in 20 days/m);
  rmSync(join(dir, "n1/previous-ca.crt"));
  t.notMatch((await kvadm("status")).stdout, /previous CA/);
  for (const flags of ["--force", "--if-missing", "--host a", "--valid 90d"])
    t.match(await renew(flags), { status: 2, stderr: /--if-expiring/ });
});

t.test("another authority takes over only by force, and without a restart", async (t) => {
  t.match(await kvadm("cert new-authority --ca @/next"), { status: 0 });
  t.match(await kvadm("cert renew --ca @/next"), { status: 1, stderr: /n1: .*another CA.*--force/ });
  t.match(await kvadm("cert renew --ca @/next --force"), { status: 0 });
  t.match(await kvadm("cert issue admin --ca @/next --out @/next.pem"), { status: 0 });
  await answer(404, "next.pem", "next/ca.crt");
  t.match(await answer(401, "secrets/admin.pem", "next/ca.crt"), /client certificate is not valid/);
});

t.test("a restored node gets the certificate of its node file, from the old authority", async (t) => {
  for (const line of [
    "snapshot save @/kvd.snap",
    "cluster new n1=127.0.0.1 --ca @/secrets --out @/restored",
    "snapshot restore @/kvd.snap --node-file @/restored/n1.node --data-dir @/r1",
  ])
    t.match(await kvadm(line), { status: 0 }, line);
  const [[own], [authority]] = [certificatesIn(file("r1/tls.pem")), certificatesIn(file("secrets/ca.crt"))];
  t.ok(own && authority && isSignedBy(own, authority));
});

t.test("a node without a certificate gets one, and so does a new member", async (t) => {
  const isAlarmed = async () => (await kvadm("status -o json")).stdout.includes("certificate_unusable");
  rmSync(NODE_PEM);
  await until("the node raises an alarm", isAlarmed);
  t.match(await kvadm("cert ls"), { status: 0, stdout: /^n1 +- +- +-$/m });
  t.match(await kvadm("cert renew"), { status: 0, stdout: /^n1 +2\d{3}-/m });
  await until("the alarm ends", async () => !(await isAlarmed()));
  t.equal(statSync(NODE_PEM).mode & 0o777, 0o600);
  await kvadm("cert renew --host service.example");
  const [port] = await freePorts(1);
  t.match(await kvadm(`member add n2 127.0.0.1:${port} --host n2.example -f @/n2.node`), { status: 0 });
  const { tls = "" } = parseNodeFile(file("n2.node"), new SystemCrypto());
  t.equal(certificatesIn(tls)[0]?.checkHost("n2.example"), "n2.example");
  t.equal(certificatesIn(tls)[0]?.checkHost("service.example"), "service.example");
  for (const ca of ["secrets", "next"]) {
    const modes = ["ca.crt", "ca.key"].map((name) => statSync(join(dir, ca, name)).mode & 0o777);
    t.same(modes, [0o644 & ~process.umask(), 0o600]);
  }
  const authorityKey = file("secrets/ca.key").split("\n")[2] ?? "";
  t.notOk([tls, file("n1/tls.pem")].some((text) => text.includes(authorityKey)));
});

t.test("a new member gets no certificate of a foreign authority without a word", async (t) => {
  const add = async (name: string, flags: string) =>
    kvadm(`member add ${name} 127.0.0.1:${(await freePorts(1))[0]} -f @/${name}.node ${flags}`);
  copyFileSync(join(dir, "secrets/admin.key"), join(dir, "next/admin.key"));
  t.match(await add("n3", "--key-file @/next/admin.key"), {
    status: 0,
    stderr: /did not sign.*cert renew n3/,
  });
  t.equal(parseNodeFile(file("n3.node"), new SystemCrypto()).tls, undefined);
  t.match(await add("n4", "--ca @/next"), { status: 0, stderr: /from a different CA/ });
});
