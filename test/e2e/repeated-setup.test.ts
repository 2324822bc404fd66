import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVD } from "../../src/cli/kvd.ts";
import { type Program, runProgram } from "../../src/cli/shared/program/program.ts";
import { formatToken, newToken } from "../../src/system/io/principal-token.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { FakeTerminal } from "../framework/processes/fake-terminal.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true });
const [endpoint = ""] = cluster.endpoints();
let second: ChildProcess | undefined;
t.teardown(() => stopSecond());

const SLOW = { timeout: 300_000 };
const CHANGED = { status: 0, changed: true };
const SAME = { status: 0, changed: false };
const DIFFERS = { status: 8, output: /"differs"/ };
const at = (name: string) => join(dir, name);
const textOf = (name: string) => readFileSync(at(name), "utf8");

/** `@` stands for the test's directory. */
async function run(program: Program, line: string) {
  const terminal = new FakeTerminal();
  const status = await runProgram(program, `${line} -o json`.replaceAll("@", dir).split(" "), terminal);
  return {
    ...(status === 0 && JSON.parse(terminal.stdout)),
    status,
    output: terminal.stdout + terminal.stderr,
  };
}

const kvadm = (line: string) =>
  run(KVADM, `${line} -E ${endpoint} --key-file @/secrets/admin.key --timeout 60s`);

function startSecond(): void {
  const words = [join(REPOSITORY, "bin/kvd"), "start", "--data-dir", at("n2"), "--http-listen", "off"];
  second = spawn(process.execPath, words, { stdio: "ignore" });
}

async function stopSecond(): Promise<void> {
  if (second?.kill("SIGKILL")) await once(second, "exit");
}

t.test("cluster new keeps what it has made, and refuses other members", async (t) => {
  const make = (words: string) => kvadm(`cluster new ${words} --if-missing`);
  writeFileSync(at("plain.yaml"), "");
  for (const place of ["--out @/prod", "-f @/plain.yaml"]) {
    const first = await make(`a=127.0.0.1 b=127.0.0.2 ${place}`);
    t.match(first, CHANGED);
    for (const name of ["a", "b"]) rmSync(at(`prod/${name}.node`), { force: true });
    t.match(await make(`b=127.0.0.2 a=127.0.0.1 ${place}`), { ...SAME, cluster_id: first.cluster_id });
    t.match(await make(`a=127.0.0.1 ${place}`), DIFFERS);
    t.match(await make(`a=127.0.0.1 b=127.0.0.3 ${place}`), DIFFERS);
  }
  for (const other of ["--host kv.example", "--ca @/secrets"])
    t.match(await make(`a=127.0.0.1 b=127.0.0.2 --out @/prod ${other}`), DIFFERS);
  writeFileSync(at("prod/admin.key"), "");
  t.match(await make("a=127.0.0.1 b=127.0.0.2 --out @/prod"), DIFFERS);
});

t.test("member add and init can be repeated at each stage, and never shut the node out", SLOW, async (t) => {
  const address = endpoint.replace("127.0.0.1", "127.0.0.2");
  const add = (more = " --if-missing") => kvadm(`member add n2 ${address} --learner --out @/n2.node${more}`);
  const init = (file = "n2.node") => run(KVD, `init @/${file} --data-dir @/n2 --if-missing`);
  const first = await add();
  t.match([first, await init()], [CHANGED, CHANGED]);
  t.match([await add(), await init()], [{ ...SAME, file: at("n2.node") }, SAME]);
  t.match(await add(""), { status: 0, epoch: first.epoch }, "the key stays without the option, too");
  t.match(await kvadm("member add n2 127.0.0.2:1 --learner --if-missing"), DIFFERS);
  t.match(await kvadm(`member add n2 ${address} --if-missing`), DIFFERS);

  renameSync(at("n2.node"), at("lost.node"));
  t.match(await add(), CHANGED);
  startSecond();
  const promote = () => kvadm("member promote n2 --dry-run");
  await until("n2 runs with its old key", async () => /current key/.test((await promote()).output));
  t.match(await add(), { ...SAME, file: at("n2.node"), remedy: /n2\.node to .* restart/ });
  await stopSecond();
  t.match(await init(), { outcome: "updated" });
  const keys = textOf("n2/keys");
  startSecond();
  await until("n2 may vote", async () => (await promote()).status === 0);
  t.match([await add(), await init()], [{ ...SAME, file: null }, SAME]);
  await stopSecond();

  rmSync(at("n2.node"));
  t.match(await add(), { ...SAME, file: null }, "a learner that is down keeps its key");
  t.match(await add(""), { status: 8, output: /n2 has already run/ });
  t.match(await init("lost.node"), SAME);
  t.same([textOf("n2/keys"), existsSync(at("n2.node"))], [keys, false]);
  t.match(await kvadm(`member add n1 ${endpoint} --if-missing`), { ...SAME, role: "voter" });
  t.match(await kvadm("member promote n1"), SAME);
  t.match(await kvadm("member remove n2"), CHANGED);
});

