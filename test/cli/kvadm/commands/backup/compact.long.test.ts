import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { outcomeLines } from "../../../../../src/cli/kvadm/commands/backup/compact-history.ts";
import { openClient } from "../../../../../src/client/open.ts";
import { Operator } from "../../../../../src/client/operator.ts";
import { SystemClock } from "../../../../../src/system/io/system-clock.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { override, restoreOverrides } from "../../../../framework/override.ts";
import { dataBytes } from "../../../../framework/storage/data-bytes.ts";

const cluster = await startCluster(t);
const alone = await startCluster(t, { nodes: 1 });
const client = await cluster.client({ timeoutMs: 60_000 });
const { kvadm } = cluster;

const PUTS = 60;
for (let at = 0; at < PUTS; at++) await client.put("key", `${at}`);

t.test("a dry run reports what it would discard, and discards nothing", async (t) => {
  const told = await kvadm("compact", "--dry-run", "--keep", "10", "-o", "json");
  t.equal(told.status, 0);
  const { kind, nodes } = JSON.parse(told.stdout);
  t.equal(kind, "compact_log");
  t.match(nodes, [{ node: "n1", kept: 10 }, { node: "n2" }, { node: "n3" }]);
  t.ok(nodes[0].slots > 0);
  const again = JSON.parse((await kvadm("compact", "--dry-run", "--keep", "10", "-o", "json")).stdout);
  t.ok(again.nodes[0].slots >= nodes[0].slots);
});

t.test("every node truncates its log to the requested length, and reports the freed space", async (t) => {
  const { status, stdout, stderr } = await kvadm("compact", "--keep", "10", "-o", "json");
  t.equal(status, 0);
  t.equal(stderr, "");
  const { nodes } = JSON.parse(stdout);
  t.equal(nodes.length, 3);
  for (const node of nodes) t.ok(node.slots >= 0 && node.kept >= 10 && node.bytes >= 0, JSON.stringify(node));
  t.ok(nodes.some((node: { slots: number }) => node.slots > 0));
  t.match(await kvadm("compact"), {
    status: 0,
    stdout: /^NODE +ENTRIES_FREED +BYTES +KEPT +LOG +DISK\nn1 +\d+(?: +\S+){4}\n/,
  });
  t.match(await client.put("key", "after"), { version: PUTS + 1 });
});

t.test("the command ends at its timeout while a node is still at work", async (t) => {
  t.teardown(restoreOverrides);
  override(Operator.prototype, "shrink", (_, operator) => async (address, options) => {
    for (; ; await sleep(50)) options?.onStatus?.(await operator.status(address));
  });
  t.match(await kvadm("compact", "--timeout", "2s"), { status: 3, stderr: /still compacting/ });
});

t.test("a single node makes a snapshot before it shortens its log", async (t) => {
  const own = await openClient({ endpoints: alone.addresses(), timeoutMs: 60_000 });
  t.teardown(() => own.close());
  for (let at = 0; at < 20; at++) await own.put("key", `${at}`);
  const { status, stdout, stderr } = await alone.kvadm("compact", "-o", "json");
  t.equal(status, 0, stderr);
  const [node] = JSON.parse(stdout).nodes;
  t.ok(node.slots >= 20, stdout);
  await alone.restart("n1");
  await alone.waitForLeader();
  t.equal(new TextDecoder().decode((await own.get("key")).record?.value), "19");
});

t.test(
  "the space of deleted keys is reclaimed on disk, and the directory is not mistaken for a copy",
  async (t) => {
    const own = await openClient({ endpoints: alone.addresses(), timeoutMs: 60_000 });
    t.teardown(() => own.close());
    const directory = join(alone.dir, "n1");
    const du = (): number => dataBytes(directory);
    for (let at = 0; at < 12; at++) await own.put(`large${at}`, new Uint8Array(1_000_000));
    await alone.kvadm("compact");
    t.ok(du() > 24_000_000, "state and snapshot have the values");
    for (let at = 0; at < 12; at++) await own.delete(`large${at}`);
    await own.operator.compact((await own.put("last", "")).revision);
    const { status, stdout, stderr } = await alone.kvadm("compact", "-o", "json");
    t.equal(status, 0, stderr);
    const [node] = JSON.parse(stdout).nodes;
    t.ok(node.bytes > 22_000_000, stdout);
    t.ok(du() < 7_000_000 && Math.abs(node.disk_bytes - du()) < 500_000, `${du()}: ${stdout}`);
    t.match(
      readFileSync(join(directory, "inode"), "utf8"),
      `${statSync(join(directory, "log/data.mdb")).ino} `,
    );
    await alone.restart("n1");
    await alone.waitForLeader();
    t.equal(new TextDecoder().decode((await own.get("key")).record?.value), "19");
  },
);

