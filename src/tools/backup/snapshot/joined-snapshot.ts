import { rm } from "node:fs/promises";
import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES, toHex } from "../../../core/base/bytes.ts";
import { type GroupId, HOME_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { ALL_HOME, groupOf } from "../../../core/kv/shards/map.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import { targetGroups } from "../../../core/kv/shards/plans.ts";
import type { MachineMeta } from "../../../core/kv/state.ts";
import { type RowTable, readUserKey } from "../../../node/storage/format/schema.ts";
import {
  type CutChunks,
  cutChunks,
  STREAM_START,
  type StoredRow,
  streamOf,
} from "../../../node/storage/format/snapshot-chunks.ts";
import { JoinedRows } from "../../../node/storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { openSnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { local } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { merged } from "./merged-rows.ts";
import { ShardCover } from "./shard-cover.ts";
import { type Sink, writeSnapshot } from "./snapshot-job.ts";

const crypto = new SystemCrypto();
const HOME_TABLES: ReadonlySet<RowTable> = new Set(["leases", "principals", "audit"]);
/** Each takes a few MiB of memory while it is read. */
const MERGED_PARTS_MAX = 16;

/** The snapshot of one group, in a temporary file. */
export interface Part {
  readonly file: string;
  readonly manifest: SnapshotManifest;
  readonly ownedShards: OwnedShards;
}

/** The snapshots of a cluster's groups, and which keys each contributes. */
export interface Parts {
  readonly home: Part;
  readonly others: readonly Part[];
  readonly cover: ShardCover;
}

export function partOf(group: GroupId, file: string, manifest: SnapshotManifest): Part {
  return { file, manifest, ownedShards: new OwnedShards(group, manifest.machine.sharding) };
}

export function partsOf(home: Part, others: readonly Part[], purpose: "backup" | "salvage"): Parts {
  const ownedShards = others.map((part) => part.ownedShards);
  return { home, others, cover: new ShardCover(home.ownedShards, ownedShards, purpose) };
}

/**
 * Writes one snapshot in which home has every key, without history. A file begins with its hash and its number of keys, so this
 * reads the parts twice. Only the keys, without their values, pass through `scratch`.
 */
export async function writeJoined(
  parts: Parts,
  { scratch, sink }: { readonly scratch: string; readonly sink: Sink },
  job: Job,
): Promise<SnapshotManifest> {
  const manifest = await joinedManifest(parts, join(scratch, "keys"), job);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const { sealed } of cutsOf(parts)) for (const { chunk } of sealed) yield chunk;
  }
  await writeSnapshot({ manifest, chunks: chunks() }, sink, job);
  return manifest;
}

/** A part may have several rows for a key, so a temporary state at `path` counts the keys. */
async function joinedManifest(parts: Parts, path: string, job: Job): Promise<SnapshotManifest> {
  const counted = await local(path, async () => new JoinedRows(path, crypto));
  try {
    const bytesMax = [parts.home, ...parts.others].reduce((sum, { manifest }) => sum + manifest.bytes, 0);
    let progress = STREAM_START;
    for await (const cut of cutsOf(parts)) {
      job.signal.throwIfAborted();
      progress = cut.progress;
      const keys = cut.rows
        .filter(isOfKey)
        .map(({ table, key, value }) => ({ table, key, value: value && EMPTY_BYTES }));
      await local(path, () => counted.add(keys));
      job.onProgress(Math.min(1, progress.bytes / bytesMax), "joining the keys of the groups");
    }
    return counted.manifestOf({ ...parts.home.manifest, machine: joinedMeta(parts) }, progress);
  } finally {
    await counted.close();
    await rm(path, { recursive: true });
  }
}

/** The chunks of the joined snapshot, with the rows that went into them. Each call yields the same. */
async function* cutsOf(parts: Parts): AsyncGenerator<CutChunks & { readonly rows: readonly StoredRow[] }> {
  const all = [parts.home, ...parts.others];
  let progress = STREAM_START;
  for (let at = 0; at < all.length; at += MERGED_PARTS_MAX) {
    const sources = all.slice(at, at + MERGED_PARTS_MAX).map((part) => takenRows(part, parts.cover));
    for await (const rows of merged(sources)) {
      const cut = cutChunks(crypto, { progress, streams: [streamOf(rows)], isEnd: false });
      progress = cut.progress;
      yield { ...cut, rows };
    }
  }
  yield { ...cutChunks(crypto, { progress, streams: [], isEnd: true }), rows: [] };
}

async function* takenRows({ file, ownedShards }: Part, cover: ShardCover): AsyncGenerator<StoredRow[]> {
  const takes = cover.filterOf(ownedShards);
  const isTaken = (row: StoredRow): boolean =>
    isOfKey(row)
      ? takes(readUserKey(row.key))
      : ownedShards.group === HOME_GROUP && HOME_TABLES.has(row.table);
  for await (const rows of (await openSnapshotSource(crypto, filePieces(file))).rows())
    yield rows.filter(isTaken);
}

function isOfKey({ table }: StoredRow): boolean {
  return table === "keys" || table === "expiries";
}

/** The map keeps each shard's target group, so that a restore can print how the keys were sharded. */
function joinedMeta({ home, others }: Parts): MachineMeta {
  const machines = [home, ...others].map(({ manifest }) => manifest.machine);
  const revision = Math.max(...machines.map((machine) => machine.revision));
  const timeMs = Math.max(...machines.map((machine) => machine.timeMs));
  const { map } = home.ownedShards;
  const whole = new OwnedShards(HOME_GROUP, undefined);
  const prefixes = map.prefixes.map((prefix) => ({ ...prefix, owners: ALL_HOME }));
  whole.setMap({ ...map, epoch: map.epoch + 1, prefixes, move: undefined, past: [] });
  const sharding = present(whole.encoded, "owned shards with a map are encoded");
  const clearings = machines.flatMap((machine) => machine.clearings ?? []);
  return {
    ...home.manifest.machine,
    revision,
    compacted: revision,
    timeMs,
    sharding,
    ...(clearings.length > 0 && { clearings }),
  };
}

/** The commands that spread a restored cluster's keys as they were. */
export function shardCommands({ machine }: SnapshotManifest): readonly string[] {
  const { map } = new OwnedShards(HOME_GROUP, machine.sharding);
  return map.prefixes.flatMap((sharded) => {
    const groups = targetGroups(sharded);
    const text = showKey(sharded.prefix);
    const word = /^[\w/][\w@%+,./:-]*$/.test(text) ? text : `-k hex ${toHex(sharded.prefix)}`;
    const size = groups.some((id) => groupOf(map, id)?.members.length === 5) ? " --size 5" : "";
    return groups.length === 0 ? [] : [`kvadm shard create ${word} --groups ${groups.length}${size}`];
  });
}
