import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../../../../src/client/open.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";
import { encryptionCases } from "./backup-encryption-cases.ts";
import { HOUR_MS, mark, startBackupFixture } from "./backup-fixture.ts";
import { jobsCases } from "./backup-jobs-cases.ts";
import { restoreCases } from "./backup-restore-cases.ts";
import { runCases } from "./backup-run-cases.ts";
import { statusCases } from "./backup-status-cases.ts";
import { verifyCases } from "./backup-verify-cases.ts";
import { kvcliRestoreCases } from "./kvcli-restore-cases.ts";

// The backup commands share one cluster, and most cases start from a copy of `@/main`, which the second test saves.
// So the order matters: the docstring of each group of cases says what it needs.

const fixture = await startBackupFixture(t);
const { root, cluster, client, wordsOf, backup, json, filesIn, restored, liveKeys } = fixture;

t.test("doctor reports that the cluster has no backup", async (t) => {
  t.match((await cluster.kvadm("doctor")).stdout, /^advice .*never backed up this cluster/m);
});

t.test("every point in time can be restored, even across full backups, and files never change", async (t) => {
  const pointsInTime: [string, Record<string, string>][] = [];
  const written = new Map<string, Buffer>();
  t.match(await json("run --to @/main"), { full_copy: { keys: 1, reason: "it is the first" } });
  for (let cycle = 0; cycle < 3; cycle++) {
    await client.putAll([
      [`a/${cycle}`, "one"],
      ["a/same", `${cycle}`],
      ["large", `${cycle}`.repeat(300_000)],
    ]);
    pointsInTime.push([await mark(), await liveKeys()]);
    await client.deleteRange({ prefix: "a/" });
    pointsInTime.push([await mark(), await liveKeys()]);
    const result = await json(`run --to @/main --full-every ${cycle === 1 ? "1ms" : "1d"}`);
    t.same([result.changes, result.full_copy !== null], [5, cycle === 1]);
    for (const file of filesIn("main"))
      if (!written.has(file)) written.set(file, fs.readFileSync(join(root, "main", file)));
  }
  for (const [file, bytes] of written) t.ok(bytes.equals(fs.readFileSync(join(root, "main", file))), file);
  const { revision } = await client.get("start");
  for (const [time, keys] of pointsInTime) {
    const state = await restored(`@/main --at ${time}`);
    t.strictSame(state.keys, keys, time);
    t.equal(state.machine.revision, revision, "no revision that a client has seen is used again");
  }
  t.match(await json("ls @/main"), { folders: [{ changes: 10 }, { changes: 5 }], spans: { length: 1 } });
  t.match(await json("verify @/main"), {
    files: 7,
    comparisons: 8,
    restored_keys: 2,
    damaged: { length: 0 },
  });
  for (const time of ["1d", new Date(Date.now() + HOUR_MS).toISOString()])
    t.match(await backup(`restore @/main --at ${time} --out @/none.snap`), {
      status: 5,
      stderr: /backup lacks .* nearest/,
    });
});

t.test("changes counts by kind and author, and filters by prefix and time", async (t) => {
  const { authors } = await json("changes @/main --prefix a/");
  const author = { kind: "anonymous" };
  t.match(authors, {
    length: 2,
    0: { change: "put", count: 6, author },
    1: { change: "delete", count: 6, author },
  });
  const { last } = authors[1];
  t.match(await backup(`changes @/main --since ${last} --until ${last}`), {
    stdout: new RegExp(`^KEYS.*\\n2 +delete +.anonymous. +${last} +${last}\\n\\nthe backup covers`),
  });
});

statusCases(t, fixture);
verifyCases(t, fixture);
runCases(t, fixture);
jobsCases(t, fixture);
restoreCases(t, fixture);
kvcliRestoreCases(t, fixture);
encryptionCases(t, fixture);

// This comes last, because it replaces the cluster.
t.test(
  "a cluster that was recreated with the same ID gets a full backup, and a restore asks which to use",
  async (t) => {
    await backup("run --to @/anew");
    const { revision } = await client.get("start");
    const { dir } = present(cluster.list()[0], "n1");
    await cluster.kill("n1");
    fs.rmSync(dir, { recursive: true });
    const init = wordsOf(`init --cluster @/nodes/cluster.yaml --node n1 --data-dir ${dir}`);
    execFileSync(process.execPath, [join(REPOSITORY, "bin", "kvd"), ...init]);
    cluster.start("n1");
    const fresh = await openClient({ endpoints: cluster.addresses(), timeoutMs: 60_000 });
    t.teardown(() => fresh.close());
    await fresh.put("only", "this");
    await fresh.advanceRevision(revision);
    t.match(await backup("run --to @/anew"), { status: 0, stderr: /gap, because .* recreated/ });
    t.match(await backup("run --to @/anew --full-every 1ms"), { status: 0 });
    t.match(await backup("restore @/anew --out @/out.snap --force"), {
      status: 5,
      stderr: /diverged:.* 000001-.* 000003-.*--folder/s,
    });
    const { histories, ...verdict } = await json("verify @/anew");
    t.match(verdict, { spans: { length: 2 }, damaged: { length: 0 } });
    const [old, recreated] = histories.map((one: Record<string, string[]>) => one["folders"]?.at(-1));
    t.strictSame((await restored(`@/anew --folder ${recreated}`)).keys, { only: "this" });
    t.has((await restored(`@/anew --folder ${old}`)).keys, { start: "" });
  },
);
