import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { KeyRecord } from "../../../../src/core/kv/key-record.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { NodeSnapshot } from "../../../../src/node/storage/offline/stored-stream.ts";
import { decode } from "../../../../src/system/etcd-protocol/codec.ts";
import { readRevisionKey } from "../../../../src/tools/migration/snapshot/buckets.ts";
import { etcdBuckets } from "../../../../src/tools/migration/snapshot/kvd-to-etcd.ts";
import { ScratchFile } from "../../../../src/tools/migration/snapshot/scratch-file.ts";
import { readerOf, snapshotOf } from "../../../framework/etcd/bolt-files.ts";
import { del } from "../../../framework/fixtures/test-state.ts";
import { put, setUp } from "../../../framework/storage/disk-machine.ts";
import { snapshotOf as nodeSnapshotOf } from "../../../framework/storage/snapshot-contract.ts";
import { crypto } from "../../../framework/storage/storage-fixture.ts";
import { QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

const KEYS = 5000;

function textOf({ createRevision, modRevision, version, value }: Omit<KeyRecord, "leaseId">): string {
  return `${createRevision} ${modRevision} ${version} ${crypto.crc32(value)}`;
}

/** The keys that etcd would show at a revision. */
function keysAt(file: Buffer, revision: number): Map<string, string> {
  const keys = new Map<string, string>();
  for (const row of readerOf(file).bucket("key") ?? []) {
    const change = readRevisionKey(row.key);
    if (change.revision > revision || row.value.length === 0) continue;
    const item = decode("KeyValue", row.value);
    if (change.isDelete) keys.delete(keyText(item.key));
    else keys.set(keyText(item.key), textOf(item));
  }
  return keys;
}

t.test(
  "etcd's file has the keys and their past, though they changed while the node made its snapshot",
  async (t) => {
    const { path, storage, model, write } = await setUp(t, undefined, CLUSTER_LATEST);
    t.teardown(() => storage.close());
    const random = new SeededRandom(3);
    const putOf = (key: number) => put(key, random.isLucky(0.1) ? 3000 : 20, random.below(99));
    const draw = () => (random.isLucky(0.2) ? del(`k${random.below(KEYS)}`) : putOf(random.below(KEYS)));
    await write(...Array.from({ length: KEYS }, (_, key) => putOf(key)));
    const states = new Map<number, Map<string, string>>();
    const snapshot = nodeSnapshotOf(storage);
    while (storage.snapshots(ROOT_GROUP).isWriting) {
      const compact = { kind: "compact", revision: model.meta.revision - 3000 } as const;
      await write(compact, ...Array.from({ length: 100 }, draw));
      const keys = Array.from(
        model.range(EMPTY_BYTES, undefined),
        ([key, record]) => [keyText(key), textOf(record)] as const,
      );
      states.set(model.meta.revision, new Map(keys));
    }
    const manifest = await snapshot;
    const stream = present(await NodeSnapshot.open(path, manifest, crypto), "the node has its snapshot");
    const file = await ScratchFile.during(path, async (scratch) =>
      snapshotOf((await etcdBuckets(stream, scratch, QUIET_JOB)).buckets),
    ).finally(() => stream.close());
    const { revision, compacted } = manifest.machine;
    const kept = [...states].filter(([at]) => at > compacted && at <= revision);
    t.ok(compacted > 0 && kept.length >= 2, "several commits fell into the walk");
    for (const [at, keys] of [...kept.slice(0, 1), ...kept.slice(-1)])
      deepStrictEqual(keysAt(file, at), keys);
  },
);
