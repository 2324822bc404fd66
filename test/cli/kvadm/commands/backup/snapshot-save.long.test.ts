import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { runProgram } from "../../../../../src/cli/shared/program/program.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../../src/node/storage/data-directory.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { deps } from "../../../../framework/storage/storage-fixture.ts";

const dir = tempDirectory(t);
const out = join(dir, "out");
mkdirSync(out);
const file = join(out, "kvd.snap");
const cluster = await startCluster(t);
const client = await cluster.client({ timeoutMs: 60_000 });
const environment = { KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_TIMEOUT: "60s" };
const { kvadm } = cluster;

/** How a save in a process of its own ends, which gets the signal once it has begun to write. */
async function signalled(signal: "SIGINT" | "SIGKILL", target: string): Promise<number | null> {
  const child = spawn(process.execPath, [join(REPOSITORY, "bin", "kvadm"), "snapshot", "save", target], {
    env: { ...process.env, ...environment },
    stdio: "ignore",
  });
  const ended = new Promise<number | null>((resolve) => child.on("close", resolve));
  let isOver = false;
  void ended.then(() => {
    isOver = true;
  });
  while (!isOver && !readdirSync(out).some((name) => name.endsWith(".part"))) {
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  child.kill(signal);
  return ended;
}

t.test("a cluster that has never stored a key is saved, inspected and restored", async (t) => {
  const empty = join(dir, "empty.snap");
  t.match(await kvadm("snapshot", "save", empty, "-o", "json"), {
    status: 0,
    stdout: /"keys":0,"chunks":0,/,
  });
  for (const verb of ["verify", "inspect"])
    t.match(await kvadm("snapshot", verb, empty), { status: 0 }, verb);
  const fresh = join(dir, "fresh-empty");
  t.match(await kvadm("snapshot", "restore", empty, "--single", "--data-dir", fresh), { status: 0 });
  const storage = await openDataDirectory(fresh, deps);
  t.same([...storage.state(ROOT_GROUP).range(new Uint8Array(0), undefined)], []);
  await storage.close();
});

t.test("a file tells when it was saved, not when the cluster last wrote", async (t) => {
  const dated = join(dir, "dated.snap");
  await client.put("last", "zero");
  const before = new Date().toISOString();
  await kvadm("snapshot", "save", dated);
  const [, time = ""] = /^time +(\S+)$/m.exec((await kvadm("snapshot", "inspect", dated)).stdout) ?? [];
  t.ok(time >= before, `${time} is not before ${before}`);
});

/** 4 MiB: more chunks than are asked for at once. */
const LARGE = "x".repeat(256 * 1024);

t.test("a snapshot saved under load has all acknowledged writes, and bootstraps a new cluster", async (t) => {
  for (let at = 0; at < 16; at++) await client.put(`large-${at}`, LARGE);
  let isOver = false;
  const load = (async () => {
    for (let at = 0; !isOver; at++) await client.put("load", `${at}`);
  })();
  const { revision } = await client.put("last", "one");
  const { leader } = client;
  const saved = await kvadm("snapshot", "save", file, "-o", "json");
  isOver = true;
  await load;
  t.equal(saved.status, 0, saved.stderr);
  const told = JSON.parse(saved.stdout);
  t.match(told, { kind: "snapshot_saved", v: 1, file, keys: 18 });
  t.ok(
    told.node !== leader || client.leader !== leader,
    "by a follower, as long as nobody else came to lead",
  );
  t.ok(told.chunks > 4);
  t.ok(told.revision >= revision, "the last acknowledged change is in it");
  t.equal(statSync(file).mode & 0o777, 0o600);
  t.same(readdirSync(out), ["kvd.snap"]);
  const verified = JSON.parse((await kvadm("snapshot", "verify", file, "-o", "json")).stdout);
  t.match(verified, { hash: told.hash, revision: told.revision, keys: 18 });
  const fresh = join(dir, "fresh");
  t.match(await kvadm("snapshot", "restore", file, "--single", "--data-dir", fresh), { status: 0 });
  const storage = await openDataDirectory(fresh, deps);
  t.equal([...storage.state(ROOT_GROUP).range(new Uint8Array(0), undefined)].length, 18);
  await storage.close();
});

t.test("a file that is there stays, unless it is to be replaced by one that may be older", async (t) => {
  const before = readFileSync(file);
  t.match(await kvadm("snapshot", "save", file), {
    status: 9,
    stdout: "",
    stderr: /already exists.*--force/,
  });
  t.same(readFileSync(file), before);
  const again = await kvadm("snapshot", "save", file, "--force", "--max-age", "1h");
  t.match(again, { status: 0, stdout: /kvd\.snap: .*, 18 keys at revision \d+, from n\d\n$/ });
  t.same(readdirSync(out), ["kvd.snap"]);
});

t.test("the named node sends the snapshot, and stdout gets only its bytes", async (t) => {
  const leader = present(client.leader, "somebody leads");
  const endpoint = present(cluster.list().find(({ id }) => id === leader)?.endpoint, "it has an endpoint");
  const { status, stdout, stderr } = await kvadm("snapshot", "save", "-", "-E", endpoint);
  t.equal(status, 0);
  t.match(stderr, new RegExp(`^kvadm: saved: .* from ${leader}\n$`));
  const copy = join(dir, "copy.snap");
  writeFileSync(copy, Buffer.from(stdout, "latin1"));
  t.match(await kvadm("snapshot", "verify", copy), { status: 0 });
});

t.test("a snapshot is not written to a terminal", async (t) => {
  const terminal = new FakeTerminal(environment, { isLive: true });
  t.equal(await runProgram(KVADM, ["snapshot", "save", "-"], terminal), 2);
  t.match(terminal, { stdout: /^$/, stderr: /cannot write a snapshot to a terminal/ });
});

t.test("a save fails if its reader leaves before the end", async (t) => {
  const child = spawn(process.execPath, [join(REPOSITORY, "bin", "kvadm"), "snapshot", "save", "-"], {
    env: { ...process.env, ...environment },
  });
  child.stdout.once("data", () => child.stdout.destroy());
  const [stderr, [status]] = await Promise.all([text(child.stderr), once(child, "close")]);
  t.equal(status, 9);
  t.match(stderr, /closed before the snapshot was complete/);
});

t.test("an interrupted save leaves nothing, and a killed one does not block the next", async (t) => {
  const target = join(out, "other.snap");
  // This write forces a new snapshot, which takes a while.
  await client.put("new", "1");
  t.equal(await signalled("SIGINT", target), 130);
  t.same(readdirSync(out), ["kvd.snap"]);
  await client.put("new", "2");
  t.equal(await signalled("SIGKILL", target), null);
  t.notOk(readdirSync(out).includes("other.snap"));
  t.match(await kvadm("snapshot", "save", target), { status: 0 });
});

t.test("without a quorum what a node knows is saved only on request", async (t) => {
  const [first, second] = cluster.list();
  for (const node of [first, second]) await cluster.kill(present(node, "there are three").id);
  const target = join(out, "alone.snap");
  const save = (...more: string[]) => kvadm("snapshot", "save", target, "--timeout", "8s", ...more);
  const saved = await save("--allow-stale");
  t.equal(saved.status, 0, saved.stderr);
  t.match(await save("--force"), { status: 3, stderr: /--allow-stale/ });
  t.match(saved.stderr, /no quorum is reachable: saving one node's state/);
  t.match(await kvadm("snapshot", "verify", target), { status: 0 });
});
