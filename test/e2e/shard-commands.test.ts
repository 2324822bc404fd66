import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { type GroupId, nodeId, ROOT_GROUP } from "../../src/core/base/ids.ts";
import { textBytes } from "../../src/core/kv/key-text.ts";
import { ALL_HOME } from "../../src/core/kv/shards/map.ts";
import { markQuarantined } from "../../src/node/storage/directory/directory-contents.ts";
import { decodeManifest } from "../../src/node/storage/format/snapshot-manifest.ts";
import { groupPath } from "../../src/node/storage/group-directory.ts";
import { WholeFile } from "../../src/system/files/whole-file.ts";
import { formatToken, newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import { writeSnapshot } from "../../src/tools/backup/snapshot/snapshot-job.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startDaemon } from "../../src/tools/dev/programs.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const USERS = Array.from({ length: 200 }, (_, index) => `users/${index}/name`);

t.test("the verbs of a sharded, encrypted cluster", async (t) => {
  const directory = tempDirectory(t);
  const cluster = await startCluster(t, { dir: directory, isEncrypted: true, hasHttp: true });
  const admin = await cluster.client({ timeoutMs: 60_000 });
  /** `@` stands for the test's directory. */
  const kvadm = (line: string, keyFile = cluster.keyFile) =>
    cluster.kvadmLine(`${line} --key-file ${keyFile}`);
  const json = async (line: string) => JSON.parse((await kvadm(`${line} -o json`)).stdout);
  const healthy = () => until("the cluster is healthy", async () => (await kvadm("check")).status === 0);
  const token = newToken("web");
  await admin.createPrincipal("web", { role: "read-write", prefix: "users/", verifier: verifierOf(token) });
  await Promise.all([...USERS, "plain"].map((key) => admin.put(key, "old")));
  const keys = USERS.length + 1;

  await t.test("only an admin shards a prefix, and a dry run changes nothing", async (t) => {
    const web = join(directory, "web.key");
    writeFileSync(web, formatToken(token), { mode: 0o600 });
    await healthy();
    t.match(await kvadm("shard create users/ --groups 2", web), { status: 5, stderr: /admin/ });
    t.match(await kvadm("shard create users/ --groups 2 --dry-run"), {
      stdout: /would move 512 shards of users. from home to group 2/,
    });
    t.match(await kvadm("shard ls"), { stdout: /no prefix is sharded/ });
    t.match(await json("shard create users/ --groups 2"), {
      done: true,
      added: [{ group: 1 }, { group: 2 }],
    });
    t.same((await json("shard create users/ --groups 2")).moves, []);
    t.match(await kvadm("shard ls", web), { status: 0, stdout: /^users. +1,2 +0$/m });
    for (const line of ["group remove 1", "log ls --group 1", "snapshot save @/web.snap"]) {
      // A new group hands over for an even spread. Meanwhile a verb finds no leader to refuse it.
      const answered = await until("the group has a leader", async () => {
        const ended = await kvadm(line, web);
        return ended.status === 3 ? undefined : ended;
      });
      t.match(answered, { status: 5 }, line);
    }
  });

  await t.test("a transaction may compare, read and nest within one tag, but not beyond it", async (t) => {
    const tag = { prefix: "users/{cart}/" };
    const [one, two] = [`${tag.prefix}1`, `${tag.prefix}2`];
    await admin.put(one, "kept");
    const inner = { if: [{ key: one, leaseId: 0 }], do: [{ put: two, value: "new" }] };
    const done = await admin.txn({
      if: [{ range: tag, version: 1 }],
      do: [{ put: one, keepValue: true }, { txn: inner }, { range: tag, count: true }],
    });
    t.match(done, { succeeded: true, answers: [{ version: 2 }, { succeeded: true }, { count: 2 }] });
    for (const request of [
      { if: [{ range: { prefix: "users/" }, exists: true }] },
      { do: [{ range: { prefix: "" } }] },
      { do: [{ get: one }, { txn: { else: [{ get: "plain" }] } }] },
      { do: [{ get: one }, { txn: { if: [{ range: { prefix: "users/{other}/" }, exists: true }] } }] },
    ])
      t.match(await admin.txn(request).catch((error) => error), { failure: { code: "cross_shard" } });
    t.match(await admin.txn({ do: [{ deletePrefix: tag.prefix }] }), { answers: [{ count: 2 }] });
  });

  await t.test("mistakes are explained", async (t) => {
    for (const [line, stderr] of [
      ["shard create users/ --groups 3", /already sharded/],
      ["shard create users/a --groups 1", /overlaps/],
      ["shard create carts/", /--groups N/],
      ["shard create carts/ --groups 1 --size 5", /has only 3/],
      ["shard merge carts/", /is not sharded/],
      ["shard move users/ 9 --shards 1", /no group 9/],
      ["shard move users/ 1 --shards 5-1024", /not a shard or range/],
      ["shard move users/ 1 --key carts/1", /does not begin with/],
      ["shard move users/ 1", /select the shards/],
      ["group add n1 n2 n2", /three or five/],
      ["group members 1 n1 n2 n9", /no member is named 'n9'/],
      ["group remove home", /kvadm member/],
      ["log ls --group x", /is not a group/],
    ] as const)
      t.match(await kvadm(line), { status: 2, stderr }, line);
  });

  await t.test("the other verbs know groups", async (t) => {
    const groups = [
      { group: 0, keys: 1 },
      { group: 1, shards: 512 },
      { group: 2, shards: 512 },
    ];
    t.match(await json("status"), { groups });
    t.match(await json("top -n 1 --period 100ms"), { groups });
    t.match(await json("check"), { equal: true, groups: { length: 3 } });
    const slots = await until(
      "a leader lists its log",
      async () => (await kvadm("log ls --group 2")).stdout || undefined,
    );
    t.match(slots, /move-step/);
    t.notMatch(slots, /change-map/);
    t.match(await kvadm("failover --group 2"), { status: 0, stderr: /reverse this transfer/ });
    t.match(await json("member remove n3 --dry-run"), { groups: [1, 2] });
    t.match(await json("compact --history 2 --group 1"), { compacted: 2 });
    t.equal(await admin.operator.compact(0), 0);
    await kvadm("bundle @/bundle.tar.gz");
    const bundle = gunzipSync(readFileSync(join(directory, "bundle.tar.gz"))).toString();
    t.ok(bundle.includes("groups.json") && bundle.includes('kvd_group_keys{group="0"} 1\n'));
  });

  await t.test("a backup during moves has every key once, and a cluster starts from it", async (t) => {
    const written = await Promise.all(USERS.map((key) => admin.put(key, "new", { ttlMs: 3_600_000 })));
    await kvadm("group add");
    t.match(await json("shard rebalance users/ --no-wait"), { done: false, moves: [{ to: 3 }, { to: 3 }] });
    const saved = await json("snapshot save @/all.snap");
    t.equal(saved.keys, keys);
    t.ok(written.every(({ revision }) => revision <= saved.revision));
    const [port = 0] = await freePorts(1);
    t.match(await json(`snapshot restore @/all.snap --single --listen 127.0.0.1:${port} --data-dir @/one`), {
      shard_commands: ["kvadm shard create users/ --groups 3"],
    });
    const start = [
      "start",
      "--data-dir",
      join(directory, "one"),
      "--security",
      "plain",
      "--http-listen",
      "off",
    ];
    const { pid } = startDaemon(start, join(directory, "one.log"));
    const one = await openClient({ endpoints: [{ host: "127.0.0.1", port }], timeoutMs: 60_000 });
    t.teardown(() => {
      one.close();
      process.kill(pid, "SIGKILL");
    });
    const read = await Promise.all(USERS.map((key) => one.get(key)));
    t.same(
      read.map(({ record }) => record?.modRevision),
      written.map(({ revision }) => revision),
    );
    t.ok(read.every(({ timeLeftMs }) => timeLeftMs !== undefined));
    t.equal((await one.shards.view()).map.epoch, 0);
  });

  await t.test("the snapshot of one group is not restored", async (t) => {
    const address = present(cluster.addresses()[0], "n1");
    const refusals = [ROOT_GROUP, 1 as GroupId].map(async (group) => {
      const operator = admin.shards.operator(group);
      const raw = await operator.snapshot(address, { least: await operator.watermarkAt(address) });
      await writeSnapshot(
        { manifest: decodeManifest(new SystemCrypto(), raw.manifest), chunks: raw.chunks() },
        await WholeFile.create(join(directory, `raw-${group}`), false),
        { signal: new AbortController().signal, onProgress: () => undefined, onNote: () => undefined },
      );
    });
    await Promise.all(refusals);
    for (const line of [
      "restore @/raw-0 --single --data-dir @/raw",
      "restore @/raw-1 --single --data-dir @/raw",
      "verify @/raw-0",
    ])
      t.match(await kvadm(`snapshot ${line}`), { status: 8, stderr: /keys are missing/ }, line);
  });

  await t.test("groups are replaced and removed", async (t) => {
    t.match(await json("group members 3 n1 n2 n3"), { added: [{ group: 4 }], removed: [3], done: true });
    t.match(await json("group members 4"), { members: ["n1", "n2", "n3"], pinned: true });
    t.match(await json("group remove 4"), { moves: [{ to: 1 }, { to: 2 }], done: true });
    t.match(await json("shard move users/ home --shards 0-9,20"), {
      moves: [{ from: 1, to: 0, shards: "0-9,20" }],
    });
  });

  await t.test("compact truncates the log of every group", async (t) => {
    t.match(await kvadm("compact"), { status: 0 });
    t.ok((await json("status --group 2")).nodes[0].first_kept > 1);
  });

  await t.test("a member that is quarantined in one group fetches that state again", async (t) => {
    await cluster.stop("n3");
    t.match(await kvadm("group add"), { status: 8, stderr: /needs 3 reachable members/ });
    markQuarantined(groupPath(join(directory, "n3"), 1 as GroupId), "a test says so");
    t.match(await kvadm("inspect @/n3"), { status: 7, stdout: /^group 1 .*unusable: fenced/m });
    t.match(await kvadm("inspect @/n3 --group 2"), { status: 0, stdout: /^member +n1 +127/m });
    cluster.start("n3");
    await until("doctor has the remedy", async () =>
      (await kvadm("doctor")).stdout.includes("refetch n3 --group 1"),
    );
    t.match(await kvadm("refetch n3 --group 1"), { status: 0 });
    await healthy();
  });

  await t.test(
    "a move to a lost group is cancelled, and lost groups are recovered or given up",
    async (t) => {
      // Three nodes keep home's majority only if the lost groups are smaller than those that kvadm makes.
      const first = (await admin.shards.view()).map.nextGroup;
      const [pair, lone, empty] = [first, first + 1, first + 2] as [GroupId, GroupId, GroupId];
      const assign = (prefix: string, id: GroupId) =>
        ({ kind: "assign", prefix: textBytes(prefix), targets: ALL_HOME.map(() => id) }) as const;
      for (const key of ["pair/1", "lone/1", "stay/1"]) await admin.put(key, "kept");
      await admin.shards.change(() => [
        ...[[2, 3], [3], [3]].map(
          (ids) => ({ kind: "add-group", members: ids.map(nodeId), isPinned: true }) as const,
        ),
        assign("pair/", pair),
        assign("lone/", lone),
      ]);
      await admin.shards.settled();
      await healthy();
      t.match(await kvadm(`group abandon ${pair} --yes`), { status: 8, stderr: /is not lost/ });
      await cluster.stop("n3");
      await admin.shards.change(() => [assign("stay/", empty)]);
      const { stdout } = await kvadm("doctor");
      for (const way of ["shard cancel", `group recover ${pair}`, `group abandon ${lone}`])
        t.match(stdout, way);
      const { epoch } = (await admin.shards.view()).map;
      const merge = kvadm("shard merge users/ --timeout 2m");
      await until("the merge is queued", async () => (await admin.shards.view()).map.epoch > epoch);
      t.match(await json("shard cancel --yes"), { done: true, may_be_lost: { length: 0 }, removed: [empty] });
      t.match(await merge, { status: 8, stderr: /another command canceled/ });
      t.match(await kvadm(`group recover ${lone} --yes`), { status: 8, stderr: /nothing can be recovered/ });
      t.match(await kvadm(`group abandon ${lone}`), {
        status: 2,
        stderr: /may be lost: all keys in 1024 .*--yes/s,
      });
      t.match(await json(`group recover ${pair} --dry-run`), { may_be_lost: [/n2 has not applied/] });
      t.match(await kvadm(`group abandon ${lone} --yes --no-wait`), { status: 0 });
      t.match(await json(`group recover ${pair} --yes`), { done: true });
      cluster.start("n3");
      for (const prefix of ["pair/", "lone/"]) t.match(await json(`shard merge ${prefix}`), { done: true });
      const found = await Promise.all(["pair/1", "lone/1", "stay/1"].map((key) => admin.get(key)));
      t.same(
        found.map(({ record }) => record !== undefined),
        [true, false, true],
      );
      for (const key of ["pair/1", "stay/1"]) await admin.delete(key);
    },
  );

  await t.test("recover joins the groups of one directory, and names the shards that are lost", async (t) => {
    await admin.put("users/late", "1");
    await healthy();
    const lost = (await json("status")).groups[2].keys;
    await cluster.down();
    t.match(await kvadm("recover @/n1 @/n2 --out @/left.snap --unsafe"), {
      status: 8,
      stderr: /are a majority/,
    });
    t.match(await json("recover @/n1 --out @/left.snap --unsafe"), {
      keys: keys + 1,
      lost_shards: { length: 0 },
    });
    t.match(await json("snapshot restore @/left.snap --single --data-dir @/left"), { keys: keys + 1 });
    for (const node of ["n1", "n2"])
      rmSync(groupPath(join(directory, node), 2 as GroupId), { recursive: true });
    t.match(await kvadm("recover @/n1 --dry-run"), {
      status: 0,
      stdout: /^lost +all keys in 512 shards of users/m,
    });
    t.match(await kvadm("recover @/n1 @/n2 --out @/less.snap --unsafe"), {
      stdout: `${keys + 1 - lost} keys at revision`,
      stderr: /lacks 512 shards of users/,
    });
    t.same(
      readdirSync(directory).filter((name) => /scratch|part/.test(name)),
      [],
    );
  });
});
