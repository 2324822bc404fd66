import { spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../../../../src/core/base/limits.ts";
import { GrpcClient } from "../../../../../src/system/etcd-protocol/grpc-client.ts";
import { freePorts } from "../../../../../src/tools/dev/ports.ts";
import { importAll } from "../../../../../src/tools/migration/import/import.ts";
import { EtcdSource } from "../../../../../src/tools/migration/import/source.ts";
import { probeCluster } from "../../../../../src/tools/monitor/cluster-probe.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { EtcdCluster } from "../../../../framework/etcd/etcd-cluster.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { runOn } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { until } from "../../../../framework/until.ts";

const NO_ETCD =
  ["etcd", "etcdctl"].some((name) => spawnSync(name, ["--help"]).error) && "needs etcd and etcdctl";
const MARKER = "kvadm-import-etcd";
const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
/** The passes over etcd's keys. */
const [CHECKING, COPYING, VERIFYING] = [1, 2, 3];

const kvadm = (argv: readonly string[], terminal = new FakeTerminal()) =>
  runOn(terminal, KVADM, ["import-etcd", ...argv]);

t.test("invalid options are refused before any server is contacted", async (t) => {
  const notPem = import.meta.filename;
  for (const [argv, status, stderr] of [
    [["ftp://127.0.0.1"], 2, /'ftp:\/\/127.0.0.1' is not a valid etcd endpoint/],
    [["127.0.0.1:70000"], 2, /is not a valid etcd endpoint/],
    [["127.0.0.1", "--user", "root"], 2, /needs a password/],
    [["127.0.0.1", "--password", "secret"], 2, /requires --user/],
    [["127.0.0.1", "--key", notPem], 2, /both --cert and --key; use --key-file for the kvd access key/],
    [["127.0.0.1", "--cert", notPem, "--key", notPem], 2, /not a certificate and its unencrypted key/],
    [["127.0.0.1", "--cacert", notPem], 2, /--cacert is not a certificate/],
    [["127.0.0.1", "--cacert", `${notPem}.absent`], 9, /cannot read .*ENOENT/],
  ] as const) {
    const [unused] = await freePorts(1);
    t.match(await kvadm([...argv, "-E", `127.0.0.1:${unused}`]), { status, stderr });
  }
});

t.test("with a real etcd", { skip: NO_ETCD, timeout: 600_000 }, async (t) => {
  const dir = tempDirectory(t);
  const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true });
  const client = await cluster.client({ timeoutMs: 60_000 });
  const [plain = "", secure = "", nobody] = (await freePorts(3, "tcp")).map((port) => `127.0.0.1:${port}`);
  // etcd borrows the node's certificate.
  const [ca, own, admin] = [
    join(dir, "secrets/ca.crt"),
    join(dir, "n1/tls.pem"),
    join(dir, "secrets/admin.pem"),
  ];
  const flags = [
    `--listen-client-urls=http://${plain},https://${secure}`,
    ...[`--max-request-bytes=${2 * VALUE_BYTES_MAX}`, "--bcrypt-cost=4"],
  ];
  const server = await EtcdCluster.up({ dir, endpoints: [secure], tls: { authority: ca, own }, flags });
  const etcd = new GrpcClient(`http://${plain}`);
  t.teardown(async () => {
    etcd.close();
    await server.down();
  });
  await until("etcd answers", () => etcd.call("KV.Range", ALL_KEYS).catch(() => undefined));

  const toKvd = ["-E", cluster.endpoints().join(), "--key-file", cluster.keyFile ?? "", "--timeout", "60s"];
  const copy = (...argv: string[]) => kvadm([...argv, ...toKvd]);
  const etcdctl = (line: string) =>
    spawnSync("etcdctl", [
      `--endpoints=${plain}`,
      "--dial-timeout=60s",
      "--command-timeout=60s",
      ...line.split(" "),
    ]);
  const put = (key: string | Buffer, value: string | Buffer = "", lease = 0n) =>
    etcd.call("KV.Put", { key: Buffer.from(key), value: Buffer.from(value), lease });
  const grant = async (TTL: number) => (await etcd.call("Lease.LeaseGrant", { TTL })).ID;
  const keysInKvd = async () =>
    (await client.range({ keysOnly: true })).items.map(({ key }) => Buffer.from(key).toString());
  /** Runs an import that waits for `act` before one of its passes. */
  const disturbed = (pass: number, act: () => Promise<unknown>) => {
    let passes = 0;
    class Source extends EtcdSource {
      override async *keys(at: { readonly revision: number }) {
        if (++passes === pass) await act();
        yield* super.keys(at);
      }
    }
    const source = new Source({ urls: [`http://${plain}`], tls: {}, user: undefined }, {});
    const job = {
      signal: new AbortController().signal,
      onProgress: () => undefined,
      onNote: () => undefined,
    };
    return importAll({ source, client, job }, false).finally(() => source.close());
  };
  const interrupted = () => disturbed(VERIFYING, () => Promise.reject(new Error("stop"))).catch(String);

  t.beforeEach(async () => {
    await etcd.call("KV.DeleteRange", ALL_KEYS);
    await client.deleteRange({ prefix: "" });
    await put("a", "1");
  });

  t.test("every key arrives, above etcd's revision, and a second import is refused", async (t) => {
    const entries = new Map([
      ["a", "1"],
      ["\0", ""],
      ["\xff".repeat(KEY_BYTES_MAX), "\0\xff"],
      ...Array.from({ length: 600 }, (_, at) => [`small/${at}`, `${at}`] as const),
      // After so many small keys, the next page would be too large.
      ...Array.from({ length: 11 }, (_, at) => [`vast/${at}`, "v".repeat(VALUE_BYTES_MAX - 1000)] as const),
    ]);
    await Promise.all(
      [...entries].map(([key, value]) => put(Buffer.from(key, "latin1"), Buffer.from(value, "latin1"))),
    );
    const etcdRevision = (await put("a", "1")).header?.revision ?? 0;
    const { status, stdout, stderr } = await copy(`${nobody},${plain}`, "-o", "json");
    t.equal(status, 0, stderr);
    const result = JSON.parse(stdout);
    t.match(result, {
      kind: "import_etcd",
      keys: entries.size,
      etcd_revision: etcdRevision,
      etcd_changed: false,
    });
    const wrong: string[] = [];
    for await (const { key, record } of client.scan()) {
      const [name = "", value] = [key, record.value].map((bytes) => Buffer.from(bytes).toString("latin1"));
      if (entries.get(name) !== value || record.createRevision <= etcdRevision) wrong.push(name);
      entries.delete(name);
    }
    t.strictSame({ wrong, missing: [...entries.keys()] }, { wrong: [], missing: [] });
    const { floor, revision } = await client.floor();
    t.ok(floor > etcdRevision + 1, "a watch that resumes after etcd's revision is below the floor");
    t.equal(result.revision, revision);
    t.match(await copy(plain), { status: 5, stderr: /already has keys, such as '\\x00'; import into a new/ });
  });

  t.test("doctor shows an interrupted import, and a complete one names what it left behind", async (t) => {
    const evidence = async () =>
      (await probeCluster(client, 60_000)).findings.map((one) => one.evidence).join();
    await grant(1000);
    etcdctl("user add ada --no-password");
    await interrupted();
    t.match(await evidence(), /an import from etcd was interrupted/);
    t.match(await copy(plain), {
      status: 0,
      stderr: /not copied: .*history; 1 leases without keys; the users "ada"\n/,
    });
    t.notMatch(await evidence(), /import/);
  });

  t.test("keys keep their leases, which have new ids and the remaining time", async (t) => {
    const [long, short] = [await grant(10_000), await grant(1000)];
    await Promise.all([put("long/1", "", long), put("long/2", "", long), put("short", "", short)]);
    const timeLeft = async () => (await etcd.call("Lease.LeaseTimeToLive", { ID: short })).TTL;
    await until("the lease has aged", async () => (await timeLeft()) < 999);
    t.match(await copy(plain), { status: 0, stdout: /^copied and verified 4 keys \(.*\) and 2 leases/ });
    const leaseOf = async (key: string) =>
      (await client.lease((await client.get(key)).record?.leaseId ?? 0)).lease;
    t.equal((await leaseOf("long/1"))?.keyCount, 2);
    const ttlMs = (await leaseOf("short"))?.ttlMs ?? 0;
    t.ok(ttlMs < 1_000_000 && ttlMs > 1000 * (await timeLeft()), `${ttlMs} ms`);
  });

  t.test("a lease may end during the copy, in etcd or in kvd", async (t) => {
    const lease = await grant(1000);
    await put("leased", "", lease);
    const revokeInKvd = async () => client.revokeLease((await client.get("leased")).record?.leaseId ?? 0);
    const revokeInEtcd = () => etcd.call("Lease.LeaseRevoke", { ID: lease });
    for (const [pass, revoke] of [
      [VERIFYING, revokeInKvd],
      [COPYING, revokeInEtcd],
    ] as const) {
      t.match(await disturbed(pass, revoke), { copy: { expired: 1, hasEtcdChanged: false } });
      t.strictSame(await keysInKvd(), ["a"]);
      await client.delete("a");
    }
  });

  t.test("a copied key with a lease does not outlive its delete in etcd, or its lease", async (t) => {
    const lease = await grant(1000);
    await Promise.all([put("leased/1", "", lease), put("leased/2", "", lease)]);
    const deleteOne = () => etcd.call("KV.DeleteRange", { key: Buffer.from("leased/1") });
    t.match(await disturbed(VERIFYING, deleteOne), { copy: { hasEtcdChanged: true } });
    const revoke = () => etcd.call("Lease.LeaseRevoke", { ID: lease });
    t.match(await disturbed(VERIFYING, revoke), { copy: { hasEtcdChanged: false } });
    t.strictSame(await keysInKvd(), ["a"]);
  });

  t.test("a dry run and keys beyond the limits change nothing", async (t) => {
    const { revision } = await client.floor();
    t.match(await copy(plain, "--dry-run"), { status: 0, stdout: /^would copy 1 keys/ });
    await put("k".repeat(KEY_BYTES_MAX + 1));
    await put("value", "v".repeat(VALUE_BYTES_MAX + 1));
    const stderr =
      /^kvadm: 'k+\.\.\.': the key has 1921 bytes.*\nkvadm: 'value': the value has .*\nkvadm: nothing was copied/;
    t.match(await copy(plain), { status: 5, stderr });
    t.equal((await client.floor()).revision, revision);
  });

  t.test("a change of etcd is reported, and the command can be repeated", async (t) => {
    for (const change of ["put b 2", "del a"]) {
      class Terminal extends FakeTerminal {
        override err(text: string): void {
          if (this.stderr === "") etcdctl(change);
          super.err(text);
        }
      }
      const result = await kvadm([plain, ...toKvd], new Terminal({}, { isErrorTty: true }));
      t.match(result, { status: 1, stderr: /1 of \d keys checked.*etcd changed during the copy/s });
    }
    t.strictSame(await keysInKvd(), ["a", "b", MARKER]);
    t.match(await copy(plain), { status: 0 });
    t.strictSame(await keysInKvd(), ["b"]);
  });

  t.test("an interrupted copy is replaced, unless somebody has written since", async (t) => {
    await put("leased", "", await grant(1000));
    t.equal(await interrupted(), "Error: stop");
    const leaseId = (await client.get("leased")).record?.leaseId ?? 0;
    t.equal(await interrupted(), "Error: stop");
    t.equal((await client.lease(leaseId)).lease, undefined, "the earlier copy's lease is gone");
    await client.put("mine", "");
    t.match(await copy(plain), { status: 5, stderr: /has changed since the last import, such as 'mine'/ });
    t.strictSame(await keysInKvd(), ["a", MARKER, "leased", "mine"]);
  });

  t.test("the verification finds a changed, a missing and an extra key", async (t) => {
    for (const [key, damage] of [
      ["a", () => client.put("a", "2")],
      ["a", () => client.delete("a")],
      ["z", () => client.put("z", "")],
    ] as const) {
      await t.rejects(disturbed(VERIFYING, damage), { code: "differs", message: new RegExp(`'${key}'`) });
      await client.deleteRange({ prefix: "" });
    }
  });

  t.test("a copy ends when another takes over, or when etcd compacts its revision", async (t) => {
    const compact = async () =>
      etcd.call("KV.Compact", { revision: (await put("a", "1")).header?.revision ?? 0 });
    await t.rejects(disturbed(COPYING, compact), { message: /compacted; stop the client that compacts it/ });
    for (const pass of [COPYING, CHECKING]) {
      await t.rejects(
        disturbed(pass, () => copy(plain)),
        { code: "conflict" },
      );
      t.strictSame(await keysInKvd(), ["a"]);
      await client.delete("a");
    }
  });

  t.test("a copy that is overtaken after its verification hides no later revision", async (t) => {
    const advancing = t.capture(client, "advanceRevision", async function (this: typeof client, to: number) {
      if (advancing.calls.length > 0) {
        await copy(plain);
        await client.put("later", "");
      }
      return Object.getPrototypeOf(client).advanceRevision.call(this, to);
    });
    await t.rejects(
      disturbed(0, async () => undefined),
      { code: "conflict" },
    );
    const { floor, revision } = await client.floor();
    t.ok(floor < revision);
  });

  t.test("TLS, client certificates and passwords work, and missing ones are explained", async (t) => {
    const look = (...argv: string[]) => copy(...argv, "--dry-run");
    t.match(await look(secure, "--cacert", ca, "--cert", admin, "--key", admin), { status: 0 });
    for (const argv of [[secure], [`https://${secure}`], [secure, "--cacert", ca], [`${nobody}`]])
      t.match(await look(...argv), {
        status: 3,
        stderr: /^kvadm: cannot read etcd: .*whether it needs --cacert/,
      });
    t.match(await look(plain, "--user", "root:unused"), { status: 0 });
    for (const line of ["user add root:a:b", "auth enable"]) t.equal(etcdctl(line).status, 0);
    t.match(await look(plain), { status: 5, stderr: /specify a user with read access to all keys/ });
    t.match(await look(plain, "--user", "root:wrong"), { status: 5, stderr: /check --user and --password/ });
    t.match(await look(plain, "--user", "root:a:b"), { status: 0 });
    const environment = { ETCDCTL_USER: "root", ETCDCTL_PASSWORD: "a:b" };
    t.match(await kvadm([plain, ...toKvd], new FakeTerminal(environment)), { status: 0 });
    t.strictSame(await keysInKvd(), ["a"]);
  });
});
