import t from "tap";
import { CLUSTER_0_6 } from "../../../src/core/base/cluster-version.ts";
import { Volume } from "../../../src/lab/disk/volume.ts";
import { DATA_DIRECTORY } from "../../../src/lab/world/member-disk.ts";
import { initDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { STREAM_START } from "../../../src/node/storage/format/snapshot-chunks.ts";
import { makeManifest } from "../../../src/node/storage/format/snapshot-manifest.ts";
import { emptyState, restoredState } from "../../../src/node/storage/state/initial-state.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";
import { TrialDisk } from "../../framework/storage/trial-disk.ts";

t.test("a restored node shows no revision or lease id that the lost cluster may have used", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(3);
  const crypto = new SystemCrypto();
  for (const {
    disk: { identity },
    storage,
  } of cluster.members) {
    const { clusterId, genesis } = identity;
    const { mark } = emptyState(genesis);
    const machine = { ...mark.machine, clusterVersion: CLUSTER_0_6 } as const;
    const manifest = makeManifest(crypto, { ...mark, machine, ...STREAM_START, clusterId });
    const initialState = restoredState({ manifest, async *rows() {} }, genesis, crypto);
    const volume = new Volume();
    await initDataDirectory(DATA_DIRECTORY, identity, crypto, { disk: new TrialDisk(volume), initialState });
    storage.replace({ volume });
  }
  node(3).isInvited = false;
  const read = client.get("k", { consistency: "stale", timeoutMs: 30_000 });
  await cluster.runFor(5_000);
  node(3).isInvited = true;
  node(3).start();
  t.match(`${(await ended(read)).revision}`, /^\d{13,14}$/, "even a stale read waits for the first batch");
  t.match(`${(await ended(client.grantLease({ ttlMs: 10_000 }))).leaseId}`, /^\d{13,14}$/);
});
