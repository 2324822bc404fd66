import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { present } from "../../../core/base/assert.ts";
import { toHex } from "../../../core/base/bytes.ts";
import { type GroupId, HOME_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { ALL_HOME, groupOf } from "../../../core/kv/shards/map.ts";
import { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import { targetGroups } from "../../../core/kv/shards/plans.ts";
import type { MachineMeta } from "../../../core/kv/state.ts";
import { readUserKey } from "../../../node/storage/format/schema.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";
import { JoinedRows } from "../../../node/storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { openSnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { local } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { showKey } from "../../../system/text/key-text.ts";
import { groupName } from "../../monitor/group-poll.ts";
import { ShardCover } from "./shard-cover.ts";
import { type Sink, writeSnapshot } from "./snapshot-job.ts";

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

/** Writes one snapshot in which home has every key, without history. Deletes the files of the parts. */
export async function writeJoined(
  parts: Parts,
  { scratch, sink }: { readonly scratch: string; readonly sink: Sink },
  job: Job,
): Promise<SnapshotManifest> {
  const { home, others, cover } = parts;
  const crypto = new SystemCrypto();
  const joined = await local(scratch, async () => new JoinedRows(join(scratch, "joined"), crypto));
  try {
    for (const [index, { file, ownedShards }] of [home, ...others].entries()) {
      const takes = cover.filterOf(ownedShards);
      const isTaken = ({ table, key }: StoredRow): boolean =>
        table === "keys" || table === "expiries"
          ? takes(readUserKey(key))
          : ownedShards.group === HOME_GROUP &&
            (table === "leases" || table === "principals" || table === "audit");
      for await (const rows of (await openSnapshotSource(crypto, filePieces(file))).rows()) {
        job.signal.throwIfAborted();
        job.onProgress(index / (others.length + 1), `joining the keys of ${groupName(ownedShards.group)}`);
        await local(scratch, () => joined.add(rows.filter(isTaken)));
      }
      await rm(file);
    }
    const base = { ...home.manifest, machine: joinedMeta(parts) };
    const manifest = await joined.manifest(base, () => setImmediate(undefined, { signal: job.signal }));
    await writeSnapshot({ manifest, chunks: joined.chunks(manifest) }, sink, job);
    return manifest;
  } finally {
    await joined.close();
  }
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
