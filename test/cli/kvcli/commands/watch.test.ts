import { readdirSync, readFileSync, readlinkSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { getCommand } from "../../../../src/cli/kvcli/commands/get.ts";
import { historyCommand } from "../../../../src/cli/kvcli/commands/history.ts";
import { watchCommand } from "../../../../src/cli/kvcli/commands/watch.ts";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { Arguments } from "../../../../src/cli/shared/program/command.ts";
import { runProgram } from "../../../../src/cli/shared/program/program.ts";
import { SharedClients } from "../../../../src/cli/shared/session/shared-clients.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";
import { tempDirectory } from "../../../framework/scope.ts";
import { until } from "../../../framework/until.ts";

const dir = tempDirectory(t);
const cluster = await sharedCluster(1);

function start(argv: readonly string[]) {
  const environment = { ...process.env, KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "20s" };
  const terminal = new FakeTerminal(environment);
  return { terminal, status: runProgram(KVCLI, argv, terminal) };
}

const { kvcli } = cluster;

/** The revision that the changes of a test come after. */
async function currentRevision(): Promise<number> {
  const { stdout } = await kvcli("put", "mark", "1", "-o", "value");
  return Number(stdout);
}

t.test("changes are printed from a revision on, one per line", async (t) => {
  const from = `${(await currentRevision()) + 1}`;
  await kvcli("put", "app/a", "one");
  await kvcli("mput", "app/b=x", "app/c=two words");
  await kvcli("del", "app/a");
  const once = await kvcli("watch", "--prefix", "app/", "--from", from, "--once");
  t.match(once, {
    status: 0,
    stdout: /^put app\/a {2}rev=\d+ {2}version=1 {2}at=[\d-]{10}T[\d:.]{12}Z {2}value=one\n$/,
  });
  const second = `${Number(from) + 1}`;
  const both = await kvcli("watch", "--prefix", "app/", "--from", second, "--once");
  t.match(both.stdout, /^put app\/b .*\nput app\/c .* {2}value=two words\n$/, "a revision is told whole");
  const gone = await kvcli("watch", "app/a", "--from", second, "--once", "--prev");
  t.match(gone.stdout, /^delete app\/a {2}rev=\d+ {2}at=\S+Z {2}previous=one\n$/);
  const json = await kvcli("watch", "app/a", "--from", from, "--once", "-o", "json");
  t.match(JSON.parse(json.stdout), { kind: "change", v: 1, change: "put", key: "app/a", value: "one" });
  const value = await kvcli("watch", "app/a", "--from", from, "--once", "-o", "value");
  t.equal(value.stdout, "one\n");
});

t.test("a watch receives changes made after it started", async (t) => {
  const { terminal, status } = start(["watch", "live", "--once", "--progress"]);
  while (!terminal.stdout.includes("progress")) await new Promise(setImmediate);
  await kvcli("put", "live", "1");
  t.equal(await status, 0);
  t.match(terminal.stdout, /^(?:progress {2}rev=\d+\n)+put live .*value=1\n$/);
});

t.test("a command is run for each change, and its failure ends the watch", async (t) => {
  const from = `${(await currentRevision()) + 1}`;
  await kvcli("put", "-k", "escaped", "x/\\xff", "bytes");
  await kvcli("put", "x/t", "text");
  await kvcli("del", "x/t");
  const script = 'echo "$KVD_EVENT/$KVD_KEY/$KVD_KEY_B64/$KVD_VERSION"; cat; test $KVD_EVENT = put';
  const run = await kvcli("watch", "--prefix", "x/", "--from", from, "--exec", script);
  t.equal(run.status, 9);
  t.equal(run.stdout, "put//eC///1\nbytesput/x/t/eC90/1\ntextdelete/x/t/eC90/\n");
  t.match(run.stderr, /exited with code 1 at revision (\d+); resume with --from \1/);
  const quiet = await kvcli("watch", "x/t", "--from", from, "--once", "--exec", "kill -9 $$");
  t.match(quiet.stderr, /was terminated by SIGKILL/);
});

t.test("a watch resumes inside a revision from a printed cursor, or from a failed command", async (t) => {
  const from = `${(await currentRevision()) + 1}`;
  await kvcli("mput", "cut/a=1", "cut/b=2", "cut/c=3");
  const watch = (...args: string[]) => kvcli("watch", "--prefix", "cut/", "--once", ...args);
  const [first = ""] = (await watch("--from", from, "-o", "json")).stdout.split("\n");
  t.equal((await watch("--cursor", JSON.parse(first).cursor, "-o", "value")).stdout, "2\n3\n");
  const { stderr } = await watch("--from", from, "--exec", "test $KVD_KEY != cut/c");
  const cursor = /resume with --cursor (\S+)/.exec(stderr)?.[1] ?? "";
  t.equal((await watch("--cursor", cursor, "-o", "value")).stdout, "3\n");
});

t.test("--write mirrors a value to a file from the start, and a delete keeps the file", async (t) => {
  const file = join(dir, "app.cfg");
  const link = join(dir, "link.cfg");
  writeFileSync(file, "old", { mode: 0o640 });
  symlinkSync("app.cfg", link);
  await kvcli("put", "file/cfg", "one");
  for (const [change, exitCode, printed] of [
    [["put", "file/cfg", "two"], 0, "put one\nput two\n"],
    [["del", "file/cfg"], 9, "put two\ndelete two\n"],
  ] as const) {
    const { terminal, status } = start([
      ...["watch", "file/cfg", "--write", link, "--once"],
      ...["--exec", `echo "$KVD_EVENT $(cat '${file}')"; test $KVD_EVENT = put`],
    ]);
    while (!terminal.stdout.includes("put")) await new Promise(setImmediate);
    await kvcli(...change);
    t.strictSame([await status, terminal.stdout], [exitCode, printed]);
  }
  t.equal(readFileSync(link, "utf8"), "two");
  t.equal(statSync(file).mode & 0o777, 0o640);
  t.equal(readlinkSync(link), "app.cfg");
  t.same(readdirSync(dir).sort(), ["app.cfg", "link.cfg"], "and nothing is left beside it");
});

t.test("--write says so if the key does not exist", async (t) => {
  const argv = ["watch", "file/late", "--write", join(tempDirectory(t), "late.cfg")];
  const { terminal, status } = start([...argv, "--once"]);
  await until("the note appears", async () => terminal.stderr !== "");
  await kvcli("put", "file/late", "one");
  t.equal(await status, 0);
  t.match(terminal.stderr, /^kvcli: the key does not exist[^\n]*\n$/);
  const again = start([...argv, "--progress", "--once"]);
  await until("the watch is ready", async () => again.terminal.stdout.includes("progress"));
  await kvcli("put", "file/late", "two");
  t.equal(await again.status, 0);
  t.equal(again.terminal.stderr, "");
});

t.test("--now marks the end of the listing, and signals readiness", async (t) => {
  await kvcli("mput", "live/a=1", "live/b=2");
  const now = ["watch", "--prefix", "live/", "--now"];
  t.match(await kvcli(...now, "--exec", "echo $KVD_ENDS_REVISION; [ $KVD_KEY = live/a ]"), {
    stdout: /^0\n1\n$/,
    stderr: /resume with --now/,
  });
  const debounced = await kvcli(...now, "--debounce", "1ms", "--exec", "echo $KVD_KEY; false");
  t.equal(debounced.stdout, "live/b\n");
  const { terminal, status } = start([...now, "--once", "--progress", "-o", "json"]);
  while (!terminal.stdout.includes("progress")) await new Promise(setImmediate);
  await kvcli("put", "live/a", "3");
  await status;
  t.match(terminal.stdout, /"ends_revision":false.*\n.*"ends_revision":true.*\n.*"ready":true/);
});

t.test("current values come first, then each change once", async (t) => {
  await kvcli("mput", "now/a=1", "now/b=2");
  const { terminal, status } = start(["watch", "--prefix", "now/", "--now", "--once", "-o", "value"]);
  while (!terminal.stdout.includes("2\n")) await new Promise(setImmediate);
  await kvcli("put", "now/a", "3");
  t.equal(await status, 0);
  t.equal(terminal.stdout, "1\n2\n3\n");
  t.match(await kvcli("watch", "now/a", "--now", "--from", "3"), { status: 2 });
  t.match(await kvcli("watch", "--prefix", "now/", "--write", "x", "--from", "3"), {
    status: 2,
    stderr: /--from cannot be used with --write/,
  });
});

t.test("a watch and an observer end at their timeout", async (t) => {
  const [watch, once, observer] = await Promise.all([
    kvcli("watch", "--prefix", "", "--progress", "--timeout", "2s"),
    kvcli("watch", "unchanged", "--once", "--timeout", "2s"),
    kvcli("elect", "--observe", "office", "--timeout", "2s"),
  ]);
  t.match(watch, { status: 0, stdout: /^progress {2}rev=\d+\n/, stderr: "" });
  t.match(once, { status: 1, stdout: "", stderr: /timed out waiting for a change/ });
  t.match(observer, { status: 0, stdout: "nobody\n", stderr: "" });
});

t.test("a watch from a future revision says so", async (t) => {
  const at = await currentRevision();
  const [ahead, next] = await Promise.all(
    [at + 2, at + 1].map((from) => kvcli("watch", "mark", "--from", `${from}`, "--timeout", "2s")),
  );
  t.match(ahead, { status: 0, stderr: `warning: waiting for revision ${at + 2}; the store is at ${at}\n` });
  t.match(next, { status: 0, stderr: "" });
});

t.test("a session command that is canceled before it starts exits immediately", async (t) => {
  const clients = new SharedClients();
  const lines = [
    ["watch", "a"],
    ["watch", "a", "--from", "9999"],
    ["wait", "never"],
    ["elect", "--observe", "a"],
  ];
  for (const line of lines) {
    const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(",") });
    const session = { clients, interrupt: AbortSignal.abort() };
    t.equal(await runProgram(KVCLI, line, terminal, session), 130, line.join(" "));
    t.equal(terminal.stderr, "kvcli: interrupted\n");
  }
  const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(",") });
  const line = new AbortController();
  const observing = runProgram(KVCLI, ["elect", "--observe", "a"], terminal, {
    clients,
    interrupt: line.signal,
  });
  while (!terminal.stdout.includes("nobody")) await new Promise(setImmediate);
  line.abort();
  t.equal(await observing, 130, "and while it runs");
  clients.close();
});

