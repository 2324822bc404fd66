import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { slot } from "../../../../../src/core/base/ids.ts";
import { GrpcClient } from "../../../../../src/system/etcd-protocol/grpc-client.ts";
import { freePorts } from "../../../../../src/tools/dev/ports.ts";
import { abortMigration } from "../../../../../src/tools/migration/deployment/abort.ts";
import { hasWritesSince } from "../../../../../src/tools/migration/deployment/late-writes.ts";
import { Machine, type Migration } from "../../../../../src/tools/migration/deployment/machine.ts";
import { readPlan } from "../../../../../src/tools/migration/deployment/plan-file.ts";
import { directoryServices } from "../../../../../src/tools/migration/deployment/services.ts";
import { machineFindings } from "../../../../../src/tools/migration/deployment/site-findings.ts";
import { EtcdCluster } from "../../../../framework/etcd/etcd-cluster.ts";
import { isInstalled } from "../../../../framework/processes/processes.ts";
import { runProgram } from "../../../../framework/processes/programs.ts";
import { until } from "../../../../framework/until.ts";

const UNANSWERED =
  /warning: .*not completed a dry run.*\n.*--wait\n[^$]*no response from n1 .*\n.*nothing was changed here/;

const skip = !(isInstalled("etcd") && isInstalled("etcdctl")) && "needs etcd and etcdctl";
const WAIT_MS = 180_000;
const MEMBERS = [0, 1, 2];

// Each test has its own stores, so their waits can overlap.
t.jobs = 2;

/** A single node would listen on the default HTTP port, which another test may be using. */
function withoutHttp(home: string): void {
  mkdirSync(home);
  writeFileSync(join(home, "kvd.yaml"), "http:\n  listen: off\n");
}

/** A migration in which `lateRequest` runs once, just before the node stops. */
async function migrationWith(lateRequest: () => Promise<unknown>, plan: string, home: string) {
  const services = directoryServices(home);
  let sent: Promise<unknown> | undefined;
  const stopNode = () => {
    sent ??= lateRequest();
    return sent.then(services.stopNode);
  };
  return {
    plan: await readPlan(plan),
    machine: new Machine({ ...services, stopNode }),
    job: { signal: new AbortController().signal, onProgress() {}, onNote() {} },
    waitMsMax: WAIT_MS,
  } as unknown as Migration;
}

