import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { pause } from "../../../../src/system/io/system-timers.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { withClient } from "../../../framework/clusters/with-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { REPOSITORY } from "../../../framework/repository.ts";

const cluster = await sharedCluster(1);
const { kvcli } = cluster;
const withoutStamps = (text: string): string => text.replaceAll(/ +(?:rev|at)=[^\s)]+/g, "");

/** Stores the values, and returns the revision and a time between them and the next change. */
async function store(
  values: Readonly<Record<string, string | Uint8Array>>,
): Promise<readonly [string, string]> {
  let revision = 0;
  await withClient(cluster, async (client) => {
    ({ revision } = await client.putAll(Object.entries(values), { timeoutMs: 30_000 }));
  });
  await pause(5);
  const time = new Date().toISOString();
  await pause(5);
  return [`${revision}`, time];
}

t.test("every read takes --at, and says which revision that is", async (t) => {
  const [revision, at] = await store({ "at/k": "old" });
  await store({ "at/k": "new", "at/l": "new" });
  for (const [line, stdout] of [
    ["get at/k", /^old$/],
    ["ls at/", /^at\/k\n$/],
    ["count at/", /^1\n$/],
    ["range --prefix at/ -o value", /^old\n$/],
    ["export at/", /^{"key":"at\/k","value":"old"}\n$/],
    ["history at/k -o value", /^old\n$/],
    ["watch --prefix at/ --once -o value", /^new\nnew\n$/],
  ] as const) {
    const stderr = `kvcli: ${at} is revision ${revision}\n`;
    t.match(await kvcli(...line.split(" "), "--at", at), { status: 0, stdout, stderr }, line);
  }
  t.match(await kvcli("get", "at/k", "--at", "noon"), { status: 2, stderr: /'noon' is not a time/ });
  t.match(await kvcli("get", "at/k", "--at", at, "--rev", "1"), {
    status: 2,
    stderr: /are mutually exclusive/,
  });
});

t.test("a diff names a change of the final newline", async (t) => {
  const [, from] = await store({ "eol/k": "a" });
  await store({ "eol/k": "a\n" });
  t.match(await kvcli("diff", "eol/", "--from", from), { stdout: /@ the final newline was added\n/ });
});

t.test("a diff shows lines of text, describes binary values, and lets no escape through", async (t) => {
  const long = "line\n".repeat(100);
  const [, from] = await store({ "d/bin": new Uint8Array(100), "d/json": '{"a":1,"b":2}', "d/long": long });
  await kvcli("del", "d/long");
  await store({ "d/bin": "text", "d/json": '{"a":1,"b":3}', "d/\x1b[2J": "\x1b[31m" });
  const { stdout, stderr } = await kvcli("diff", "d/", "--from", from);
  t.strictSame(withoutStamps(stdout).split("\n\n")[0]?.split("\n"), [
    ...["created d/\\x1b[2J", "  + \\x1b[31m"],
    ...[
      "changed d/bin",
      "  - (100 bytes, sha256 cd00e292c5970d3c)",
      "  + (4 bytes, sha256 982d9e3eb996f559)",
    ],
    ...["changed d/json", "    {", '      "a": 1,', '  -   "b": 2', '  +   "b": 3', "    }"],
    ...["deleted d/long", ...Array(40).fill("  - line"), "  @ truncated; --full shows all"],
  ]);
  t.match(stdout, /^2 +changed +\(anonymous\) +\d{4}-/m);
  t.match(stderr, /to restore deleted keys: kvcli restore --prefix d\/ --rev \d+ --if-absent\n/);
  t.equal((await kvcli("diff", "d/long", "--from", from, "--full")).stdout.split("- line").length, 101);
  const lines = (await kvcli("diff", "d/long", "--from", from, "-o", "json")).stdout.trim().split("\n");
  t.match(
    lines.map((line) => JSON.parse(line)),
    [
      {
        kind: "difference",
        change: "deleted",
        key: "d/long",
        time: String,
        before: { value: long },
        after: null,
      },
      { kind: "diff", count: 1, authors: [{ change: "deleted", keys: 1, author: { kind: "anonymous" } }] },
    ],
  );
  t.match((await kvcli("diff", "d/", "--from", from, "--to", from)).stdout, /^0 keys differ/);
});

t.test("a restore shows its plan, and changes nothing without a yes", async (t) => {
  const [revision] = await store({ "r/a": "old", "r/b": "old" });
  await kvcli("del", "r/a");
  await store({ "r/b": "new", "r/c": "new" });
  const argv = ["restore", "--prefix", "r/", "--rev", revision];
  const answered = async (answer: () => Promise<string>) => {
    const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "30s" });
    Object.assign(terminal, { typed: "", ask: answer });
    return { status: await runProgram(KVCLI, argv, terminal), stdout: withoutStamps(terminal.stdout) };
  };
  const plan =
    "put r/a  (deleted)\nput r/b  (changed)\ndelete r/c  (created)\nplan: 2 to put, 1 to delete, 0 to leave\n";
  t.strictSame(await answered(async () => "n"), { status: 2, stdout: plan });
  t.match(await kvcli(...argv), {
    status: 2,
    stderr: /nothing was changed: --yes is required in non-interactive mode/,
  });
  t.match(await kvcli(...argv, "--dry-run", "--yes"), { status: 0 });
  const values = async () => (await kvcli("range", "--prefix", "r/", "-o", "value")).stdout;
  t.equal(await values(), "new\nnew\n");

  const left =
    "leave r/b  (it has changed since the plan)\nrestored: 1 put, 1 deleted, 1 left (1 changed since the plan)\n";
  t.strictSame(await answered(() => store({ "r/b": "later" }).then(() => "y")), {
    status: 1,
    stdout: plan + left,
  });
  t.equal(await values(), "old\nlater\n");
  t.match(await kvcli("restore", "r/b", "--rev", revision, "-y"), {
    status: 0,
    stderr: /to undo this: kvcli restore r\/b --rev/,
  });
  t.match(await kvcli(...argv), { status: 0, stdout: /^nothing to restore/ });
});

