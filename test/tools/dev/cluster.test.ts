import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import { openClient } from "../../../src/client/open.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { readState, writeState } from "../../../src/tools/dev/state-file.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";

t.test("a cluster of real processes serves, survives a kill, is found again, and ends", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-dev-test-"));
  const cluster = await DevCluster.up({ dir });
  t.teardown(async () => {
    await DevCluster.open({ dir }).down();
    rmSync(dir, { recursive: true, force: true });
  });
  t.same(
    cluster.list().map(({ id, state }) => `${id} ${state}`),
    ["n1 running", "n2 running", "n3 running"],
  );
  t.equal(new Set(cluster.pids()).size, 3);

  const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 20_000 });
  t.teardown(() => client.close());
  t.equal((await client.put("k", "1")).version, 1);

  const leader = (await client.get("k")).servedBy;
  await cluster.kill(leader);
  t.equal(cluster.list().find(({ id }) => id === leader)?.state, "stopped");
  t.equal((await client.put("k", "2")).version, 2, "two of three go on");

  const again = DevCluster.open({ dir });
  t.same(again.pids(), cluster.pids(), "another command finds the same processes");
  const dev = (...argv: string[]) => runProgram(KVADM, ["dev", ...argv, "--dir", dir], new FakeTerminal());
  const others = again.pids();
  t.equal(await dev("restart"), 0, "without a name it starts what has ended");
  t.equal(DevCluster.open({ dir }).pids().length, 3);
  t.ok(
    others.every((pid) => DevCluster.open({ dir }).pids().includes(pid)),
    "and leaves the others alone",
  );
  const paused = again.list().find(({ id }) => id !== leader)?.id ?? "";
  again.pause(paused);
  t.equal(Buffer.from((await client.get("k")).record?.value ?? "").toString(), "2");
  again.resume(paused);

  const [entries = [], http, terminal] = [readState(dir), "a; echo 'b'\n$(echo c)", new FakeTerminal()];
  writeState(
    dir,
    entries.map((entry) => ({ ...entry, http })),
  );
  await runProgram(KVADM, ["dev", "up", "--dir", dir], terminal);
  writeState(dir, entries);
  const url = execFileSync("sh", ["-c", `${terminal.stdout}printf %s "$KVD_URL"`], { encoding: "utf8" });
  t.equal(url, `http://${http}`, "a shell runs nothing from the state file");
  const selection = execFileSync("sh", ["-c", `${terminal.stdout}printf %s "$KVD_CONTEXT,$KVD_KEY_FILE"`], {
    encoding: "utf8",
    env: { KVD_CONTEXT: "prod", KVD_KEY_FILE: "prod.key" },
  });
  t.equal(selection, "(none),", "an earlier selection ends");

  t.throws(() => again.start("n1"), /already running/);
  t.throws(() => again.pause("n9"), /there is no node 'n9'.*n1, n2, n3/);
  await t.rejects(DevCluster.up({ dir, nodes: 5 }), /holds a cluster of 3 nodes/);
  const misuses = [
    ["kill", "n9"],
    ["restart", "n9"],
    ["up", "-n", "5"],
  ];
  for (const argv of misuses) t.equal(await dev(...argv), 2, argv.join(" "));

  await again.down();
  t.same(again.pids(), []);
  t.match(readFileSync(join(dir, "n1.log"), "utf8"), / info stopped/, "it was asked to stop, not killed");
});

t.test("two commands that start nodes at once lose none of them", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-dev-test-"));
  await DevCluster.create({ dir, names: ["n1", "n2"] });
  t.teardown(async () => {
    await DevCluster.open({ dir }).down();
    rmSync(dir, { recursive: true, force: true });
  });
  const [one, other] = [DevCluster.open({ dir }), DevCluster.open({ dir })];
  one.start("n1");
  other.start("n2");
  t.equal(DevCluster.open({ dir }).pids().length, 2);
  t.throws(() => one.start("n2"), { message: "n2 is already running" });
});
