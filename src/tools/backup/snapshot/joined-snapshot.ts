import { rm } from "node:fs/promises";
import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { ALL_HOME, groupOf } from "../../../core/kv/shards/map.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import { targetGroups } from "../../../core/kv/shards/plans.ts";
import type { MachineMeta } from "../../../core/kv/state.ts";
import { type RowTable, readUserKey, userKey } from "../../../node/storage/format/schema.ts";
import {
  type CutChunks,
  cutChunks,
  STREAM_START,
  type StoredRow,
  streamOf,
} from "../../../node/storage/format/snapshot-chunks.ts";
import { makeManifest } from "../../../node/storage/format/snapshot-manifest.ts";
import { JoinedRows } from "../../../node/storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { refuseMismatch } from "../../../node/storage/snapshots/snapshot-file.ts";
import { isBackupsRow } from "../../../node/storage/state/expected-backups.ts";
import { local } from "../../../system/files/whole-file.ts";
import { collectSpentBuffers } from "../../../system/io/spent-buffers.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { merged } from "./merged-rows.ts";
import { ShardCover } from "./shard-cover.ts";
import type { SnapshotStream } from "./snapshot-job.ts";

const crypto = new SystemCrypto();
const HOME_TABLES: ReadonlySet<RowTable> = new Set(["leases", "principals", "audit"]);
/** Each takes a few MiB of memory while it is read. */
const MERGED_PARTS_MAX = 16;

/** Gets the rows of keys that a part does not contribute. They have the part's group, and no values. */
type OnOmitted = (rows: readonly StoredRow[]) => Promise<void>;

/** The snapshot of one group, at a node or in a file. */
export interface Part {
  readonly manifest: SnapshotManifest;
  readonly ownedShards: OwnedShards;
  /** Each call yields the same verified rows. */
  rows(): AsyncIterable<readonly StoredRow[]>;
}

/** The snapshots of a cluster's groups, one of each, and which keys each contributes. */
export interface Parts {
  readonly home: Part;
  readonly others: readonly Part[];
  readonly cover: ShardCover;
}

export function partOf(group: GroupId, manifest: SnapshotManifest, rows: Part["rows"]): Part {
  return { manifest, rows, ownedShards: new OwnedShards(group, manifest.machine.sharding) };
}

export function partsOf(home: Part, others: readonly Part[], purpose: "backup" | "salvage"): Parts {
  const ownedShards = others.map((part) => part.ownedShards);
  return { home, others, cover: new ShardCover(home.ownedShards, ownedShards, purpose) };
}

/**
 * Makes one snapshot in which the root group has every key, without history. The manifest needs the hash and key count, so
 * this reads the parts once, and its chunks read them again.
 *
 * A part may have several rows for a key, and only its manifest says how many keys remain. So a temporary state in `scratch`
 * counts those that are left out, which are few: the keys of shards that are moving.
 */
export async function joinedSnapshot(parts: Parts, scratch: string, job: Job): Promise<SnapshotStream> {
  const path = join(scratch, "keys");
  const omitted = await local(path, async () => new JoinedRows(path, crypto));
  try {
    const total = (of: (manifest: SnapshotManifest) => number): number =>
      [parts.home, ...parts.others].reduce((sum, { manifest }) => sum + of(manifest), 0);
    const bytesMax = total(({ bytes }) => bytes);
    let progress = STREAM_START;
    for await (const cut of cutsOf(parts, (rows) => local(path, async () => omitted.add(rows)))) {
      job.signal.throwIfAborted();
      collectSpentBuffers();
      progress = cut.progress;
      job.onProgress(Math.min(1, progress.bytes / bytesMax), "merging the keys of all groups");
    }
    const machine = {
      ...joinedMeta(parts),
      keyCount: total(({ machine }) => machine.keyCount) - omitted.count("keys"),
      expiryCount: total(({ machine }) => machine.expiryCount) - omitted.count("expiries"),
    };
    const { chunks, bytes, chain } = progress;
    const fields = { machine, counts: { eventRows: 0, tombstones: 0 }, chunks, bytes, chain };
    const manifest = makeManifest(crypto, { ...parts.home.manifest, ...fields });
    return { manifest, chunks: chunksOf(parts, manifest), isVerified: true };
  } finally {
    await omitted.close();
    await rm(path, { recursive: true });
  }
}

async function* chunksOf(parts: Parts, manifest: SnapshotManifest): AsyncGenerator<Uint8Array> {
  let progress = STREAM_START;
  for await (const cut of cutsOf(parts)) {
    progress = cut.progress;
    for (const { chunk } of cut.sealed) yield chunk;
  }
  refuseMismatch(manifest, progress);
}

/** The chunks of the joined snapshot. Each call yields the same. */
async function* cutsOf(parts: Parts, onOmitted?: OnOmitted): AsyncGenerator<CutChunks> {
  const all = [parts.home, ...parts.others];
  let progress = STREAM_START;
  for (let at = 0; at < all.length; at += MERGED_PARTS_MAX) {
    const sources = all
      .slice(at, at + MERGED_PARTS_MAX)
      .map((part) => takenRows(part, parts.cover, onOmitted));
    for await (const rows of merged(sources)) {
      const cut = cutChunks(crypto, { progress, streams: [streamOf(rows)], isEnd: false });
      progress = cut.progress;
      yield cut;
    }
  }
  yield cutChunks(crypto, { progress, streams: [], isEnd: true });
}

async function* takenRows(part: Part, cover: ShardCover, onOmitted?: OnOmitted): AsyncGenerator<StoredRow[]> {
  const { group } = part.ownedShards;
  const takes = cover.filterOf(part.ownedShards);
  for await (const rows of part.rows()) {
    const [taken, omitted]: [StoredRow[], StoredRow[]] = [[], []];
    for (const row of rows) {
      const { table, key, value } = row;
      if (
        isOfKey(row)
          ? takes(readUserKey(key))
          : group === ROOT_GROUP && (HOME_TABLES.has(table) || isBackupsRow(row))
      )
        taken.push(row);
      else if (isOfKey(row))
        omitted.push({ table, key: userKey(group, readUserKey(key)), value: value && EMPTY_BYTES });
    }
    await onOmitted?.(omitted);
    yield taken;
  }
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
  const whole = new OwnedShards(ROOT_GROUP, undefined);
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

/** The commands that recreate the original shard layout on a restored cluster. */
export function shardCommands({ machine }: SnapshotManifest): readonly string[] {
  const { map } = new OwnedShards(ROOT_GROUP, machine.sharding);
  return map.prefixes.flatMap((sharded) => {
    const groups = targetGroups(sharded);
    const text = showKey(sharded.prefix);
    const word = /^[\w/][\w@%+,./:-]*$/.test(text) ? text : `-k hex ${sharded.prefix.toHex()}`;
    const size = groups.some((id) => groupOf(map, id)?.members.length === 5) ? " --size 5" : "";
    return groups.length === 0 ? [] : [`kvadm shard create ${word} --groups ${groups.length}${size}`];
  });
}
