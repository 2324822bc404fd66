import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import type { KeyChange } from "../../../../src/client/replies.ts";
import { pause } from "../../../../src/system/io/system-timers.ts";
import type { DirectoryBackup } from "../../../../src/tools/history/backup.ts";
import { visitChanges } from "../../../../src/tools/history/changes.ts";
import { type Keys, type Taker, type Window, writeOf } from "../../../../src/tools/history/writes.ts";
import { startCluster } from "../../../framework/clusters/test-cluster.ts";
import { runWith } from "../../../framework/processes/run-at.ts";

t.setTimeout(300_000);

async function setUp(t: Test) {
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true });
  const client = await cluster.client({ timeoutMs: 60_000 });
  const kvadm = async (line: string) => t.match(await cluster.kvadmLine(line), { status: 0 }, line);
  const from = ["--from", join(cluster.dir, "backup")];
  const write = async (value: string) => {
    await pause(5);
    for (const key of ["app/{a}/k", "app/{b}/k", "other"]) await client.put(key, value);
    await pause(5);
  };
  async function history(...words: string[]) {
    const { stdout, stderr } = await cluster.kvcli("history", ...words, "-o", "json");
    const lines = stdout
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
    const valuesOf = (name: string) =>
      lines.flatMap(({ key, value = "-" }) => (key === name ? value : [])).join("");
    const gaps = lines.filter(({ kind }) => kind === "history-gap").length;
    return {
      values: ["app/{a}/k", "app/{b}/k", "other"].map(valuesOf).join(),
      gaps,
      stderr,
      last: lines.findLast(({ kind }) => kind === "change"),
    };
  }
  return { cluster, client, kvadm, from, write, history };
}

for (const isSharded of [false, true])
  t.test(
    `each change is listed once, from the history or the backup, or its time is named${isSharded ? ", with shards" : ""}`,
    async (t) => {
      const { cluster, client, kvadm, from, write, history } = await setUp(t);
      await kvadm("backup run --to @/backup");
      await write("1");
      if (isSharded) await kvadm("shard create app/ --groups 2");
      await write("2");
      const last = { value: "2", previous: { value: "1" }, author: { kind: "principal" }, time: /Z$/ };
      t.match(await history("--prefix", "app/"), { values: /^12,12,$/, gaps: 0, stderr: /^$/, last });

      await kvadm("backup run --to @/backup");
      await kvadm("compact --history now --force");
      await pause(5);
      const since = new Date().toISOString();
      await write("3");
      await client.delete("app/{a}/k");
      t.match(await history("--prefix", "app/", ...from), { values: /^123-,123,$/, gaps: 0 });
      t.match(await history("--prefix", "app/{b}/", ...from), { values: /^,123,$/, gaps: 0 });
      t.match(await history("other", "--since", "1h", ...from), { values: /^,,123$/, gaps: 0 });
      t.match(await history("--prefix", "app/", "--since", since), { values: /^3-,3,$/, gaps: 0 });
      t.match(await history("--prefix", "app/", "--at", since, ...from), { values: /^12,12,$/, gaps: 0 });
      t.match(await history("--prefix", "app/"), {
        values: /^3-,3,$/,
        gaps: 1,
        stderr: /are missing: .* no backup/,
      });

      await kvadm("compact --history now --force");
      await write("4");
      t.match(await history("--prefix", "app/", ...from), {
        values: /^124,124,$/,
        gaps: 1,
        stderr: /lacks them/,
      });
      t.match(await cluster.kvcli("history", "--prefix", "app/", "--from", cluster.dir), {
        status: 2,
        stderr: /no backup/,
      });
    },
  );

