import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { readlink } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { isEtcdError } from "../../src/system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { identify, stateOf } from "../../src/system/processes/process-identity.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { WatchLog } from "../framework/etcd/watch-log.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { isInstalled } from "../framework/processes/processes.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { promtoolProblems } from "../framework/processes/prometheus.ts";
import { dataBytes } from "../framework/storage/data-bytes.ts";
import { until } from "../framework/until.ts";

const noEtcdctl =
  spawnSync("etcdctl", ["version"]).status === 0 ? false : "etcdctl is needed (Debian: etcd-client)";
const noPromtool = !isInstalled("promtool") && "promtool is needed (Debian: prometheus)";
const bytes = (text: string): Buffer => Buffer.from(text);

/** The process ids that the first node's gateway has had. */
function gatewayPids(cluster: DevCluster): readonly number[] {
  const log = readFileSync(cluster.list()[0]!.log, "utf8");
  return [...log.matchAll(/etcd_started .*pid=(\d+)/g)].map(([, pid]) => Number(pid));
}

/** The gateway reads files of /proc now and then, so a descriptor may be gone before it is looked at. */
function openFilesOf(pid: number): Promise<readonly string[]> {
  const directory = `/proc/${pid}/fd`;
  return Promise.all(readdirSync(directory).map((name) => readlink(join(directory, name)).catch(() => "")));
}

t.test("a defragmentation returns the space of what was deleted and compacted", async (t) => {
  const { cluster, etcd } = await ownEtcdApi(t, {});
  const directory = cluster.list()[0]!.dir;
  const journalBytes = statSync(join(directory, "log", "journal")).size;
  const sizes = async () => {
    const { dbSize, dbSizeInUse } = await etcd.call("Maintenance.Status", {});
    return { all: Number(dbSize) - journalBytes, used: Number(dbSizeInUse) - journalBytes };
  };
  await etcd.call("KV.Put", { key: bytes("kept"), value: bytes("v") });
  for (let at = 0; at < 6; at++)
    await etcd.call("KV.Put", { key: bytes(`large/${at}`), value: Buffer.alloc(1_000_000) });
  await until("the values are in the state", async () => (await sizes()).all > 11_000_000);
  t.match(
    await runProgram("kvadm", [
      "snapshot",
      "save",
      join(cluster.dir, "saved"),
      "-E",
      cluster.endpoints().join(),
    ]),
    { status: 0 },
  );
  await until("dbSize is what du says, with the snapshot", async () => {
    return (await sizes()).all + journalBytes === dataBytes(directory);
  });
  const { header } = await etcd.call("KV.DeleteRange", { key: bytes("large/"), rangeEnd: bytes("large0") });
  await etcd.call("KV.Compact", { revision: header?.revision ?? 0 });
  await until("the waste does not count as in use", async () => (await sizes()).used < 2_000_000);
  t.match(await etcd.call("Maintenance.Defragment", {}), { header: { revision: header?.revision } });
  t.ok((await sizes()).all < 2_000_000, "the answer comes when the files are small");
  const watch = new WatchLog(etcd, {
    key: bytes("large/0"),
    startRevision: header?.revision ?? 0,
    prevKv: true,
  });
  await watch.reach(header?.revision ?? 0);
  t.notOk(watch.isOver, "the delete can still be watched");
  watch.close();
  t.match((await etcd.call("KV.Range", { key: bytes("kept") })).kvs, [{ value: bytes("v") }]);
});

