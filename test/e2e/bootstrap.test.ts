// The Helm chart's pods as plain processes: `member join`, and then `kvd start`.

import type { ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse } from "yaml";
import { formatToken, newToken } from "../../src/system/io/principal-token.ts";
import { openUdpNetwork } from "../../src/system/io/udp-network.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { endChild, scratchDirectory, startChild } from "../framework/processes/processes.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { until } from "../framework/until.ts";

const dir = scratchDirectory();
const admin = join(dir, "admin");
const snapshot = join(dir, "kvd.snap");
const ports = await freePorts(3);
const endpoints = ports.map((port) => `127.0.0.1:${port}`);
t.setTimeout(600_000);

const kvadm = (environment: Record<string, string>, ...words: readonly string[]) =>
  runProgram("kvadm", words, { environment, timeoutMs: 60_000 });
const ACCESS = { KVD_ENDPOINTS: endpoints.join(), KVD_KEY_FILE: join(admin, "admin.key") };
const kvcli = (...words: readonly string[]) =>
  runProgram("kvcli", [...words, "--timeout", "60s"], { environment: ACCESS, timeoutMs: 90_000 });

class Pod {
  readonly volume: string;
  readonly data: string;
  readonly #own: Record<string, string>;
  readonly environment: Record<string, string>;
  log = "";
  #child: ChildProcess | undefined;

  constructor(ordinal: number) {
    this.volume = join(dir, `volume-${ordinal}`);
    this.data = join(this.volume, "main");
    this.#own = { KVD_SERVER_NAME: `kvd-${ordinal}`, KVD_SERVER_DATA_DIR: this.data };
    this.environment = {
      ...ACCESS,
      ...this.#own,
      KVD_MEMBER_ADDRESS: endpoints[ordinal] ?? "",
      KVD_MEMBER_HOSTS: "kvd.example",
      KVD_ADMIN_SECRET: "shop-admin",
      KVD_LOST_AFTER: "1ms",
    };
  }

  start(...flags: readonly string[]): void {
    this.log = "";
    mkdirSync(this.volume, { recursive: true });
    this.#run("kvadm", ["member", "join", "--own-settings", "--wait-for-key"], this.environment).once(
      "exit",
      (status) => status === 0 && this.#run("kvd", ["start", "--http-listen=off", ...flags], this.#own),
    );
  }

  async stop(): Promise<void> {
    if (this.#child !== undefined) await endChild(this.#child);
  }

  async loseVolume(): Promise<void> {
    await this.stop();
    rmSync(this.volume, { recursive: true });
    this.start();
  }

  says(text: RegExp): Promise<unknown> {
    return until(`${this.volume} says ${text}`, async () => text.test(this.log));
  }

  bootstrap(...words: readonly string[]) {
    return kvadm(this.environment, "cluster", "bootstrap", ...words);
  }

  #run(program: string, words: readonly string[], env: Record<string, string>): ChildProcess {
    this.#child = startChild([process.execPath, join(REPOSITORY, "bin", program), ...words], { env });
    this.#child.stderr?.on("data", (text) => {
      this.log += text;
    });
    return this.#child;
  }
}

const pods = [new Pod(0), new Pod(1), new Pod(2)] as const;
const [first, second, third] = pods;
const onAll = (act: (pod: Pod) => Promise<unknown>) => Promise.all(pods.map(act));
t.teardown(() => onAll((pod) => pod.stop()));

/** As the kubelet does, all files at once. */
function mountSecret({ stringData }: { readonly stringData: Record<string, string> }): void {
  mkdirSync(admin);
  for (const name of ["ca.crt", "ca.key", "admin.key"])
    writeFileSync(join(admin, name), stringData[name] ?? "", { mode: 0o440 });
}

async function untilThreeVote(): Promise<void> {
  await onAll((pod) => pod.says(/started/));
  await until("three members vote", async () => {
    const { stdout } = await kvadm(ACCESS, "member", "ls", "-o", "json");
    return stdout.match(/"role":"voter"/g)?.length === 3;
  });
}

t.test("empty nodes wait, and bad input creates nothing", async (t) => {
  first.start("--disk-quota=7GiB");
  for (const pod of [second, third]) pod.start();
  await onAll((pod) => pod.says(/waiting: there is no admin key.*kvadm cluster bootstrap/));
  writeFileSync(snapshot, "not a snapshot");
  t.match(await first.bootstrap("--snapshot", snapshot), { status: 7, stdout: /^$/ });
  t.match(await first.bootstrap("no name!"), { status: 2, stdout: /^$/ });
  t.match(await first.bootstrap("--host", "https://kvd"), { status: 2, stdout: /^$/ });
  t.match(await first.bootstrap("--quiet"), { status: 2, stderr: /only copy/ });
  t.match(await second.bootstrap(), { status: 8, stdout: /^$/, stderr: /only the node at the first/ });
  const frozen = await openUdpNetwork({ host: "127.0.0.1", port: ports[0] ?? 0 });
  t.match(
    await first.bootstrap(),
    { status: 8, stderr: /a node is running at/ },
    "a silent node holds the port",
  );
  frozen.close();
  t.same(
    pods.map(({ data }) => readdirSync(data)),
    [[], [], []],
  );
  rmSync(snapshot);
});