t.test("three members with passwords migrate to kvd and back", { skip, timeout: 900_000 }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-move-"));
  const etcd = await EtcdCluster.up({ dir, members: MEMBERS.length, flags: ["--bcrypt-cost=4"] });
  const home = (member: number) => join(dir, `kvd-${member}`);
  t.teardown(async () => {
    for (const services of MEMBERS.map((member) => directoryServices(home(member))))
      await services.stopBackup().then(services.stopNode);
    await etcd.down();
    rmSync(dir, { recursive: true });
  });
  const kvadm = (...words: string[]) => runProgram("kvadm", ["move", ...words], { timeoutMs: WAIT_MS });
  const plan = join(dir, "plan");
  const on = (member: number, verb: string, ...more: string[]) =>
    kvadm(verb, plan, `--dir=${home(member)}`, ...(verb === "abort" ? [] : [`--node=n${member}`]), ...more);
  const onAll = async (verb: string, ...more: string[]) => {
    const all = await Promise.all(MEMBERS.map((member) => on(member, verb, ...more)));
    for (const { status, stderr } of all) assert.equal(status, 0, stderr);
    return all.map(({ stdout }) => stdout);
  };
  const asRoot = async <Value>(member: number, use: (client: GrpcClient) => Promise<Value>) => {
    const client = new GrpcClient(etcd.urls[member] ?? "");
    const attempt = () => client.authenticate("root", "secret").then(() => use(client));
    return until("the store answers", () => attempt().catch(() => undefined), WAIT_MS).finally(() =>
      client.close(),
    );
  };
  const put = (value: string) =>
    asRoot(0, (client) => client.call("KV.Put", { key: Buffer.from("k"), value: Buffer.from(value) }));
  const get = async () =>
    String((await asRoot(1, (client) => client.call("KV.Range", { key: Buffer.from("k") }))).kvs[0]?.value);
  const stopEtcd = () => Promise.all(MEMBERS.map((member) => etcd.kill(member, "SIGTERM")));
  const files = () => MEMBERS.map((member) => readFileSync(join(etcd.dataDir(member), "member/snap/db")));

  const setup = new GrpcClient(etcd.urls[0] ?? "");
  for (const name of ["root", "admin"]) await setup.call("Auth.UserAdd", { name, password: "secret" });
  await setup.call("Auth.UserGrantRole", { user: "root", role: "root" });
  await setup.call("Auth.AuthEnable", {});
  setup.close();
  await stopEtcd();
  for (const member of MEMBERS) cpSync(etcd.dataDir(member), join(dir, `old-${member}`), { recursive: true });
  await etcd.startAll();
  await put("on etcd");

  const sources = MEMBERS.map((member) => join(dir, `flags-${member}`));
  const describe = (member: number, more = "") => {
    writeFileSync(sources[member] ?? "", `${etcd.commands[member]?.join(" ")} ${more}`);
    return `--etcd-config=${sources[member]}`;
  };
  const [port] = await freePorts(1);
  const planning = [
    "plan",
    ...sources,
    "--user=root:secret",
    `--port=${port}`,
    `--out=${plan}`,
    "--ignore=dry-run",
  ];
  for (const member of MEMBERS) describe(member);
  describe(1, "--warp-drive=on");
  t.match(await kvadm(...planning), {
    status: 5,
    stdout: /--warp-drive=on +blocking/,
    stderr: /--ignore warp-drive/,
  });
  t.notOk(existsSync(plan), "an unknown flag leaves no plan");
  describe(1);
  t.match(await kvadm(...planning), {
    status: 0,
    stdout: /1 keys, 0 leases and 2 users/,
    stderr: /^(?![^$]*cluster new)/,
  });
  t.match(await on(0, "run"), { status: 8, stderr: /etcd is running on this machine/ });

  await stopEtcd();
  const before = files();
  t.match(await on(0, "run", "--timeout=1s"), {
    status: 3,
    stderr: UNANSWERED,
  });
  const oldOf = (member: number) => describe(member, `--data-dir=${dir}/old-${member}`);
  const old = await Promise.all(MEMBERS.map((member) => on(member, "run", "--ignore=copy", oldOf(member))));
  for (const { stderr } of old) t.match(stderr, /old copies|stopped sending/);
  t.match(old.map(({ stderr }) => stderr).join(), /these are old copies/);
  for (const member of MEMBERS) describe(member);
  copyFileSync(join(plan, "n0.node"), join(dir, "n0.node"));
  copyFileSync(join(plan, "n1.node"), join(plan, "n0.node"));
  t.match(await on(0, "run"), { status: 8, stderr: /n0.node' belongs to another node or another plan/ });
  copyFileSync(join(dir, "n0.node"), join(plan, "n0.node"));

  t.match(await onAll("run"), [/1 keys at revision 2 are verified/, /are verified/, /are verified/]);
  t.equal(await get(), "on etcd");
  const fence = join(etcd.dataDir(1), "proxy");
  const findings = () => machineFindings(Date.now(), new Machine(directoryServices(home(1))));
  rmSync(fence);
  t.match(await findings(), [{ remedy: /repeat kvadm migrate run/ }]);
  t.match(await on(1, "run"), { status: 0, stdout: /are verified/ }, "the command can be repeated");
  t.strictSame(await findings(), []);
  const [program = "", ...flags] = etcd.commands[1] ?? [];
  t.match(`${spawnSync(program, flags, { timeout: WAIT_MS }).stderr}`, /both member and proxy/i);
  await asRoot(0, (client) => client.call("Auth.RoleAdd", { name: "kvd-backup-00000000" }));
  t.match(await on(0, "abort"), { status: 8, stderr: /users or roles have changed/ }, "whatever its name");
  await asRoot(0, (client) => client.call("Auth.RoleDelete", { role: "kvd-backup-00000000" }));
  for (const member of [0, 2]) t.match(await on(member, "abort"), { status: 0, stdout: /no write is lost/ });
  t.match(await on(1, "abort"), { status: 8, stderr: /no quorum is reachable/ });
  t.match(await on(1, "abort", "--force"), { status: 0 });
  t.strictSame(files(), before, "etcd's files are untouched");
  t.notOk(existsSync(fence), "etcd may start again");

  await onAll("run");
  await put("on kvd");
  t.match(await on(0, "abort"), { status: 8, stderr: /kvd has accepted a write since revision 2/ });
  await until(
    "the backup has begun",
    async () => (await runProgram("kvadm", ["backup", "ls", join(home(1), "backup")])).status === 0,
    WAIT_MS,
  );
  t.notMatch((await on(0, "back", "--dry-run")).stderr, "kvd-backup");
  // The member that saves the file, and then another, fails to make etcd's directory after its rehearsal has passed.
  for (const member of [0, 1]) {
    const failing = `case "$*" in *rehearsal*) ;; *--name=n${member}*) exit 1 ;; esac`;
    const restorer = isInstalled("etcdutl") ? "etcdutl" : "etcdctl";
    writeFileSync(join(dir, "restorer"), `#!/bin/sh\n${failing}\nexec ${restorer} "$@"`, { mode: 0o755 });
    t.match(await Promise.all(MEMBERS.map((one) => on(one, "back", `--etcdutl=${dir}/restorer`))), [
      { stderr: member === 0 ? /the etcd listener is closed: repeat/ : /etcd has the data here: repeat/ },
      { stderr: /the etcd listener is closed: repeat/ },
      // It may have restored the file before it hears of the failure, but it must not leave as if all were done.
      { stderr: /(?:the etcd listener is closed|etcd has the data here): repeat/ },
    ]);
  }
  await onAll("back");
  // A machine that was killed in its last step still has this file, and the others have left.
  writeFileSync(join(home(1), "etcd.db"), "");
  t.match(await on(1, "back", "--timeout=1s", "--etcdutl=/missing"), {
    status: 0,
    stderr: /no response from n0, n2/,
  });
  await etcd.startAll();
  t.equal(await get(), "on kvd");
  const { users } = await asRoot(0, (client) => client.call("Auth.UserList", {}));
  t.notMatch(users.join(), "backup");
});

t.test("an abort detects a new user in an unencrypted cluster", { skip, timeout: 900_000 }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-move-"));
  const etcd = await EtcdCluster.up({ dir, members: 1 });
  const [flags, plan, home] = [join(dir, "flags"), join(dir, "plan"), join(dir, "kvd")];
  t.teardown(async () => {
    const services = directoryServices(home);
    await services.stopBackup().then(services.stopNode);
    await etcd.down();
    rmSync(dir, { recursive: true });
  });
  const kvadm = (...words: string[]) => runProgram("kvadm", ["move", ...words], { timeoutMs: WAIT_MS });
  writeFileSync(flags, etcd.commands[0]?.join(" ") ?? "");
  withoutHttp(home);
  t.match(await kvadm("plan", flags, `--port=${await freePorts(1)}`, `--out=${plan}`), { status: 0 });
  await etcd.kill(0, "SIGTERM");
  t.match(await kvadm("run", plan, `--dir=${home}`, "--ignore=dry-run"), { status: 0 });
  const client = new GrpcClient(etcd.urls[0] ?? "");
  t.teardown(() => client.close());
  await client.call("Auth.UserAdd", { name: "app", password: "secret" });
  t.match(await kvadm("abort", plan, `--dir=${home}`), { status: 8, stderr: /users or roles have changed/ });
  await client.call("Auth.UserDelete", { name: "app" });
  const addUser = () => client.call("Auth.UserAdd", { name: "late", password: "secret" });
  await t.rejects(abortMigration(await migrationWith(addUser, plan, home), false), {
    code: "would_lose_writes",
  });
  const deleteUser = () => client.call("Auth.UserDelete", { name: "late" }).catch(() => undefined);
  await until("kvd serves again, and has the user", deleteUser, WAIT_MS);
  // A request that has changed nothing is no obstacle.
  await client.call("KV.DeleteRange", { key: Buffer.from("missing") });
  const failingChange = () =>
    t.rejects(client.call("Auth.UserRevokeRole", { name: "missing", role: "app" }), /user name not found/);
  t.match(await abortMigration(await migrationWith(failingChange, plan, home), false), {
    outcome: "given_up",
    lost: undefined,
  });
});