t.test("the etcd listener of a plain node", async (t) => {
  const metricsEndpoint = `127.0.0.1:${(await freePorts(1, "tcp"))[0]}`;
  const startArguments = ["--etcd-max-txn-ops", "875", "--etcd-metrics-listen", metricsEndpoint];
  const { cluster, etcd, url, endpoint } = await ownEtcdApi(t, { startArguments });
  const node = cluster.list()[0]!;

  await t.test("it describes its node as etcd would", async (t) => {
    const status = await etcd.call("Maintenance.Status", {});
    t.match(status, { version: "3.5.30", leader: 1n, header: { memberId: 1n, revision: 1 } });
    t.same(status.errors, []);
    t.same((await etcd.call("Maintenance.Alarm", {})).alarms, []);
    t.same(await (await fetch(`${url}/version`)).json(), { etcdserver: "3.5.30", etcdcluster: "3.5.0" });
    await until("it is healthy", async () => (await fetch(`${url}/health`)).ok);
    await t.rejects(etcd.authenticate("a", "b"), { message: "etcdserver: authentication is not enabled" });
  });

  await t.test("it comes back after a crash, which status, doctor and the metrics show", async (t) => {
    process.kill(gatewayPids(cluster)[0]!, "SIGKILL");
    const second = await until("a second gateway", async () => gatewayPids(cluster)[1]);
    t.equal(cluster.list()[0]?.pid, node.pid);
    t.notMatch((await openFilesOf(second)).join(), /\.mdb/, "it keeps none of the node's files open");
    t.equal((await etcd.call("Maintenance.Status", {})).header?.revision, 1, "no second revision is spent");
    const metrics = await until("the call is counted", async () => {
      const text = await (await fetch(`${node.url}/metrics`)).text();
      return text.includes('\nkvd_etcd_calls_total{method="Status"} 1\n') && text;
    });
    t.match(metrics, /^kvd_etcd_up 1$.*^kvd_etcd_restarts_total 1$/ms);
    const stdout = await until("the node answers in time", async () => {
      const told = await runProgram("kvadm", ["status", "--endpoints", node.endpoint]);
      return told.status === 0 && told.stdout;
    });
    t.match(stdout, new RegExp(`ETCD .*\nn1 .* ${url} `));
    const doctor = await runProgram("kvadm", ["doctor", "--endpoints", node.endpoint, "--timeout", "60s"]);
    t.match(doctor.stdout, /n1: its etcd listener has exited once since the node started, and is up again/);
  });

  await t.test(
    "a transaction has as many operations as the setting allows, and deletes a large prefix",
    async (t) => {
      const fill = (directory: number, length: number) =>
        etcd.call("KV.Txn", {
          success: Array.from({ length }, (_, index) => ({
            requestPut: { key: bytes(`a/${directory}/${index}`) },
          })),
        });
      await t.rejects(fill(0, 876), /too many operations/);
      for (let directory = 0; directory < 12; directory++) await fill(directory, 875);
      const success = [
        { requestPut: { key: bytes("b") } },
        { requestDeleteRange: { key: bytes("a"), rangeEnd: bytes("b") } },
      ];
      t.match(await etcd.call("KV.Txn", { success }), {
        header: { revision: 14 },
        responses: [{}, { responseDeleteRange: { deleted: 10_500 } }],
      });
    },
  );

  await t.test(
    "its metrics count those calls by etcd's names, also on a port that serves no keys",
    async (t) => {
      const text = await (await fetch(`http://${metricsEndpoint}/metrics`)).text();
      const txn = 'grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"';
      for (const line of [
        `grpc_server_started_total{${txn}} 14`,
        `grpc_server_handled_total{grpc_code="OK",${txn}} 13`,
        `grpc_server_handled_total{grpc_code="InvalidArgument",${txn}} 1`,
        `grpc_server_handled_total{grpc_code="Unavailable",${txn}} 0`,
        `grpc_server_handling_seconds_count{${txn}} 14`,
        "etcd_server_has_leader 1",
        "etcd_server_proposals_pending 0",
        "etcd_debugging_mvcc_keys_total 1",
      ])
        t.ok(text.includes(`\n${line}\n`), line);
      t.match(
        text,
        /^etcd_server_quota_backend_bytes [1-9].*^etcd_disk_wal_fsync_duration_seconds_count [1-9]/ms,
      );
      const own = await (await fetch(`${node.url}/metrics`)).text();
      t.match(
        own,
        /^kvd_disk_free_bytes [1-9].*^kvd_request_duration_seconds_count\{kind="mutate"\} [1-9]/ms,
      );
      await until("it is alive", async () => (await fetch(`http://${metricsEndpoint}/livez`)).ok);
      t.equal((await fetch(`http://${metricsEndpoint}/v3/kv/range`, { method: "POST" })).status, 404);
    },
  );

  await t.test("promtool accepts its metrics, and those of its node", { skip: noPromtool }, async (t) => {
    t.same([await promtoolProblems(url), await promtoolProblems(node.url)], ["", ""]);
  });

  await t.test(
    "it ends with its node, and a node starts only once its etcd listener has a port",
    async (t) => {
      const listener = identify(gatewayPids(cluster).at(-1)!);
      await cluster.kill("n1");
      await until("the gateway has ended", async () => stateOf(listener) === "stopped");
      const other = createServer();
      t.teardown(() => other.close());
      // A process keeps its port until its last thread has ended.
      const listen = () => once(other.listen(Number(new URL(url).port), "127.0.0.1"), "listening");
      await until("its port is free", () => listen().catch(() => undefined));
      const flags = ["--security", "plain", "--http-listen", "off", "--etcd-listen", endpoint];
      const { status, stderr } = await runProgram("kvd", ["start", "--data-dir", node.dir, ...flags]);
      t.equal(status, 9);
      t.match(stderr, /^kvd: cannot listen on .* the port is in use; choose another with etcd.listen/);
      // The gateway of a killed node can be slow to release the port.
      cluster.start("n1");
      await until("a gateway has started", async () => childrenOf(cluster.pids()[0]!).length > 0);
      await sleep(1_000);
      other.close();
      await cluster.waitForAnswer("n1", 60_000);
    },
  );
});

