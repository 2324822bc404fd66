import { tmpdir } from "node:os";
import t from "tap";
import { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { makeRecord, RECORD_TYPE } from "../../../src/node/storage/format/record.ts";
import { chunkKey } from "../../../src/node/storage/format/snapshot-chunks.ts";
import { SnapshotFileReader } from "../../../src/node/storage/snapshots/snapshot-file.ts";
import { openSnapshotSource } from "../../../src/node/storage/snapshots/snapshot-source.ts";
import { decode } from "../../../src/system/etcd-protocol/codec.ts";
import { withScratch } from "../../../src/system/files/scratch.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { ReplayedState } from "../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore, type RestorePlan } from "../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../src/tools/backup/run/cycles.ts";
import { SnapshotKeys } from "../../../src/tools/kube/files/snapshot-keys.ts";
import { etcdBuckets } from "../../../src/tools/migration/snapshot/kvd-to-etcd.ts";
import { receivedStream } from "../../../src/tools/migration/snapshot/row-pages.ts";
import { ScratchFile } from "../../../src/tools/migration/snapshot/scratch-file.ts";
import { readerOf, snapshotOf } from "../../framework/etcd/bolt-files.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../framework/storage/trial-disk.ts";

const SETTINGS = { recipients: [], fullEveryMs: 3_600_000, keep: {} };

/** Three nodes with keys under `a/`, and an empty backup. */
async function filled(keys: number, timeoutMs = 10_000) {
  const world = virtualCluster(3);
  const { cluster, client, ended, node, leader } = world;
  await ended(client.putAll(Array.from({ length: keys }, (_, index) => [`a/${index}`, "old"])));
  await cluster.runFor(2_000);
  const disk = new TrialDisk(new Volume());
  const writer = await BackupWriter.open("/backup", disk);
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const endpoints = cluster.members.map(({ address }) => address);
  const hasty = new Client({ endpoints, timeoutMs }, cluster.seams(host));
  const context = {
    client: hasty,
    timeoutMs: 10_000,
    clock: node(1).host,
    job,
    writer,
    backupId: 1,
    settings: SETTINGS,
  };
  const isDeleting = () => leader().groups.some(({ state }) => state.machine.clearings.length > 0);
  /** Resolves once the delete has taken effect, and its steps have begun. */
  const beginDelete = async () => {
    client.deleteRange({ prefix: "a/", stepKeys: 1 }).catch(() => undefined);
    while ((await client.get("a/0")).record !== undefined);
    return client.put("a/99", "new");
  };
  return { ...world, context, isDeleting, beginDelete, read: () => new BackupDirectory("/backup", disk) };
}

function keysOf(directory: BackupDirectory, plan: Omit<RestorePlan, "newest">): Promise<string[]> {
  return withScratch(undefined, async (scratch) => {
    const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });
    const keys = [...state.keys()].map(({ key }) => keyText(key));
    await state.close();
    return keys;
  });
}

t.test(
  "a backup outlasts a range delete, and has all of its keys or none at every point in time",
  async (t) => {
    const { client, ended, context, isDeleting, beginDelete, read } = await filled(200, 100);
    const cycles = new Cycles(context);
    await ended(cycles.next());
    await ended(beginDelete());
    t.ok(isDeleting());
    await ended(cycles.next());
    const { value: first } = await ended(client.history("a/0").next());
    const deletedMs = present(first?.time, "a change has a time").getTime();
    const keysAt = async (atMs?: number) => keysOf(read(), await planRestore(read(), { atMs }, job));
    t.same(await keysAt(), ["a/99"]);
    t.equal((await keysAt(deletedMs - 1)).length, 200);
    t.same(await keysAt(deletedMs), []);
    t.same(await keysAt(deletedMs + 50), ["a/99"]);
  },
);

t.test("a snapshot from the middle of a range delete shows none of the deleted keys", async (t) => {
  const { ended, context, isDeleting, beginDelete, read } = await filled(1_000);
  const { writer } = context;
  const addGeneration = writer.addGeneration.bind(writer);
  // The cycle has its position by now. It ends here, because its changes would wait for the delete.
  writer.addGeneration = async (...given) => {
    await beginDelete();
    await addGeneration(...given);
    throw new Error("the full copy is saved");
  };
  await t.rejects(ended(new Cycles(context).next()), /the full copy is saved/);
  t.ok(isDeleting());
  const directory = read();
  const plan = await planRestore(directory, {}, job);
  t.same(await keysOf(directory, plan), ["a/99"]);
  const crypto = new SystemCrypto();
  await ScratchFile.during(tmpdir(), async (file) => {
    const source = await openSnapshotSource(crypto, directory.pieces(plan.full));
    const snapshot = await SnapshotKeys.ofKvd(source, crypto, file, job.signal);
    t.equal((await snapshot.get("a/98")).record, undefined);
    t.ok((await snapshot.get("a/99")).record);
  });
  await ScratchFile.during(tmpdir(), async (file) => {
    const reader = new SnapshotFileReader(crypto);
    const chunks = [];
    for await (const piece of directory.pieces(plan.full))
      for (const item of reader.push(piece))
        if (item.kind === "chunk")
          chunks.push(makeRecord(crypto, RECORD_TYPE.snapshotChunk, chunkKey(item.index), item.content));
    const { manifest } = await openSnapshotSource(crypto, directory.pieces(plan.full));
    const { buckets } = await etcdBuckets(await receivedStream({ manifest, chunks }, file, job), file, job);
    const rows = readerOf(await snapshotOf(buckets)).bucket("key") ?? [];
    const keys = Array.from(rows, ({ value }) => keyText(decode("KeyValue", value).key));
    t.same(keys, ["a/99"], "in etcd's format too");
  });
});
