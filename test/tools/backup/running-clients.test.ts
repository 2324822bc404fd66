import { Readable } from "node:stream";
import t from "tap";
import { CLUSTER_0_9 } from "../../../src/core/base/cluster-version.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { DATA_DIRECTORY } from "../../../src/lab/world/member-disk.ts";
import { initDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { openSnapshotSource } from "../../../src/node/storage/snapshots/snapshot-source.ts";
import { restoredClusterId, restoredState } from "../../../src/node/storage/state/initial-state.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { saveWhole } from "../../../src/tools/backup/snapshot/whole-snapshot.ts";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";
import { memorySink, QUIET_JOB, TrialDisk } from "../../framework/storage/trial-disk.ts";

const crypto = new SystemCrypto();
const LONG = { ttlMs: 600_000 };

/** Saves a snapshot, and returns a function that replaces a cluster by one that is restored from it. */
async function saved(source: KeyedCluster, changed = {}): Promise<(cluster: KeyedCluster) => void> {
  const sink = memorySink();
  const fetching = {
    client: source.admin,
    timeoutMs: 10_000,
    job: QUIET_JOB,
    maxAgeMs: 0,
    needsQuorum: true,
  };
  await source.ended(saveWhole(sink, undefined, fetching));
  return (cluster) =>
    cluster.found(cluster.adminToken, async (identity) => {
      const snapshot = await openSnapshotSource(crypto, Readable.from(sink.pieces));
      const clusterId = restoredClusterId(crypto, identity.clusterId, snapshot.manifest);
      const manifest = { ...snapshot.manifest, machine: { ...snapshot.manifest.machine, ...changed } };
      const volume = new Volume();
      const options = {
        disk: new TrialDisk(volume),
        initialState: restoredState({ manifest, rows: () => snapshot.rows() }, identity.genesis, crypto),
      };
      await initDataDirectory(DATA_DIRECTORY, { ...identity, clusterId }, crypto, options);
      return volume;
    });
}

t.test("a client continues with a restored cluster, and learns what it has lost", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  await cluster.ended(admin.put("s/1", "saved"));
  const kept = await cluster.ended(admin.lock("kept", LONG));
  const revokedLater = await cluster.ended(admin.lock("revoked-later", LONG));
  const restore = await saved(cluster);
  const lost = await cluster.ended(admin.lock("lost", LONG));
  const { leaseId } = await cluster.ended(admin.grantLease(LONG));
  const lostLease = await cluster.ended(admin.holdLease(leaseId));
  await cluster.ended(admin.shards.spread("s/", 1));
  await cluster.ended(admin.shards.settled());
  await cluster.ended(admin.put("s/1", "lost"));
  const watched = ["a", "s/"].map((prefix) => admin.watch({ prefix })[Symbol.asyncIterator]().next());
  await cluster.runFor(500);

  for (const round of ["first", "second"]) {
    const doubtful = admin.put("doubtful", "");
    const ends = Promise.allSettled([doubtful, ...watched]);
    restore(cluster);
    const { record } = await cluster.ended(admin.get("s/1", { consistency: "sequential" }));
    t.equal(Buffer.from(record?.value ?? []).toString(), "saved", `after the ${round} restore`);
    const gap = { reason: { failure: { code: "compacted" } } };
    t.match(await cluster.ended(ends), [{ reason: { failure: { outcome: "unknown" } } }, gap, gap]);
    t.equal((await cluster.ended(admin.get("doubtful"))).record, undefined, "a write is not repeated there");
    t.equal(await cluster.codeOf(admin.put("s/2", "", { fence: kept.fence })), "done");
  }
  t.equal(await cluster.codeOf(admin.revokeLease(revokedLater.leaseId)), "done");
  await cluster.runFor(1_000);
  t.same([kept.isHeld, lost.isHeld, revokedLater.isHeld], [true, false, false]);
  t.notOk(lostLease.isHeld);
});

t.test("a live copy gets a restored value that has the revision of its own", async (t) => {
  // Both have the same id, like a cluster that has lost its disks and started empty.
  const [lost, cluster] = [new KeyedCluster(), new KeyedCluster()];
  const { admin } = cluster;
  await lost.ended(
    lost.admin.putAll([
      ["same", "1"],
      ["secret", "original"],
    ]),
  );
  await cluster.ended(
    admin.putAll([
      ["same", "1"],
      ["secret", "default"],
    ]),
  );
  const restore = await saved(lost);
  const seen: string[] = [];
  void (async () => {
    for await (const event of admin.watch({ prefix: "", now: true }))
      if (event.kind === "put") seen.push(`${Buffer.from(event.key)}=${Buffer.from(event.record.value)}`);
  })();
  await cluster.runFor(500);
  restore(cluster);
  await cluster.runFor(30_000);
  t.same(seen, ["same=1", "secret=default", "secret=original"]);
});

t.test("a watch learns of a restore that has lowered the revisions", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  await cluster.ended(admin.put("a", "1"));
  const restore = await saved(cluster);
  await cluster.ended(admin.advanceRevision(2 ** 48));
  const watched = Promise.allSettled([admin.watch({ key: "a" })[Symbol.asyncIterator]().next()]);
  await cluster.runFor(500);
  restore(cluster);
  t.match(await cluster.ended(watched), [{ reason: { failure: { code: "compacted" } } }]);
  const later = admin.watch({ key: "a" });
  await cluster.ended(later.started);
  await cluster.ended(admin.put("a", "2"));
  t.match(await cluster.ended(later[Symbol.asyncIterator]().next()), { value: { kind: "put" } });
});

t.test("each restore of a snapshot with 16-digit revisions begins above the one before", async (t) => {
  const cluster = new KeyedCluster();
  await cluster.ended(cluster.admin.put("a", "1"));
  let last = 1.6e15;
  const restore = await saved(cluster, { revision: last, clusterVersion: CLUSTER_0_9 });
  for (const round of ["first", "second"]) {
    restore(cluster);
    await cluster.ended(cluster.admin.get("a"));
    const { revision } = await cluster.ended(cluster.admin.put("a", round));
    t.ok(revision > last + 1e6, round);
    last = revision;
    await cluster.runFor(2000);
  }
});

t.test("a client refuses a cluster that has its key, but the data of another cluster", async (t) => {
  const [cluster, other] = [new KeyedCluster(), new KeyedCluster()];
  other.found(other.adminToken);
  const restore = await saved(other);
  await cluster.ended(cluster.admin.put("a", "1"));
  restore(cluster);
  t.equal(await cluster.codeOf(cluster.admin.get("a")), "foreign_cluster");
});
