import t from "tap";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { openSnapshotSource } from "../../../src/node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../../src/system/files/scratch.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { ReplayedState } from "../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore } from "../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../src/tools/backup/run/backup-writer.ts";
import { Rounds } from "../../../src/tools/backup/run/rounds.ts";
import { SnapshotKeys } from "../../../src/tools/kube/files/snapshot-keys.ts";
import { ScratchFile } from "../../../src/tools/migration/snapshot/scratch-file.ts";
import { virtualCluster } from "../../node/runtime/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "./trial-disk.ts";

t.test("a full copy from the middle of a range delete shows none of the deleted keys", async (t) => {
  const { cluster, client, ended, node, leader } = virtualCluster(3);
  const isDeleting = () => leader().groups.some(({ state }) => state.machine.clearings.length > 0);
  await ended(client.putAll(Array.from({ length: 1_000 }, (_, index) => [`a/${index}`, "old"])));
  await cluster.runFor(2_000);
  client.deleteRange({ prefix: "a/", stepKeys: 1 }).catch(() => undefined);
  await cluster.runFor(1_000, isDeleting);
  await ended(client.put("a/99", "new"));
  const disk = new TrialDisk(new Volume());
  const writer = await BackupWriter.open("/backup", disk);
  const settings = { recipients: [], fullEveryMs: 3_600_000, keep: {} };
  await ended(new Rounds({ client, timeoutMs: 10_000, clock: node(1).host, job, writer, settings }).next());
  t.ok(isDeleting());
  const directory = new BackupDirectory("/backup", disk);
  const plan = await planRestore(directory, undefined, job);
  await withScratch(undefined, async (scratch) => {
    const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });
    const keys = [...state.keys()].map(({ key }) => keyText(key));
    await state.close();
    t.same(keys, ["a/99"]);
    await ScratchFile.during(scratch, async (file) => {
      const crypto = new SystemCrypto();
      const source = await openSnapshotSource(crypto, directory.pieces(plan.full));
      const snapshot = await SnapshotKeys.ofKvd(source, crypto, file, job.signal);
      t.equal((await snapshot.get("a/98")).record, undefined);
      t.ok((await snapshot.get("a/99")).record);
    });
  });
});
