import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { startCluster } from "../../../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../../../framework/repository.ts";
import { until } from "../../../framework/until.ts";

t.setTimeout(300_000);
const cluster = await startCluster(t, { isEncrypted: true });
const client = await cluster.client({ timeoutMs: 60_000 });
const path = (name: string) => join(cluster.dir, name);
const read = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
const untilHas = (name: string, pattern: RegExp) =>
  until(`${name} has ${pattern}`, async () => pattern.test(read(name)));

function start(t: Test, line: string, script?: string, keyFile = cluster.keyFile) {
  const env = { ...process.env, KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: keyFile };
  const words = [...line.split(" "), ...(script ? [script] : [])];
  const child = spawn(process.execPath, [join(REPOSITORY, "bin", "kvcli"), ...words], {
    cwd: cluster.dir,
    env,
  });
  t.teardown(() => void child.kill("SIGKILL"));
  let log = "";
  for (const output of [child.stdout, child.stderr]) output.on("data", (data) => (log += data));
  const says = (pattern: RegExp) => until(`kvcli says ${pattern}`, async () => pattern.test(log));
  return { child, says, log: () => log, status: once(child, "close").then(([status]) => status) };
}

t.test("a failed reload is repeated, and a correction arrives, for a key and for a prefix", async (t) => {
  for (const [name, keys] of Object.entries({ one: "one/conf", all: "--prefix all/" })) {
    await client.put(`${name}/conf`, "secret-bad");
    const reload = `[ -e ${name}.up ] && ! grep -q bad ${name} && cp ${name} ${name}.loaded`;
    const watch = start(t, `watch ${keys} --write ${name} --exec`, reload);
    await watch.says(/exited with code 1 at revision \d+; trying again/);
    const { revision } = await client.put(`${name}/conf`, "secret-good");
    await watch.says(new RegExp(`at revision ${revision}`));
    writeFileSync(path(`${name}.up`), "");
    await untilHas(`${name}.loaded`, /secret-good/);
    t.notMatch(watch.log(), /secret/);
    t.equal(statSync(path(name)).mode & 0o777, 0o600);
  }
});

t.test("a slow reload gets only the latest state", async (t) => {
  await client.put("slow/a", "first");
  const reload = "tr -d ' \\n' >>slow.seen; until [ -e slow.go ]; do sleep 0.05; done";
  const watch = start(t, "watch --prefix slow/ --write slow.json --nested --exec", reload);
  await untilHas("slow.seen", /first/);
  for (const value of ["bad", "last"]) await client.put("slow/a", value);
  // The report of this invalid state shows that the earlier ones have arrived.
  await client.put("slow/a/b", "x");
  await watch.says(/a change is ignored: .* a is both a key and a folder/);
  writeFileSync(path("slow.go"), "");
  await untilHas("slow.seen", /last/);
  t.equal(read("slow.seen"), '{"a":"first"}{"a":"last"}');
});

t.test("a wrong prefix or a key that is not UTF-8 leaves the file, and does not end the watch", async (t) => {
  writeFileSync(path("kept.json"), "a=1", { mode: 0o600 });
  t.match(await cluster.kvcli("watch", "--prefix", "kep", "--write", path("kept.json")), {
    status: 2,
    stderr: /end it with a separator/,
  });
  const watch = start(t, "watch --prefix kept/ --write kept.json --mode 664");
  await watch.says(/is empty.*--allow-empty; still trying/);
  t.equal(read("kept.json"), "a=1");
  await client.put("kept/a", "1");
  await untilHas("kept.json", /"1"/);
  const binary = Buffer.from("kept/\xff", "latin1");
  await client.putAll([
    [binary, ""],
    ["kept/a", "2"],
  ]);
  await watch.says(/is not UTF-8/);
  await client.delete(binary);
  await untilHas("kept.json", /"2"/);
  t.equal(statSync(path("kept.json")).mode & 0o777, 0o664);
});

t.test("run restarts its command for each valid state, and outlasts its failure", async (t) => {
  await client.put("svc/db/host", "bad");
  const script = `echo "$DB_HOST" >>svc.seen; [ "$DB_HOST" != bad ] || exit 3
    trap 'echo stop >>svc.seen; exit 7' TERM; echo up >>svc.seen; while :; do sleep 0.05; done 2>/dev/null`;
  const run = start(t, "run --prefix svc/ --splay 50ms -- sh -c", script);
  await run.says(/exited with code 3; trying again/);
  await client.put("svc/db/host", "a");
  await untilHas("svc.seen", /a\nup/);
  await client.put("svc/ld/preload", "evil.so");
  await run.says(/a change is ignored: .* would set LD_PRELOAD/);
  await client.delete("svc/ld/preload");
  await client.put("svc/db/host", "b");
  await untilHas("svc.seen", /b\nup/);
  run.child.kill("SIGTERM");
  t.equal(await run.status, 7);
  t.match(read("svc.seen"), /^(bad\n)+a\nup\nstop\nb\nup\nstop\n$/);
});

