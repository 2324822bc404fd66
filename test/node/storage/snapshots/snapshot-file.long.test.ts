import { Readable } from "node:stream";
import t from "tap";
import { CLUSTER_LATEST, CLUSTER_VERSIONS } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { makeManifest } from "../../../../src/node/storage/format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../../../../src/node/storage/snapshot.ts";
import {
  fileHeader,
  SnapshotFileError,
  type SnapshotFileItem,
  SnapshotFileReader,
} from "../../../../src/node/storage/snapshots/snapshot-file.ts";
import { openSnapshotSource, rowsIn } from "../../../../src/node/storage/snapshots/snapshot-source.ts";
import { writeSnapshot } from "../../../../src/tools/backup/snapshot/snapshot-job.ts";
import { IN_MEMORY, initialisedInMemory } from "../../../framework/storage/memory-disk.ts";
import { snapshotBytes } from "../../../framework/storage/snapshot-bytes.ts";
import {
  bytesOf,
  comparable,
  crypto,
  deps,
  flush,
  flushOf,
  keyRow,
  pattern,
  record,
} from "../../../framework/storage/storage-fixture.ts";
import { memorySink, QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

const KEYS = 2000;

const storage = await openDataDirectory(IN_MEMORY, { ...deps, disk: await initialisedInMemory() });
const rows = Array.from({ length: KEYS }, (_, at) => keyRow(bytesOf(`key-${at}`), record(pattern(300, at))));
const flushed = flushOf(1, 9, rows, KEYS);
await flush(storage.state(ROOT_GROUP), {
  ...flushed,
  meta: { ...flushed.meta, clusterVersion: CLUSTER_LATEST },
});
const snapshots = storage.snapshots(ROOT_GROUP);
const manifest = await new Promise<SnapshotManifest>((resolve) => snapshots.write(resolve));
const chunks = Array.from(
  { length: manifest.chunks },
  (_, at) => snapshots.readChunk(at) ?? new Uint8Array(0),
);
const SAVED_MS = 1_800_000_000_000;
const file = snapshotBytes(snapshots, manifest, SAVED_MS);

function read(bytes: Uint8Array, pieceBytes = 65_536): SnapshotFileItem[] {
  const reader = new SnapshotFileReader(crypto);
  const items: SnapshotFileItem[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    for (const item of reader.push(bytes.subarray(at, at + pieceBytes)))
      items.push(item.kind === "chunk" ? { ...item, content: item.content.slice() } : item);
  }
  reader.end();
  return items;
}

/** The code with which the bytes are refused. */
function codeOf(bytes: Uint8Array): string {
  try {
    read(bytes);
    return "taken";
  } catch (error) {
    if (error instanceof SnapshotFileError) return error.code;
    throw error;
  }
}

t.test("a snapshot file round-trips, read in pieces of any size", async (t) => {
  t.ok(manifest.chunks >= 3);
  for (const pieceBytes of [1000, 4096, 65_536, file.length]) {
    const [first, ...rest] = read(file, pieceBytes);
    t.same(comparable(first), comparable({ kind: "manifest", manifest, format: 27, savedMs: SAVED_MS }));
    t.same(
      rest.map((item) => item.kind === "chunk" && item.index),
      chunks.map((_, at) => at),
    );
  }
});

t.test("a file has the layout and the format that the release of its cluster reads", async (t) => {
  const heads = CLUSTER_VERSIONS.map((clusterVersion) => {
    const older = makeManifest(crypto, { ...manifest, machine: { ...manifest.machine, clusterVersion } });
    const header = Buffer.from(fileHeader(crypto, older, SAVED_MS));
    const [head] = new SnapshotFileReader(crypto).push(header);
    return head?.kind === "manifest" && [header.readUInt32BE(8), head.format, head.savedMs];
  });
  t.strictSame(heads, [
    [1, 18, undefined],
    [2, 19, SAVED_MS],
    [2, 20, SAVED_MS],
    [2, 21, SAVED_MS],
    [2, 22, SAVED_MS],
    [2, 23, SAVED_MS],
    [2, 24, SAVED_MS],
    [2, 25, SAVED_MS],
    [2, 26, SAVED_MS],
    [2, 27, SAVED_MS],
  ]);
});

t.test("all rows are read from it, verified", async (t) => {
  async function* pieces() {
    for (let at = 0; at < file.length; at += 10_000) yield file.subarray(at, at + 10_000);
  }
  const source = await openSnapshotSource(crypto, pieces());
  t.same(comparable(source.manifest), comparable(manifest));
  let count = 0;
  for await (const some of source.rows()) count += some.length;
  t.equal(count, KEYS);
});

t.test("a flipped bit anywhere is found", async (t) => {
  const counts = new Map<string, number>();
  for (let flip = 0; flip < 300; flip++) {
    // The beginning and the end densely, what lies between here and there.
    const span = 200 + Math.floor(((file.length - 400) * (flip - 140)) / 160);
    const at = flip < 100 ? flip : flip < 140 ? file.length - 1 - (flip - 100) : span;
    const flipped = Buffer.from(file);
    flipped[at] = (flipped[at] ?? 0) ^ (1 << (flip % 8));
    const code = codeOf(flipped);
    counts.set(code, (counts.get(code) ?? 0) + 1);
    if (code === "taken") t.fail(`byte ${at}`);
  }
  t.equal(counts.get("not_a_snapshot"), 8, "those of the magic");
  t.equal(counts.get("other_format"), 8, "those of the versions");
});

t.test("a truncated, overlong or foreign file is refused with the matching error code", async (t) => {
  for (const length of [8, 20, 100, 600, 5000, file.length - 40, file.length - 1]) {
    t.equal(codeOf(file.subarray(0, length)), "damaged", `${length} bytes`);
  }
  t.equal(codeOf(Buffer.concat([file, Uint8Array.of(0)])), "damaged");
  t.equal(codeOf(new Uint8Array(0)), "damaged");
  t.equal(codeOf(file.subarray(0, 3)), "damaged");
  t.equal(codeOf(bytesOf("some text that somebody wrote")), "not_a_snapshot");
});

t.test("a file is not finished unless its chunks are intact and match the manifest", async (t) => {
  const sink = { ...memorySink(), finish: async () => void t.fail("finished") };
  for (const [wrong, message] of [
    [{ chunks: chunks.toReversed() }, /chunk 0 is damaged/],
    [{ chunks: chunks.map((chunk) => chunk.with(-1, ~(chunk.at(-1) ?? 0))) }, /chunk 0 is damaged/],
    [{ chunks: chunks.slice(0, 2) }, /it has 2 of/],
    [{ manifest: { ...manifest, chain: manifest.chain.toReversed() } }, /hash does not match/],
  ] as const)
    await t.rejects(writeSnapshot({ manifest, chunks, ...wrong }, sink, QUIET_JOB), {
      code: "damaged",
      message,
    });
});

t.test("trailing data is detected when it arrives in a separate read", async (t) => {
  t.throws(() => read(Buffer.concat([file, file]), file.length), /trailing data/);
});

t.test("a malformed manifest is refused although its checksum is right", async (t) => {
  for (const wrong of [{ clusterId: pattern(31) }, { chain: pattern(33) }, { chunks: 2 ** 32 }]) {
    const malformed = makeManifest(crypto, { ...manifest, ...wrong });
    t.throws(() => read(fileHeader(crypto, malformed, SAVED_MS)), {
      code: "damaged",
      message: /manifest cannot be read: this is not a snapshot manifest/,
    });
  }
});

t.test("intact chunks that end in the middle of a row are refused", async (t) => {
  async function* contents() {
    for (const item of read(file).slice(0, -1)) if (item.kind === "chunk") yield item.content;
  }
  await t.rejects(Readable.from(rowsIn(crypto, contents())).toArray(), {
    code: "damaged",
    message: /last row .* is truncated/,
  });
});
