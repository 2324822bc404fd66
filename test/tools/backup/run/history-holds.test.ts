import t from "tap";
import { HOLD_MS, HOLD_RENEWAL_MS } from "../../../../src/core/kv/backup-holds.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { needsOf } from "../../../../src/node/runtime/history/retention.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { HistoryHolds } from "../../../../src/tools/backup/run/history-holds.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { TrialDisk } from "../../../framework/storage/trial-disk.ts";

function backedUp(members: number) {
  const world = virtualCluster(members);
  const { client, ended, cluster } = world;
  const notes: string[] = [];
  const job = {
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote: (note: string) => void notes.push(note),
  };
  const clock = cluster.newHost("backup");
  clock.start(() => undefined);
  /** Each call of `run` is a process of its own, as under a timer. */
  async function backup(backupId: number) {
    const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
    const settings = { recipients: [], fullEveryMs: 3_600_000, keep: {} };
    const context = { client, timeoutMs: 10_000, clock, job, writer, settings, backupId };
    return { context, run: () => ended(new Cycles(context).next()) };
  }
  const put = async (key = "key") => (await ended(client.put(key, "v", { timeoutMs: 30_000 }))).revision;
  return {
    ...world,
    notes,
    backup,
    put,
    compactAll: async () => ended(client.operator.compact((await ended(client.floor())).revision)),
  };
}

t.test("the history stays for the slowest of several backups, also under a new leader", async (t) => {
  const { client, ended, notes, backup, put, compactAll } = backedUp(3);
  const [slow, fast] = [await backup(1), await backup(2)];
  const first = await put();
  await slow.run();
  const second = await put();
  await fast.run();
  await put();
  await ended(client.operator.handOver(""));
  t.equal(await compactAll(), first);
  t.has(await slow.run(), { changes: 2 });
  t.equal(await compactAll(), second);
  t.has(await fast.run(), { changes: 1 });
  t.same(notes, []);
});

t.test("a restart keeps the changes that came during the last cycle", async (t) => {
  const { cluster, client, node, notes, backup, put, compactAll } = backedUp(1);
  const { context, run } = await backup(1);
  await put();
  await run();
  await put();
  const addChanges = context.writer.addChanges.bind(context.writer);
  context.writer.addChanges = (...given) => client.put("during", "v").then(() => addChanges(...given));
  await run();
  const saved = await compactAll();
  await cluster.runFor(8000);
  node(1).kill();
  node(1).start();
  await put();
  t.equal(await compactAll(), saved);
  await run();
  t.same(notes, []);
});

t.test("a new shard group keeps its whole history until a cycle is saved", async (t) => {
  for (const trouble of ["restart", "failing cycles"]) {
    const { cluster, client, ended, node, backup, put } = backedUp(1);
    const holds = new HistoryHolds((await backup(1)).context);
    const begin = () => ended(client.shards.view().then(({ map }) => holds.begin(map)));
    const heldAbove = () => needsOf(node(1).groups[1]!.context).backups;
    await ended(holds.release(await begin()));
    await ended(client.shards.spread("u/", 1).then(() => client.shards.settled()));
    const revision = await put("u/1");
    await begin();
    if (trouble === "restart") {
      await cluster.runFor(8000);
      node(1).kill();
      node(1).start();
      await ended(client.get("u/1", { timeoutMs: 30_000 }));
    } else
      for (let ms = 0; ms <= HOLD_MS; ms += HOLD_RENEWAL_MS) {
        await cluster.runFor(HOLD_RENEWAL_MS);
        await ended(holds.renew());
        await begin();
      }
    t.equal(heldAbove(), 0, trouble);
    await ended(holds.release(await begin()));
    await cluster.runFor(trouble === "restart" ? HOLD_MS : 0);
    t.ok(heldAbove() >= revision, `the hold ends after ${trouble}`);
  }
});

t.test("a backup that makes its first copy holds the changes that follow", async (t) => {
  const { client, backup, put } = backedUp(1);
  const { context, run } = await backup(1);
  await put();
  const addGeneration = context.writer.addGeneration.bind(context.writer);
  context.writer.addGeneration = async (...given) => {
    await client.put("during", "v");
    await client.compact((await client.floor()).revision);
    return addGeneration(...given);
  };
  t.has(await run(), { changes: 1 });
});

t.test("the marks of a backup of 0.6.0 hold the history, whatever other backups report", async (t) => {
  const { client, ended, backup, put, compactAll } = backedUp(1);
  const marked = await put();
  await ended(client.operator.markSideLog());
  await put();
  await (await backup(1)).run();
  t.equal(await compactAll(), marked);
});

t.test("a stopped run saves the changes of its last pause", async (t) => {
  const { ended, backup, put } = backedUp(1);
  const { context } = await backup(1);
  const stop = new AbortController();
  const cycles = new Cycles({ ...context, job: { ...context.job, signal: stop.signal } });
  await ended(cycles.next());
  await put();
  stop.abort();
  t.has(await ended(cycles.finish(context.job)), { changes: 1 });
});