t.test("each other verb of a set-up changes something only the first time", SLOW, async (t) => {
  await kvadm("snapshot save @/now.snap");
  const restore = "snapshot restore @/now.snap --cluster @/plain.yaml --data-dir @/back --if-missing --node";
  for (const line of [
    "key create --id web --prefix a/ --prefix b/ --read c/ --out @/web.key --cert @/web.pem --if-missing",
    "key update web --role read-only",
    "cert issue web --out @/second.pem --if-missing",
    "cert renew --host kv.example --if-missing",
    "cert new-authority --ca @ --if-missing",
    "config set audit 2000",
    "config set leaders n1",
    "config set lease 250ms",
    "shard create users/ --groups 1 --if-missing",
    `${restore} a`,
  ])
    t.match([await kvadm(line), await kvadm(line)], [CHANGED, SAME], line);
  for (const line of [
    "key create --id web",
    "cert issue admin --out @/web.pem",
    "cert issue web --out @/web.pem --ca @",
    "shard create users/ --groups 2",
  ])
    t.match(await kvadm(`${line} --if-missing`), DIFFERS, line);
  t.match(await kvadm("cert renew --ca @ --if-missing"), { status: 8 });
  t.match(await kvadm(`${restore} b`), { status: 8 });
  t.match(await kvadm("cluster secure --if-missing"), SAME);
  const { public_key } = await run(KVD, "key new @/own --if-missing");
  t.match(await run(KVD, "key new @/own --if-missing"), { ...SAME, public_key });
});

t.test("key create finishes an interrupted run, but revives no revoked token", SLOW, async (t) => {
  const create = () => kvadm("key create --id job --out @/job.key --if-missing");
  await create();
  const token = textOf("job.key");
  renameSync(at("job.key"), at("aside"));
  t.match(await create(), DIFFERS, "the token is lost");
  renameSync(at("aside"), at("job.key.new"));
  t.match([await create(), textOf("job.key")], [CHANGED, token], "it ended after the cluster's answer");
  await kvadm("key revoke job");
  t.match(await create(), DIFFERS);
  renameSync(at("job.key"), at("job.key.new"));
  t.match([await create(), textOf("job.key")], [CHANGED, token], "it ended before its request");
});

t.test("key create leaves no waiting certificate of an interrupted run", SLOW, async (t) => {
  const create = () => kvadm("key create --id app --out @/app.key --cert @/app.pem --if-missing");
  await create();
  for (const hasArrived of [true, false]) {
    for (const name of ["app.key", "app.pem"]) renameSync(at(name), at(`${name}.new`));
    if (!hasArrived) await kvadm("key revoke app");
    t.match([await create(), await create(), existsSync(at("app.pem.new"))], [CHANGED, SAME, false]);
  }
});

t.test("no command replaces the keys of a CA or a node, or the key that it uses", SLOW, async (t) => {
  for (const name of [
    "secrets/ca.key",
    "secrets/admin.key",
    "secrets/ca.crt",
    "n2/tls.pem",
    "n2/keys",
    "own",
  ]) {
    const before = textOf(name);
    for (const verb of ["member add n9 127.0.0.9 --out", "key rotate web --out", "key rotate web --cert"])
      t.match(await kvadm(`${verb} @/${name}`), DIFFERS, `${verb} ${name}`);
    t.equal(textOf(name), before);
  }
  t.notMatch((await kvadm("member ls")).output, /n9/);
  writeFileSync(at("empty"), "");
  t.match(await kvadm("key rotate web --out @/empty --cert @/web.pem"), CHANGED);
});

t.test("secrets can pass through one file, and each replaced one is kept", SLOW, async (t) => {
  const rotate = (id: string) => kvadm(`key rotate ${id} --out @/pass.key --cert @/pass.pem`);
  const files = (suffix = "") => ["pass.key", "pass.pem"].map((name) => textOf(name + suffix));
  await rotate("web");
  t.notMatch((await rotate("web")).output, "warning", "a principal's own secret needs no copy");
  const web = files();
  t.match([await rotate("nobody"), files()], [{ status: 1 }, web], "a failure moves nothing");
  t.match(await rotate("job"), { ...CHANGED, output: /kept in .*pass\.key\.replaced-1/ });
  const job = files();
  t.match(await rotate("web"), CHANGED);
  t.same([files(".replaced-1"), files(".replaced-2")], [web, job]);

  const add = `member add n9 ${endpoint.replace("127.0.0.1", "127.0.0.9")} --learner --out @/lost.node`;
  const node = textOf("lost.node");
  t.match([await kvadm(`${add} --dry-run`), textOf("lost.node")], [{ status: 0 }, node]);
  t.match([await kvadm(add), textOf("lost.node.replaced-1")], [CHANGED, node]);
  t.match(await kvadm("member remove n9"), CHANGED);
});

t.test("init --cluster --if-missing refuses another node's directory", async (t) => {
  const init = (name: string) =>
    run(KVD, `init --cluster @/plain.yaml --node ${name} --data-dir @/first --if-missing`);
  t.match(await init("a"), CHANGED);
  t.match(await init("b"), { status: 8, output: /holds a node other than b/ });
  t.match(await init("a"), SAME);
});

t.test("an admin's rotation of its own key can be repeated after each step", SLOW, async (t) => {
  const rotate = () => kvadm("key rotate admin --out @/next.key --cert @/next.pem");
  const token = `${formatToken(newToken("admin", 2))}\n`;
  writeFileSync(at("next.key.new"), token, { mode: 0o600 });
  t.match([await rotate(), textOf("next.key")], [CHANGED, token], "it ended before its request");
  for (const name of ["next.key", "next.pem"]) renameSync(at(name), at(`${name}.new`));
  t.match(await kvadm("key rotate admin --out @/next.key --cert @/absent/next.pem"), { status: 9 });
  t.match([await rotate(), textOf("next.key")], [CHANGED, token], "it ended after the cluster's answer");
  t.match(await rotate(), CHANGED, "it had finished");
  const check = `cert issue admin --out @/next.pem --ca @/secrets --if-missing -E ${endpoint}`;
  t.match(await run(KVADM, `${check} --key-file @/next.key --timeout 60s`), SAME);
});