t.test("Ctrl-C ends a watch with exit code 130", async (t) => {
  const { terminal, status } = start(["watch", "--prefix", "", "--progress"]);
  while (!terminal.stdout.includes("progress")) await new Promise(setImmediate);
  process.emit("SIGINT");
  t.equal(await status, 130);
});

t.test("in a session, a watch ends when its command is interrupted", async (t) => {
  const clients = new SharedClients();
  const line = new AbortController();
  const { terminal } = start(["version"]);
  const args = new Arguments({ key: "in session", progress: true });
  const running = watchCommand.run?.({
    args,
    terminal,
    argv: [],
    session: { clients, interrupt: line.signal },
  });
  const ended = running?.catch((error: unknown) => error);
  while (!terminal.stdout.includes("progress")) await new Promise(setImmediate);
  line.abort();
  t.match(await ended, { code: "interrupted", reason: "interrupted" });
  clients.close();
});

t.test("a key's history can be listed, and its old values read", async (t) => {
  await kvcli("put", "earlier", "");
  await cluster.kvadm("compact", "--history", "now", "--force");
  for (const value of ["1", "2"]) await kvcli("put", "past", value);
  const revision = (await kvcli("del", "past", "-o", "json")).stdout;
  const { stdout } = await kvcli("history", "past");
  t.match(stdout, /^delete past .*\nput past .* {2}value=2\nput past .* {2}value=1\n$/, revision);
  t.match((await kvcli("history", "past", "--limit", "1")).stdout, /^delete past[^\n]*\n$/);
  const changes = (await kvcli("history", "past", "-o", "json")).stdout.trimEnd().split("\n");
  const [deleted, second, first] = changes.map((line) => JSON.parse(line));
  t.equal(second.revision, deleted.previous_revision);
  t.match(await kvcli("get", "past", "--rev", `${first.revision}`), { status: 0, stdout: "1" });
  t.match(await kvcli("get", "past", "--rev", `${deleted.revision}`), { status: 1, stderr: /not found/ });
  const unknown = { status: 5, stdout: "", stderr: /no changes found in what could be read/ };
  t.match(await kvcli("history", "past", "--before", `${first.revision}`), unknown);
  const ahead = await kvcli("get", "past", "--rev", "999999");
  t.match(ahead, { status: 2, stderr: /does not exist yet; the current revision is \d+/ });
  t.match(await kvcli("history", "nothing"), unknown);
});

t.test("invalid arguments give a usage error", async (t) => {
  t.match(await kvcli("watch"), { status: 2, stderr: /specify a key, or --prefix/ });
  t.match(await kvcli("watch", "a", "--prefix", "b"), { status: 2 });
  t.match(await kvcli("watch", "a", "--from", "0"), { status: 2 });
  t.same(
    [watchCommand, historyCommand, getCommand].map(({ usage }) => usage.split(" ")[0]),
    ["watch", "history", "get"],
  );
});