t.test("one bootstrap prints the Secret with which the others join", async (t) => {
  const { status, stdout } = await first.bootstrap();
  t.equal(status, 0);
  t.match(parse(stdout), { apiVersion: "v1", kind: "Secret", metadata: { name: "shop-admin" } });
  await first.says(/started/);
  t.match(await second.bootstrap(), { status: 8, stderr: /a node is running at/ }, "also without a key");
  const wrong = join(dir, "wrong.key");
  writeFileSync(wrong, formatToken(newToken("admin")), { mode: 0o600 });
  const words = ["member", "join", "--data-dir", join(dir, "other"), "--key-file", wrong, "--timeout", "5s"];
  await until("a wrong key is not taken for a lost cluster", async () =>
    (await kvadm(second.environment, ...words)).stderr.includes(`waiting: ${endpoints[0]} `),
  );
  mountSecret(parse(stdout));
  await untilThreeVote();
  t.match(await kvcli("put", "greeting", "hello"), { status: 0 });
  for (const { data } of pods) {
    t.ok(new X509Certificate(readFileSync(join(data, "tls.pem"))).checkHost("kvd.example"));
    t.notOk(existsSync(join(data, "inherited.yaml")), "the first member's quota is not inherited");
  }
});

t.test("after the loss of a majority, nothing starts until the survivor's data is recovered", async (t) => {
  await until("kvd-2 leads", async () => (await kvadm(ACCESS, "failover", "--to", "kvd-2")).status === 0);
  t.match(await kvcli("put", "greeting", "hello again"), { status: 0 });
  await Promise.all([first.loseVolume(), second.loseVolume()]);
  await first.says(/if a majority is permanently lost, see kvadm recover/);
  t.match(await first.bootstrap(), { status: 8, stderr: /a node is running at/ });

  writeFileSync(join(third.data, "retired"), "");
  await third.stop();
  third.start();
  await third.says(/no member responds/);
  const retired = /is now (\S+);/.exec(third.log)?.[1] ?? "";
  t.match(await kvadm({}, "recover", retired, "--out", snapshot, "--unsafe"), { status: 0 });
  t.match(await first.bootstrap("--snapshot", snapshot), { status: 0, stdout: /^$/, stderr: /1 keys/ });
  await untilThreeVote();
  t.match(await kvcli("get", "greeting"), { stdout: /hello again/ });
  t.ok(existsSync(join(retired, "log/data.mdb")));
});

t.test("a directory from before the recovery does not start beside the new cluster", async (t) => {
  const old = join(third.volume, readdirSync(third.volume).find((name) => name.includes("retired")) ?? "");
  rmSync(join(old, "retired"));
  // On a busy machine the cluster may not answer in time, and then the command succeeds.
  const { stderr } = await until("the command refuses", async () => {
    const ended = await kvadm(third.environment, "member", "join", "--data-dir", old);
    return ended.status === 8 && ended;
  });
  t.match(stderr, /holds a node of the cluster \w+, but the cluster at the endpoints is/);
  t.notOk(existsSync(join(old, "retired")));
});

t.test("after the loss of all volumes, only a restore starts a cluster", async (t) => {
  await onAll((pod) => pod.stop());
  await onAll((pod) => pod.loseVolume());
  await onAll((pod) => pod.says(/no member responds.*restore a backup/));
  t.match(await first.bootstrap(), { status: 8, stdout: /^$/, stderr: /restore it with --snapshot/ });

  rmSync(admin, { recursive: true });
  const { stdout } = await first.bootstrap("--snapshot", snapshot, "-o", "json");
  t.match(JSON.parse(stdout), { kind: "cluster_bootstrapped", node: "kvd-0", keys: 1 });
  mountSecret(JSON.parse(stdout).secret);
  await untilThreeVote();
  t.match(await kvcli("get", "greeting"), { stdout: /hello again/ }, "a lost admin key is replaced");
});

t.test("a member that was removed while it was stopped joins again, and keeps its old data", async (t) => {
  await second.stop();
  t.match(await kvadm(ACCESS, "member", "remove", "kvd-1", "--timeout", "50s"), { status: 0 });
  second.start();
  await untilThreeVote();
  t.match(readdirSync(second.volume).sort(), ["main", /^main\.retired-/]);
});

t.test("members with data start without the admin Secret, and their directories stay", async (t) => {
  await onAll((pod) => pod.stop());
  rmSync(admin, { recursive: true });
  for (const pod of pods) pod.start();
  await onAll((pod) => pod.says(/started/));
  const { stdout } = await runProgram("kvcli", ["get", "greeting", "--timeout", "60s"], {
    environment: { KVD_SERVER_DATA_DIR: first.data },
    timeoutMs: 90_000,
  });
  t.match(stdout, /hello again/);
});