t.test("the undo of a restore spares what others wrote before, during and after it", async (t) => {
  const [revision] = await store({ "u/a": "old", "u/b": "old", "u/c": "old" });
  await store({ "u/a": "new", "u/b": "new" });
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "30s" });
  Object.assign(terminal, { typed: "", ask: () => store({ "u/c": "during" }).then(() => "y") });
  await runProgram(KVCLI, ["restore", "--prefix", "u/", "--rev", revision], terminal);
  await store({ "u/b": "after", "u/d": "after" });
  const [, undo = ""] = /to undo this: kvcli (.*)/.exec(terminal.stderr) ?? [];
  t.match(await kvcli(...undo.split(" "), "--yes"), { status: 0 });
  t.equal((await kvcli("range", "--prefix", "u/", "-o", "value")).stdout, "new\nafter\nduring\nafter\n");
  t.match(await kvcli("restore", "u/a", "--rev", revision, "--only", "9-3"), { status: 2, stderr: /42-45/ });
});

t.test("--at reads the forms of logs, and refuses a local time that occurs twice", async (t) => {
  await store({ dated: "old" });
  const at = (time: string) => {
    const env = { ...process.env, KVD_ENDPOINTS: cluster.endpoints().join(","), TZ: "Europe/Berlin" };
    const program = join(REPOSITORY, "bin/kvcli");
    return spawnSync(program, ["get", "dated", "--at", time, "--timeout", "30s"], { env, encoding: "utf8" });
  };
  t.match(at(`@${Date.now() / 1000}`), { status: 0, stdout: /old/ });
  t.match(at("2025-10-26 02:30"), { status: 2, stderr: /occurs twice.*\+02:00 or .*\+01:00/ });
});

t.test("a range delete prints a command that a shell can run to undo it", async (t) => {
  for (const [key, ...range] of [
    ["it's $HOME/k", "--prefix", "it's $HOME/"],
    ["-\n\\k", "--prefix", "2d0a5c", "-k", "hex"],
    ["m", "--range", "l", "n"],
  ] as const) {
    await store({ [key]: "old" });
    const { stdout, stderr } = await kvcli("del", ...range, "--yes");
    t.match(stdout, /^1 key deleted {2}rev=\d+\n$/);
    const [, line = ""] = present(/^kvcli: to undo this: kvcli (.*)\n$/.exec(stderr) ?? undefined, stderr);
    const words = execFileSync("sh", ["-c", `printf '%s\\n' ${line}`], { encoding: "utf8" })
      .trimEnd()
      .split("\n");
    t.match(await kvcli(...words, "--yes"), { status: 0, stdout: /^restored: 1 put/m }, line);
  }
});

t.test("the history of a deleted key shows its last value, however old that was", async (t) => {
  const [revision] = await store({ gone: "old" });
  await withClient(cluster, async (client) => void (await client.compact(Number(revision))));
  await kvcli("del", "gone");
  t.equal(withoutStamps((await kvcli("history", "gone")).stdout), "delete gone  previous=old\n");
});

t.test("a restore leaves Kubernetes to kvcli kube, except for the deleted objects of one kind", async (t) => {
  const keys = ["/registry/configmaps/shop/a", "/registry/persistentvolumes/v", "/registry/my-app/a"];
  const [revision] = await store(Object.fromEntries(keys.map((key) => [key, "old"])));
  await kvcli("del", ...keys);
  await kvcli("put", "/registry/configmaps/shop/b", "new");
  const restore = (prefix: string, ...more: string[]) =>
    kvcli("restore", "--prefix", prefix, "--rev", revision, "--yes", ...more);
  for (const [prefix, ...more] of [
    ["/registry/", "--if-absent"],
    ["/registry/persistentvolumes/"],
    ["/registry/configmaps/"],
  ] as const)
    t.match(await restore(prefix, ...more), { status: 2, stderr: /use kvcli kube restore/ }, prefix);
  t.match(await kvcli("count", "/registry/", "-o", "value"), { stdout: "1\n" });
  t.match(await restore("/registry/configmaps/shop/", "--if-absent"), {
    status: 0,
    stdout: /restored: 1 put/,
  });
  t.match(await restore("/registry/my-app/"), { status: 0, stdout: /restored: 1 put/ });
  t.match(await restore("/registry/", "--force"), { status: 0, stdout: /restored: 1 put, 1 deleted/ });
});

t.test("an age counts back from the cluster's time, whatever this machine's clock says", async (t) => {
  const { now } = Date;
  t.teardown(() => void Object.assign(Date, { now }));
  await store({ "age/k": "good" });
  await pause(1500);
  const damagedMs = now();
  await store({ "age/k": "damaged" });
  for (const skewMs of [10_000, -3_600_000]) {
    Date.now = () => now() + skewMs;
    const at = `${now() - damagedMs + 1500}ms`;
    t.match(await kvcli("get", "age/k", "--at", at), { status: 0, stdout: /^good$/ }, `${skewMs} ms`);
  }
  Date.now = () => now() + 120_000;
  const soon = `${new Date(now() + 60_000).toISOString().slice(11, 19)}Z`;
  t.match(await kvcli("get", "age/k", "--at", soon), { status: 2, stderr: /correct the clock/ }, "two days");
});