t.test("the etcd listeners of an encrypted cluster", async (t) => {
  const { cluster, etcd: admin, client } = await ownEtcdApi(t, { nodes: 2, isEncrypted: true });
  const urls = cluster.etcdUrls();
  const ca = readFileSync(cluster.certificateFiles!.authority);
  const open = (index: number, pem?: Buffer): GrpcClient => {
    const etcd = new GrpcClient(urls[index]!, { ca, cert: pem, key: pem });
    t.teardown(() => etcd.close());
    return etcd;
  };
  /** On a busy machine the cluster may lose its leader at any time. */
  const settled = <Answer>(call: () => Promise<Answer>): Promise<Answer | Error> =>
    until("an answer", () => call().catch((error) => error.code !== "Unavailable" && (error as Error)));
  const put = (etcd: GrpcClient, key: string, metadata = {}) =>
    settled(() => etcd.call("KV.Put", { key: bytes(key) }, { metadata }));
  /** Resolves once the watch is created. `end` then resolves to the error that ends its stream. */
  const watch = async (etcd: GrpcClient, metadata = {}) => {
    const stream = etcd.stream("Watch.Watch", { metadata });
    stream.send({ createRequest: { key: bytes("app/never") } });
    const responses = stream[Symbol.asyncIterator]();
    await responses.next();
    return { end: responses.next().catch((error) => error) };
  };
  const membersAt = async (etcd: GrpcClient) =>
    (await etcd.call("Cluster.MemberList", {})).members.map(
      ({ name, clientURLs }) => `${name} ${clientURLs}`,
    );
  const members = urls.map((url, index) => `n${index + 1} ${url}`);

  await t.test("an admin moves the leadership to a member, at the leader's etcd listener", async (t) => {
    const listeners = urls.map((_, index) => open(index, readFileSync(cluster.certificateFiles!.admin)));
    const secret = newToken("writer");
    await client.createPrincipal("writer", { role: "read-write", verifier: verifierOf(secret) });
    const move = (listener: GrpcClient, targetID: bigint, metadata = {}) =>
      listener.call("Maintenance.MoveLeader", { targetID }, { metadata }).then(
        () => "moved",
        ({ message }) => message,
      );
    // An election in between spoils an attempt.
    const refusals = await until("the leadership has moved", async () => {
      const { leader, raftTerm } = await admin.call("Maintenance.Status", {});
      const [from, to, other] =
        leader === 1n ? [listeners[0]!, listeners[1]!, 2n] : [listeners[1]!, listeners[0]!, 1n];
      const told = [
        await move(to, other),
        await move(from, 9n),
        await move(from, other, { token: formatToken(secret) }),
      ];
      const isCalm = leader > 0n && (await admin.call("Maintenance.Status", {})).raftTerm === raftTerm;
      return (
        isCalm &&
        (await move(from, other)) === "moved" &&
        (await from.call("Maintenance.Status", {})).leader === other &&
        told
      );
    });
    t.same(
      refusals,
      ["not leader", "bad leader transferee", "permission denied"].map((text) => `etcdserver: ${text}`),
    );
  });

  await t.test("a stranger gets nothing over gRPC", async (t) => {
    const stranger = open(1);
    await t.rejects(membersAt(stranger), { message: "etcdserver: user name is empty" });
    t.same(await membersAt(admin), members);
    t.ok(isEtcdError(await put(stranger, "a"), "userEmpty"));
    t.ok(
      isEtcdError(await put(stranger, "a", { token: formatToken(newToken("admin")) }), "invalidAuthToken"),
    );
    await t.rejects(stranger.call("Maintenance.Status", {}), { message: "etcdserver: user name is empty" });
    t.ok(
      isEtcdError(await settled(() => stranger.call("Auth.Authenticate", { name: "admin" })), "authFailed"),
    );
  });

  await t.test(
    "etcdctl reaches each member at its URL, and is told what kvadm does",
    { skip: noEtcdctl },
    async (t) => {
      const { authority, admin: pem } = cluster.certificateFiles!;
      const flags = [`--endpoints=${urls[0]}`, `--cacert=${authority}`, `--cert=${pem}`, `--key=${pem}`];
      const etcdctl = (...args: string[]) =>
        spawnSync("etcdctl", [...flags, "--dial-timeout=1m", "--command-timeout=1m", ...args], {
          encoding: "utf8",
        });
      t.match(
        etcdctl("endpoint", "status", "--cluster").stdout,
        new RegExp(`^${urls[0]}, 1, .*\n${urls[1]}, 2, `),
      );
      t.match(etcdctl("endpoint", "hashkv", "--cluster").stdout, /^\S+, (\d+)\n\S+, \1\n$/);
      t.match(etcdctl("member", "remove", "2").stderr, "use kvadm member instead");
    },
  );

  await t.test(
    "a password's token has its principal's rights at every etcd listener, until a rotation",
    async (t) => {
      const secret = newToken("app");
      await client.createPrincipal("app", {
        role: "read-write",
        prefix: "app/",
        verifier: verifierOf(secret),
      });
      const password = formatToken(secret).slice("app.".length);
      const answer = await settled(() => open(0).call("Auth.Authenticate", { name: "app", password }));
      const metadata = { token: "token" in answer ? answer.token : "" };
      const etcd = open(1);
      t.match(await put(etcd, "app/a", metadata), { header: { revision: Number } });
      t.same((await client.history("app/a").next()).value?.author, { kind: "principal", id: "app" });
      t.ok(isEtcdError(await put(etcd, "other", metadata), "permissionDenied"));
      const { end } = await until("a watch", () => watch(etcd, metadata).catch(() => undefined));
      await client.rotatePrincipal("app", { verifier: verifierOf(newToken("app")) });
      t.match(await end, { message: /invalid auth token|permission denied/ });
      await until("the token ends", async () =>
        isEtcdError(await put(etcd, "app/a", metadata), "invalidAuthToken"),
      );
    },
  );

  await t.test(
    "a certificate stands for its principal, and not for a later one with the same id",
    async (t) => {
      const file = join(cluster.dir, "k8s.pem");
      const where = [
        "--endpoints",
        cluster.endpoints().join(),
        "--key-file",
        cluster.keyFile!,
        "--timeout",
        "30s",
      ];
      const args = ["key", "create", "--id", "k8s", "--role", "read-write", "--cert", file, ...where];
      t.equal((await runProgram("kvadm", args)).status, 0);
      const etcd = open(1, readFileSync(file));
      t.match(await put(etcd, "a"), { header: { revision: Number } });
      const { end } = await until("a watch", () => watch(etcd).catch(() => undefined));
      await client.revokePrincipal("k8s");
      t.ok(isEtcdError(await end, "permissionDenied"));
      await client.createPrincipal("k8s", { role: "admin", verifier: verifierOf(newToken("k8s")) });
      t.match(await put(etcd, "a"), { code: "PermissionDenied", message: /certificate is not valid/ });
    },
  );

  await t.test("without a majority, streams end, and the dead member stays listed", async (t) => {
    const { end } = await until("a watch", () => watch(admin, { hasleader: "true" }).catch(() => undefined));
    await cluster.kill("n2");
    t.ok(isEtcdError(await end, "noLeader"));
    const status = await until("the etcd listener has noticed", async () => {
      const answer = await admin.call("Maintenance.Status", {});
      return answer.leader === 0n && answer;
    });
    t.same(status.errors, ["etcdserver: no leader"]);
    t.same(await membersAt(admin), members);
  });
});