t.test("run ends with a command that succeeds, and with any under --once", async (t) => {
  await client.put("job/code", "9");
  t.equal(await start(t, "run --prefix job/ --once -- sh -c", "exit $CODE").status, 9);
  t.equal(await start(t, "run --prefix job/ -- true").status, 0);
  const misspelled = start(t, "run --prefix jbo/ --once -- touch ran");
  t.strictSame([await misspelled.status, existsSync(path("ran"))], [5, false]);
  t.equal(await start(t, "run --prefix jbo/ --once --allow-empty -- true").status, 0);
});

t.test("SIGHUP is a reload for a command that survives it, and ends run otherwise", async (t) => {
  await client.put("hup/a", "1");
  const script = `[ $A = 2 ] || trap 'echo reload >>hup.seen' HUP; echo $A >>hup.seen; while :; do sleep 0.05; done`;
  const run = start(t, "run --prefix hup/ -- sh -c", script);
  await untilHas("hup.seen", /1/);
  run.child.kill("SIGHUP");
  await untilHas("hup.seen", /reload/);
  await client.put("hup/a", "2");
  await untilHas("hup.seen", /2/);
  run.child.kill("SIGHUP");
  t.equal(await run.status, 129);
});

t.test("run outlasts a missing program, except at the start", async (t) => {
  await client.put("gone/a", "1");
  t.equal(await start(t, "run --prefix gone/ -- ./gone").status, 9);
  writeFileSync(path("gone"), '#!/bin/sh\necho "$A" >>gone.seen; exec sleep 300', { mode: 0o755 });
  const run = start(t, "run --prefix gone/ -- ./gone");
  await untilHas("gone.seen", /1/);
  renameSync(path("gone"), path("away"));
  await client.put("gone/a", "2");
  await run.says(/ENOENT; trying again/);
  renameSync(path("away"), path("gone"));
  await untilHas("gone.seen", /2/);
});

t.test("a put of the same value repeats the reload of a key", async (t) => {
  await client.put("again", "1");
  const watch = start(t, "watch again --write again --once -o json");
  await watch.says(/"version":1/);
  await client.put("again", "1");
  t.equal(await watch.status, 0);
  t.match(watch.log(), /"version":2.*"cursor".*"ends_revision":true/);
});

t.test("a key rotation only delays the updates, and restarts nothing by itself", async (t) => {
  await client.putAll([
    ["rot/a", "1"],
    ["rot/b", "x"],
  ]);
  await cluster.kvadmLine("key create --id rot --role read-only --prefix rot/ --out @/rot.key");
  const script = 'echo "$A$B" >>rot.seen; exec sleep 300';
  const run = start(t, "run --prefix rot/ -- sh -c", script, path("rot.key"));
  await untilHas("rot.seen", /1x/);
  for (const [round, meanwhile] of [async () => {}, () => client.delete("rot/b")].entries()) {
    await cluster.kvadmLine("key rotate rot --out @/new.key");
    await client.put("rot/a", "1");
    await run.says(new RegExp(`(changes are delayed[^]*){${round + 1}}`));
    await meanwhile();
    renameSync(path("new.key"), path("rot.key"));
    await run.says(new RegExp(`(current again[^]*){${round + 1}}`));
  }
  await untilHas("rot.seen", /^1$/m);
  t.equal(read("rot.seen"), "1x\n1\n");
  for (const { id } of cluster.list()) cluster.pause(id);
  await run.says(/(changes are delayed.*){3}/s);
  for (const { id } of cluster.list()) cluster.resume(id);
  t.notMatch(run.log().split("changes are delayed").at(-1), /rotated/, "an outage is not blamed on the key");
});

t.test("without a quorum, a follower waits, unless it may start with a stale state", async (t) => {
  await client.put("stale/a", "1");
  const others = cluster.list().slice(1);
  await client.put("stale/b", "1");
  for (const { id } of others) await cluster.kill(id);
  const waiting = start(t, "watch --prefix stale/ --write waiting.json");
  const stale = start(t, "watch --prefix stale/ --write stale.json --allow-stale");
  await Promise.all([
    waiting.says(/still trying/),
    stale.says(/changes are delayed/),
    untilHas("stale.json", /"1"/),
  ]);
  t.equal(read("waiting.json"), "");
  for (const { id } of others) cluster.start(id);
  await Promise.all([untilHas("waiting.json", /"1"/), stale.says(/current again/)]);
});