t.test("a key's history goes on in the backup, and claims no period that it has not read", async (t) => {
  const { cluster, client, kvadm, from, write, history } = await setUp(t);
  await kvadm("backup run --to @/backup");
  t.match(await cluster.kvcli("history", "never"), { status: 1, stderr: /no changes found since/ });
  for (const value of "12") await write(value);
  await client.delete("app/{a}/k");
  await kvadm("backup run --to @/backup");
  await kvadm("compact --history now --force");
  await client.put("other", "3");
  t.match(await history("other", ...from), { values: /^,,321$/, stderr: /^$/, last: { version: 1 } });
  t.match(await history("app/{a}/k", ...from), { values: /^-21,,$/, stderr: /^$/ });
  t.match(await history("app/{a}/k", "--limit", "1", ...from), {
    values: /^-,,$/,
    last: { previous: { value: "2" } },
  });
  t.match(await history("other", "--before", "5", ...from), { values: /^,,1$/ });
  t.match(await history("other", "--limit", "1"), { values: /^,,3$/, stderr: /^$/ }, "nothing is missing");
  t.match(await history("other"), { values: /^,,3$/, gaps: 0, stderr: /are missing: .* no backup/ });
  t.match(await cluster.kvcli("history", "never", ...from), { status: 1 });
  for (const keys of [["app/{a}/k"], ["--prefix", "app/"]])
    t.match(await cluster.kvcli("history", ...keys), {
      status: 5,
      stderr: /^kvcli: no changes found in what could be read/,
    });
});

t.test("changes from before a move are listed while their group retains them", async (t) => {
  const { kvadm, write, history } = await setUp(t);
  await write("0");
  await kvadm("compact --history now --force");
  await pause(5);
  const since = new Date().toISOString();
  await write("1");
  await kvadm("shard create app/ --groups 2");
  await write("2");
  t.match(await history("--prefix", "app/", "--since", since), { values: /^12,12,$/, gaps: 0, stderr: /^$/ });
  t.match(await history("--prefix", "app/"), { values: /^12,12,$/, gaps: 1 });
  t.match(await history("app/{a}/k"), { values: /^21,,$/ });
});

t.test(
  "a backup on a remote is read too",
  { skip: spawnSync("rclone", ["version"]).error !== undefined && "needs rclone" },
  async (t) => {
    const { cluster, kvadm, write, history } = await setUp(t);
    await kvadm("backup run --to @/backup");
    await write("1");
    await kvadm("backup run --to @/backup");
    await kvadm("compact --history now --force");
    const environment = {
      KVD_ENDPOINTS: cluster.endpoints().join(),
      KVD_KEY_FILE: cluster.keyFile ?? "",
      KVD_TIMEOUT: "60s",
      PATH: process.env["PATH"] ?? "",
    };
    const remote = `:local:${join(cluster.dir, "backup")}`;
    const { status, stdout } = await runWith(
      KVCLI,
      ["history", "other", "--from", remote, "-o", "value"],
      environment,
    );
    t.strictSame([status, stdout, (await history("other")).values], [0, "1\n", ",,"]);
  },
);

t.test("a backup that is new, or has a gap, hides nothing that the cluster still has", async (t) => {
  const { kvadm, from, write, history } = await setUp(t);
  for (const [lost, kept, later, values] of [
    ["0", "1", "2", /^12,12,$/],
    ["3", "4", "5", /^245,245,$/],
  ] as const) {
    await write(lost);
    await kvadm("compact --history now --force");
    await write(kept);
    await kvadm("backup run --to @/backup");
    await write(later);
    await kvadm("backup run --to @/backup");
    t.match(await history("--prefix", "app/", ...from), { values });
  }
});

