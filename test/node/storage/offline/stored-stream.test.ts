import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { openChunk } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { NodeSnapshot } from "../../../../src/node/storage/offline/stored-stream.ts";
import { CHUNK_BYTES } from "../../../../src/node/storage/snapshot.ts";
import { initialised } from "../../../framework/storage/scratch.ts";
import { snapshotOf } from "../../../framework/storage/snapshot-contract.ts";
import {
  bytesOf,
  crypto,
  deps,
  entryWrite,
  flush,
  flushOf,
  keyRow,
  learned,
  pattern,
  promise,
  record,
  write,
} from "../../../framework/storage/storage-fixture.ts";

/** A running node with a snapshot of so many values, and the contents of its chunks. */
async function snapshotWith(t: Test, keys: number, valueBytes: number) {
  const path = await initialised(t);
  const storage = await openDataDirectory(path, deps);
  t.teardown(() => storage.close());
  await write(storage, promise(1), entryWrite(1, pattern(9, 1)), learned(2));
  const value = pattern(valueBytes, 1);
  const rows = Array.from({ length: keys }, (_, at) => keyRow(bytesOf(`k${1000 + at}`), record(value)));
  await flush(storage.state(ROOT_GROUP), flushOf(1, 2, rows, keys));
  const manifest = await snapshotOf(storage);
  const contents = Array.from({ length: manifest.chunks }, (_, index) => {
    const chunk = present(storage.snapshots(ROOT_GROUP).readChunk(index), "the chunk is sound");
    return present(openChunk(crypto, index, chunk), "the chunk is sound");
  });
  const open = async () => {
    const snapshot = present(await NodeSnapshot.open(path, manifest, crypto), "the snapshot is found");
    t.teardown(() => snapshot.close());
    return snapshot;
  };
  return { path, manifest, stream: Buffer.concat(contents), open };
}

t.test("any range of a node's snapshot can be read, also after the node has deleted it", async (t) => {
  // The only chunk of the first lies in a leaf. The chunks of the second need a tree of two levels.
  for (const [keys, valueBytes] of [
    [1, 10],
    [40, 800_000],
  ] as const) {
    const { path, stream, open } = await snapshotWith(t, keys, valueBytes);
    const snapshot = await open();
    rmSync(join(path, "snapshot-1"), { recursive: true });
    t.ok(stream.subarray(-20).equals(snapshot.read(stream.length - 20, Buffer.alloc(20))));
    t.ok(stream.subarray(3).equals(snapshot.read(3, Buffer.alloc(stream.length - 3))));
  }
});

t.test("another snapshot is not taken for the wanted one", async (t) => {
  const { path, manifest } = await snapshotWith(t, 1, 10);
  const other = await snapshotWith(t, 2, 10);
  t.equal(await NodeSnapshot.open(path, other.manifest, crypto), undefined);
  writeFileSync(join(other.path, "snapshot-1/data.mdb"), "no database");
  t.equal(await NodeSnapshot.open(other.path, manifest, crypto), undefined);
});

t.test("a damaged chunk is refused", async (t) => {
  const { path, stream, open } = await snapshotWith(t, 1, 2 * CHUNK_BYTES);
  const file = join(path, "snapshot-1/data.mdb");
  const bytes = readFileSync(file);
  const at = bytes.indexOf(stream.subarray(0, 100));
  writeFileSync(file, bytes.fill(0xff, at, at + 1), { flag: "r+" });
  const snapshot = await open();
  t.throws(() => snapshot.read(50, Buffer.alloc(1)), /chunk 0 failed verification/);
});
