import { X509Certificate } from "node:crypto";
import dns from "node:dns";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { runProgram } from "../../src/cli/shared/program/program.ts";
import { Client } from "../../src/client/client.ts";
import { Operator } from "../../src/client/operator.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { issue } from "../framework/certificates/site.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { FakeTerminal } from "../framework/processes/fake-terminal.ts";
import { runProgram as runChild } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const cluster = await startCluster(t, { dir, isEncrypted: true });
const client = await cluster.client({ timeoutMs: 60_000 });
const spare = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
t.setTimeout(600_000);
await client.put("greeting", "hello");

/** The variables that an init container would have. */
function environmentOf(name: string): Record<string, string> {
  return {
    KVD_ENDPOINTS: cluster.endpoints().join(","),
    KVD_KEY_FILE: cluster.keyFile ?? "",
    KVD_SERVER_NAME: name,
    KVD_MEMBER_ADDRESS: [...cluster.endpoints(), ...spare][Number(name.slice(1)) - 1] ?? "",
    KVD_SERVER_DATA_DIR: join(dir, name),
    KVD_LOST_AFTER: "1ms",
    KVD_TIMEOUT: "2m",
  };
}

/** Starts the command in this process. */
function begin(name: string, ...words: readonly string[]) {
  const terminal = new FakeTerminal(environmentOf(name));
  const ended = runProgram(KVADM, ["member", "join", ...words], terminal).then((status) => ({
    status,
    stdout: terminal.stdout,
    stderr: terminal.stderr,
  }));
  const says = (text: RegExp) => until(`${name} says ${text}`, async () => text.test(terminal.stderr));
  return { ended, says };
}

const joins = (name: string, ...words: readonly string[]) => begin(name, ...words).ended;
const joinsAsChild = (name: string, ...words: readonly string[]) =>
  runChild("kvadm", ["member", "join", ...words], { environment: environmentOf(name), timeoutMs: 150_000 });
const membership = async () => (await client.operator.members()).membership;
const memberOf = async (name: string) => (await membership()).members.find((one) => one.name === name);

async function lose(name: string): Promise<void> {
  await cluster.stop(name);
  rmSync(join(dir, name), { recursive: true });
}

async function startAndVote(name: string): Promise<void> {
  cluster.start(name);
  await until(`${name} votes`, async () => (await memberOf(name))?.role === "voter");
}

t.test("a member that is running, cut off, frozen or restarting is never removed", async (t) => {
  const before = await membership();
  const elsewhere = ["--data-dir", join(dir, "typo")];
  const RUNNING = { status: 8, stderr: /n3 is still running at/ };
  t.match(await joins("n3", ...elsewhere), RUNNING);

  const { status } = Client.prototype;
  const reconnect = () => Object.assign(Client.prototype, { status });
  t.teardown(reconnect);
  Client.prototype.status = function (this: Client, address, options) {
    const isCutOff = address?.port === cluster.addresses()[2]?.port;
    return isCutOff ? Promise.reject(new Error("cut off")) : status.call(this, address, options);
  };
  // On a busy machine the witnesses may be late, and the port gives the reason instead.
  await until("another member vouches for n3", async () =>
    /n[12] is connected to it/.test((await joins("n3", ...elsewhere)).stderr),
  );
  reconnect();

  cluster.pause("n3");
  t.match(await joins("n3", ...elsewhere), { status: 8, stderr: /holds its port/ });
  t.match(await joins("n3", "n3", spare[0] ?? "", ...elsewhere), { status: 8, stderr: /n3 is a member at/ });
  cluster.resume("n3");

  await cluster.stop("n3");
  const { ended, says } = begin("n3", ...elsewhere, "--lost-after", "1h");
  await says(/n3 is down, and will be replaced unless it restarts within 1h/);
  cluster.start("n3");
  t.match(await ended, RUNNING);
  t.same([await membership(), readdirSync(join(dir, "typo"))], [before, []]);
  await cluster.waitForAnswer("n3");
});