t.test("the history is listed from its oldest revision, not from the time at which it begins", async (t) => {
  const { client, kvadm, from, write, history } = await setUp(t);
  // The writes of one batch have the same time.
  let pair: KeyChange[] = [];
  while (pair.length === 0) {
    const { revision: from } = await client.put("other", "");
    await Promise.all(Array.from({ length: 50 }, (_, index) => client.put(`app/${index}`, "")));
    const { changes } = await client.changes({ prefix: "app/", from });
    const byTime = Map.groupBy(changes, ({ time }) => time?.getTime());
    pair = byTime.values().find(({ length }) => length > 1) ?? [];
  }
  const [compacted, kept] = pair as [KeyChange, KeyChange];
  await client.compact(compacted.revision);
  t.match(await history(Buffer.from(kept.key).toString(), "--since", "1h"), {
    last: { revision: kept.revision },
    gaps: 1,
  });

  await kvadm("compact --history now");
  await write("1");
  await kvadm("backup run --to @/backup");
  await write("2");
  await kvadm("shard create app/ --groups 2");
  await write("3");
  await kvadm("backup run --to @/backup");
  for (const flags of [[], from])
    t.match(await history("--prefix", "", ...flags), { values: /^123,123,123$/, gaps: 1 }, "across the move");
});

t.test("the start of the history is found while shards move", async (t) => {
  const { client, kvadm, write } = await setUp(t);
  await write("1");
  let isMoving = true;
  const search = async () => {
    while (isMoving) await client.firstRetainedAfter({ prefix: "app/" }, 1, {});
  };
  const move = async () => {
    for (const line of ["create app/ --groups 2", "rebalance app/ --groups 3", "merge app/"])
      await kvadm(`shard ${line}`);
  };
  await Promise.all([t.resolves(search()), move().finally(() => (isMoving = false))]);
});

t.test("a change that is compacted while an overlapping backup is read is listed or named", async (t) => {
  const { client, write } = await setUp(t);
  const keys = { client, root: "app/", signal: new AbortController().signal, onProgress() {}, onNote() {} };
  await write("0");
  await client.compact((await client.put("other", "")).revision);
  await write("1");
  const { changes } = await client.changes({ prefix: "app/", from: 5 });
  // The compaction falls between finding the oldest revision and finding its time.
  const revisions = client.revisions.bind(client);
  t.capture(client, "revisions", async (options) => {
    await client.compact(7);
    return revisions(options);
  });
  const backup = {
    fromMs: Number.POSITIVE_INFINITY,
    spans: [{ fromMs: 0, untilMs: Date.now() }],
    visit: (_keys: Keys, _window: Window, take: Taker) => take(changes.map(writeOf)),
  } as unknown as DirectoryBackup;
  const listed: number[] = [];
  const gaps = await visitChanges(
    keys,
    { sinceMs: 2, untilMs: Number.POSITIVE_INFINITY, wants: () => true },
    async () => ({ backup, isOwn: true }),
    async (writes) => void listed.push(...writes.map(({ revision }) => revision)),
  );
  const isNamed = (ms = 0) => gaps.some(({ fromMs, untilMs }) => fromMs <= ms && ms <= untilMs);
  t.same(
    changes.map(({ revision, time }) => listed.includes(revision) || isNamed(time?.getTime())),
    [true, true],
  );
});

t.test(
  "a restored cluster lists the changes in its earlier backup, but another cluster refuses it",
  async (t) => {
    const { cluster, kvadm, from, write, history } = await setUp(t);
    await kvadm("backup run --to @/backup");
    await write("1");
    await kvadm("snapshot save @/saved.snap");
    await write("2");
    await kvadm("backup run --to @/backup");
    await cluster.down();
    for (const { id } of cluster.list()) {
      rmSync(join(cluster.dir, id), { recursive: true });
      await kvadm(`snapshot restore @/saved.snap --node-file @/secrets/${id}.node --data-dir @/${id}`);
      cluster.start(id);
    }
    t.match(await cluster.kvcli("put", "app/{a}/k", "3"), { status: 0 });
    t.match(await history("--prefix", "app/", ...from), {
      values: /^123,12,$/,
      gaps: 1,
      stderr: /are from .*, the backup of the cluster before a restore/,
    });
    const other = await startCluster(t, { nodes: 1 });
    t.match(await other.kvcli("history", "--prefix", "app/", ...from), {
      status: 2,
      stderr: /another cluster/,
    });
  },
);