t.test(
  "an abort keeps a late write, and a rollback above etcd's quota is refused",
  { skip, timeout: 900_000 },
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), "kvd-move-"));
    const etcd = await EtcdCluster.up({ dir, members: 1, flags: ["--quota-backend-bytes=1000000"] });
    const [flags, plan, home] = [join(dir, "flags"), join(dir, "plan"), join(dir, "kvd")];
    const [services, client] = [directoryServices(home), new GrpcClient(etcd.urls[0] ?? "")];
    t.teardown(async () => {
      client.close();
      await services.stopBackup().then(services.stopNode);
      await etcd.down();
      rmSync(dir, { recursive: true });
    });
    const kvadm = (...words: string[]) => runProgram("kvadm", ["move", ...words], { timeoutMs: WAIT_MS });
    writeFileSync(flags, etcd.commands[0]?.join(" ") ?? "");
    withoutHttp(home);
    t.match(await kvadm("plan", flags, `--port=${await freePorts(1)}`, `--out=${plan}`), { status: 0 });
    await etcd.kill(0, "SIGTERM");
    t.match(await kvadm("run", plan, `--dir=${home}`, "--ignore=dry-run"), { status: 0 });
    const key = Buffer.from("late");
    const put = () => client.call("KV.Put", { key, value: new Uint8Array(2 ** 20) });
    const migration = await migrationWith(put, plan, home);
    await t.rejects(abortMigration(migration, false), { code: "would_lose_writes" });
    const read = () => client.call("KV.Range", { key, countOnly: true }).catch(() => undefined);
    t.equal((await until("kvd serves again", read, WAIT_MS)).count, 1);
    const dryRun = (...more: string[]) => kvadm("back", plan, `--dir=${home}`, "--dry-run", ...more);
    t.match(await dryRun(), { status: 8, stderr: /raise its --quota-backend-bytes.*--force/s });
    t.match(await dryRun("--force"), { status: 0, stderr: /warning: .* raise its --quota-backend-bytes/ });
    const { header } = await client.call("KV.DeleteRange", { key: Buffer.from("missing") });
    await services.stopBackup().then(services.stopNode);
    const status = { applied: slot(1), revision: header?.revision ?? 0 };
    t.notOk(
      await hasWritesSince(migration.machine.dataDirectory(), status, migration.job),
      "a request that has changed nothing is no write",
    );
  },
);