t.test(
  "doctor reports timestamps from a clock that was far ahead, and --reset-time corrects them",
  async (t) => {
    const own = await openClient({ endpoints: alone.addresses(), timeoutMs: 60_000 });
    t.teardown(() => own.close());
    const restart = () => alone.restart("n1").then(() => alone.waitForLeader());
    const reset = (...more: string[]) => alone.kvadm("compact", "--reset-time", ...more);
    const { NODE_OPTIONS = "" } = process.env;
    process.env["NODE_OPTIONS"] = "--import=data:text/javascript,Date.now=(now=>()=>now()+1e9)(Date.now)";
    await restart().finally(() => Object.assign(process.env, { NODE_OPTIONS }));
    await own.put("key", "ahead");
    t.match(await reset(), { status: 1, stderr: /correct them first/ }, "the clock is still wrong");
    await restart();
    t.match((await alone.kvadm("doctor")).stdout, /change timestamps are 277h\d+m ahead.*--reset-time/s);
    t.match(await reset("--history", "1"), { status: 2 });
    t.match(await reset("--dry-run"), { status: 0, stdout: /would be set back by 277h/, stderr: /^$/ });
    await own.operator.markSideLog();
    await own.put("key", "unsaved");
    const stderr = /^warning: .* a backup has not saved yet, and leaves a gap/;
    t.match(await reset(), { status: 8, stderr: /has not saved yet.*--force/ });
    t.match(await reset("--dry-run", "--force"), { status: 0, stderr });
    t.match(await reset("--force"), { status: 0, stdout: /is set back by 277h/, stderr });
    t.match(await reset(), { status: 1 }, "a second reset discards nothing");
    const { revision } = await own.put("key", "right");
    t.match(await own.revisionAt(new Date()), { revision });
    t.match((await alone.kvadm("audit")).stdout, /reset the time of changes/);
  },
);

t.test("history is compacted up to a revision without truncating the log", async (t) => {
  t.match(await kvadm("compact", "--history", "1798517944"), { status: 2, stderr: /does not exist yet/ });
  const dry = await kvadm("compact", "--history", "40", "--dry-run");
  t.match(dry, { status: 0, stdout: "changes up to revision 40 would be discarded\n" });
  const done = await kvadm("compact", "--history", "40");
  t.match(done, {
    status: 0,
    stdout: "changes up to revision 40 are discarded\n",
  });
  t.match((await kvadm("compact", "--history", "40")).stdout, /^there is no history/);
  const kept: number[] = [];
  for await (const { revision } of client.history("key")) kept.push(revision);
  t.equal(kept.at(-1), 41);
  const again = JSON.parse((await kvadm("compact", "--history", "41", "-o", "json")).stdout);
  t.match(again, { kind: "compact_history", dry_run: false, compacted: 41, revisions: 1 });
});

t.test("it reports only what happens to the history", async (t) => {
  const lines = (allowed: number, before: number, compacted: number) =>
    outcomeLines({ revision: 9, allowed, before, compacted }, false);
  t.strictSame(lines(9, 9, 9), ["there is no history to discard"]);
  t.strictSame(lines(0, 0, 0), ["9 revisions will be discarded once backed up, normally within 20 minutes"]);
  t.match(lines(8, 0, 8), ["changes up to revision 8 are discarded", /^1 revision will be/]);
  t.match(lines(9, 4, 4), [/^a shard move still needs 5 revisions/]);
});

t.test("an age resolves to the last revision that is known to be that old", async (t) => {
  t.match(await kvadm("compact", "--history", "20h"), { status: 0, stderr: /known to predate that time/ });
  const young = await kvadm("compact", "--history", "1ms", "--dry-run");
  t.match(young, { status: 0, stdout: `changes up to revision ${PUTS + 1} would be discarded\n` });
  const { now } = Date;
  t.capture(SystemClock.prototype, "wallMs", () => Date.now());
  const before = new Date(now() - 3_600_000).toISOString();
  Date.now = () => now() - 3_599_999;
  const behind = await kvadm("compact", "--history", before, "--dry-run").finally(() => (Date.now = now));
  t.match(
    behind.stdout,
    /no history to discard/,
    "a clock that is behind does not make the time a recent one",
  );
  for (const wrong of ["soon", "-1", "1x", "3d"]) {
    t.match(await kvadm("compact", `--history=${wrong}`), { status: 2 });
  }
  t.match(await kvadm("compact", "--keep", "some"), { status: 2 });
});

t.test("compact reports the history's size, and frees it once no backup needs it", async (t) => {
  const own = await openClient({ endpoints: alone.addresses(), timeoutMs: 60_000 });
  t.teardown(() => own.close());
  await own.operator.markSideLog();
  for (let at = 0; at < 4; at++) await own.put("large", new Uint8Array(1_048_000));
  t.match(await alone.kvadm("compact"), {
    stderr: /1\.\dM +data\n +3\.\dM +history.*automatically within 1h.*kvadm compact --history now\n$/s,
  });
  t.match(await alone.kvadm("compact", "--history", "now", "--dry-run"), {
    status: 0,
    stdout: /^4 revisions would be discarded once backed up/m,
  });
  t.match(await alone.kvadm("compact", "--force"), { status: 2 });
  const { stdout, stderr } = await alone.kvadm("compact", "--history", "now", "--force", "-o", "json");
  t.match(stderr, /^warning: --force discards 4 revisions/);
  const [history, files] = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  t.has(history, { unsaved_revisions: 4 });
  t.equal(files.nodes[0].history_bytes, 0);
  t.ok(files.nodes[0].bytes > 3_000_000, stdout);
});

t.test("it waits for a busy member as long as --timeout allows", async (t) => {
  const { leader } = await client.status(cluster.addresses()[0]!);
  const { pid } = cluster.list().find(({ id }) => id !== leader?.name)!;
  process.kill(pid!, "SIGSTOP");
  const [done] = await Promise.all([
    kvadm("compact", "--dry-run"),
    sleep(2500).then(() => process.kill(pid!, "SIGCONT")),
  ]);
  t.match(done, { status: 0 });
});

t.test("a silent member is reported, and the others shorten their logs", async (t) => {
  await cluster.kill("n3");
  const { status, stdout, stderr } = await kvadm("compact", "--keep", "5");
  t.match(stderr, /n\d did not answer, and was skipped; see kvadm status/);
  t.equal(status, 7);
  t.match(stdout, /n3 +no answer\n$/);
});