t.test("bad input changes nothing", async (t) => {
  const before = await membership();
  t.match(await joins("n4", "--data-dir", join(dir, "n1")), { status: 8, stderr: /holds the node n1/ });
  t.match(await joins("n4", "--data-dir", dir), { status: 8, stderr: /not a kvd data directory/ });
  t.match(await joins("n4", "--ca", join(dir, "typo")), { status: 9 });
  t.match(await joins("n4", "--lost-after", "soon"), { status: 2 });
  t.match(await joins("n9"), { status: 2, stderr: /name and address/ });
  t.same(await membership(), before);
});

t.test("the first member returns after the loss of its volume, and a repeat changes nothing", async (t) => {
  await lose("n1");
  const { status, stdout } = await joinsAsChild("n1", "-o", "json");
  t.equal(status, 0);
  t.match(JSON.parse(stdout), { kind: "member_joined", node: "n1", id: 4, outcome: "replaced" });
  const certificate = new X509Certificate(readFileSync(join(dir, "n1/tls.pem")));
  t.ok(certificate.verify(new X509Certificate(readFileSync(join(dir, "secrets/ca.crt"))).publicKey));
  t.match(readFileSync(join(dir, "secrets/n1.node"), "utf8"), /^# RETIRED/m);

  const UNCHANGED = { status: 0, stdout: /"outcome":"unchanged","changed":false/ };
  t.match(await joins("n1", "-o", "json"), UNCHANGED);
  await startAndVote("n1");
  t.match(await joins("n1", "-o", "json"), UNCHANGED);
  t.equal((await memberOf("n1"))?.id, 4);
  t.equal((await client.status(cluster.addresses()[0]!)).keys, 1);
});

t.test("a run that is interrupted after any step is completed by the next", async (t) => {
  await lose("n2");
  const { changeMembers } = Operator.prototype;
  t.teardown(() => {
    Operator.prototype.changeMembers = changeMembers;
  });
  for (const last of ["remove", "add", "update"]) {
    Operator.prototype.changeMembers = async function (this: Operator, change, options) {
      const view = await changeMembers.call(this, change, options);
      if (change.step.kind === last) throw new Error(`interrupted after ${last}`);
      return view;
    };
    t.match(await joins("n2"), { stderr: new RegExp(`interrupted after ${last}`) });
  }
  Operator.prototype.changeMembers = changeMembers;
  // What a crash leaves while the directory is being written.
  mkdirSync(join(dir, "n2/log.new"));
  writeFileSync(join(dir, "n2/keys"), "half");
  t.match(await joins("n2"), { status: 0 });
  await startAndVote("n2");
  t.equal((await memberOf("n2"))?.id, 5, "the retries use up no ids");
});

t.test("without a quorum it waits and says why, and a member with data need not wait", async (t) => {
  const before = await membership();
  await lose("n3");
  await cluster.stop("n2");
  const { ended, says } = begin("n3");
  await says(/waiting: .*start the missing members.*kvadm recover/);
  const twin = begin("n3");
  await twin.says(/waiting/);
  t.match(await joins("n4", "--timeout", "1s"), { status: 3, stderr: /timed out while waiting/ });
  t.match(await joins("n2"), { status: 0, stdout: /unchanged/ });
  t.same(readdirSync(join(dir, "n3")), []);
  cluster.start("n2");
  const both = await Promise.all([ended, twin.ended]);
  t.match(both, [{ status: 0 }, { status: 0 }]);
  t.equal(both.filter(({ stdout }) => /unchanged/.test(stdout)).length, 1, "only one run creates the node");
  await startAndVote("n3");
  t.equal((await membership()).nextNodeId, before.nextNodeId + 1);
});

t.test("it waits for endpoints that do not resolve yet", async (t) => {
  const { lookup } = dns;
  const found: dns.LookupAddress[] = [];
  const resolveWith = (resolver: unknown): void => {
    Object.assign(dns, { lookup: resolver });
    syncBuiltinESMExports();
  };
  t.teardown(() => resolveWith(lookup));
  resolveWith((host: string, options: dns.LookupAllOptions, done: (...result: unknown[]) => void) =>
    host === "seed.test" ? done(null, found) : lookup(host, options, done),
  );
  const { ended, says } = begin("n4", "--learner", "-E", `seed.test:${cluster.addresses()[0]?.port}`);
  await says(/waiting: the host 'seed.test' cannot be resolved/);
  found.push({ address: "127.0.0.1", family: 4 });
  t.match(await ended, { status: 0, stdout: /^n4 was added.*until kvadm member promote/ });
  t.equal((await memberOf("n4"))?.role, "learner");
});

t.test("a retired directory is kept, while two new members join at the same time", async (t) => {
  const { epoch } = await membership();
  await client.operator.changeMembers({ epoch, step: { kind: "remove", name: "n3" } });
  await until("n3 exits", async () => cluster.list()[2]?.state === "stopped");
  symlinkSync(join(dir, "n3"), join(dir, "link"));
  t.match(await joins("n3", "--data-dir", join(dir, "link")), { status: 9, stderr: /move its contents/ });

  const ended = await Promise.all([joinsAsChild("n3"), joinsAsChild("n5")]);
  t.match(ended, [
    { status: 0, stdout: /^n3 was added/, stderr: /was retired, and is now/ },
    { status: 0, stdout: /^n5 was added/ },
  ]);
  const aside = readdirSync(dir).find((name) => name.startsWith("n3.retired-")) ?? "none";
  t.ok(existsSync(join(dir, aside, "log/data.mdb")));
  await startAndVote("n3");
  t.equal((await memberOf("n5"))?.role, "joining");
});

t.test("a directory that has never started is checked against its name, address and key", async (t) => {
  const own = ["--data-dir", join(dir, "n5")];
  t.match(await joins("n6", ...own), { status: 8, stderr: /holds the node n5, not n6/ });
  // On a busy machine the cluster may not answer in time, and then the command checks nothing.
  const untilSays = (text: RegExp, ...words: readonly string[]) =>
    until(`n5 says ${text}`, async () => text.test((await joins("n5", ...words)).stderr));
  await untilSays(/warning: n5 is a member at .* kvadm member update n5/, "n5", spare[2] ?? "");
  const { id } = (await memberOf("n5")) ?? {};
  t.match(await joins("n5", "--data-dir", join(dir, "twin")), { status: 0, stdout: /^n5 was added/ });
  await untilSays(/was retired, and is now/);
  t.match(await joins("n5"), { status: 0, stdout: /unchanged/ });
  t.equal((await memberOf("n5"))?.id, id);
});

t.test("a certificate from another tool is used, unless it has expired", async (t) => {
  const joinsWith = async (name: string, days: number) => {
    const [file, data] = [join(dir, `${name}.pem`), join(dir, name)];
    const { pem, chain } = issue("server", "n5", undefined, days);
    writeFileSync(file, pem, { mode: 0o600 });
    const { status, stderr } = await joins(
      "n5",
      "--own-settings",
      "--cert",
      file,
      "--key",
      file,
      "--data-dir",
      data,
    );
    t.equal(status, days > 0 ? 0 : 2);
    if (status === 0) t.ok(readFileSync(join(data, "tls.pem"), "utf8").includes(chain));
    return stderr;
  };
  t.notMatch(await joinsWith("valid", 9), /certificate/);
  t.match(await joinsWith("expired", -1), /the certificate expired on \d{4}-/);
});

t.test(
  "root reads its own secrets, and writes as the owner",
  { skip: process.getuid?.() !== 0 && "needs root" },
  async (t) => {
    const [user, home] = [54_321, join(dir, "home")];
    chmodSync(dir, 0o755);
    mkdirSync(home, 0o700);
    chownSync(home, user, user);
    t.match(await joinsAsChild("n6", "--data-dir", join(home, "main")), { status: 0 });
    const owners = readdirSync(home, { recursive: true, encoding: "utf8" }).map(
      (name) => statSync(join(home, name)).uid,
    );
    t.same([...new Set(owners)], [user]);
    t.ok(existsSync(join(home, "main/tls.pem")));
  },
);
