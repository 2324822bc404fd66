import { join } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { GroupDeps } from "../deps.ts";
import { DataDirectoryError } from "../directory/data-directory-error.ts";
import type { Disk, Environment } from "../disk.ts";
import { makeRecord, openRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import {
  MANIFEST_KEY,
  readSlot,
  SNAPSHOT_DIRECTORY_PATTERN,
  SNAPSHOT_TABLES,
  snapshotDirectoryName,
  WANTED_KEY,
} from "../format/schema.ts";
import { chunkKey, openChunk, type SealedChunk } from "../format/snapshot-chunks.ts";
import { manifestOf } from "../format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { SideEnvironment } from "./side-environment.ts";

export const EVERY_CHUNK = { start: chunkKey(0), end: chunkKey(2 ** 32) };

/**
 * The row that holds the manifest: `whole` for a complete snapshot, `wanted` for one that is being received.
 */
type ManifestRow = "whole" | "wanted";
const MANIFEST_KEYS: Readonly<Record<ManifestRow, Uint8Array>> = { whole: MANIFEST_KEY, wanted: WANTED_KEY };

/** The environment `snapshot-N`, with chunks and a manifest. */
export class SnapshotDirectory extends SideEnvironment {
  readonly #deps: GroupDeps;

  private constructor(path: string, deps: GroupDeps, opening: Promise<Environment>) {
    super(deps, "snapshot", path, opening);
    this.#deps = deps;
  }

  /** Makes an empty snapshot. It is not on disk before the first commit. */
  static create(number: number, deps: GroupDeps): SnapshotDirectory {
    const path = join(deps.dataDirectory, snapshotDirectoryName(number));
    const create = async (): Promise<Environment> => {
      deps.disk.makeDirectory(path);
      return deps.disk.createEnvironment(path, SNAPSHOT_TABLES);
    };
    return new SnapshotDirectory(path, deps, create());
  }

  /** Throws when the environment is not sound. */
  static open(number: number, deps: GroupDeps): SnapshotDirectory {
    const path = join(deps.dataDirectory, snapshotDirectoryName(number));
    deps.disk.checkEnvironment(path);
    const environment = deps.disk.openEnvironment({ path, tables: SNAPSHOT_TABLES, mode: "write" });
    const directory = new SnapshotDirectory(path, deps, Promise.resolve(environment));
    directory.opened = environment;
    return directory;
  }

  manifest(row: ManifestRow): SnapshotManifest | undefined {
    return this.opened && storedManifest(this.opened, this.#deps.crypto, row);
  }

  #manifestOperation(row: ManifestRow, manifest: SnapshotManifest | undefined): RowOperation {
    const key = MANIFEST_KEYS[row];
    const { crypto } = this.#deps;
    const value = manifest && makeRecord(crypto, RECORD_TYPE.snapshotManifest, key, manifest.encoded);
    return { table: "meta", key, value };
  }

  /** Indexes of the stored chunks. */
  *indexes(): Generator<number> {
    if (this.opened === undefined) return;
    for (const key of this.opened.keys("chunks", EVERY_CHUNK)) yield readSlot(key);
  }

  /** The sealed chunk; undefined when it is missing or damaged. */
  chunk(index: number): Uint8Array | undefined {
    const chunk = this.opened?.get("chunks", chunkKey(index));
    return chunk && openChunk(this.#deps.crypto, index, chunk) && chunk;
  }

  /** Makes one durable commit, if it fits. `wanted` is the manifest of a snapshot that is being received. */
  commit(chunks: readonly SealedChunk[], done: (bytes: number) => void, wanted?: SnapshotManifest): void {
    const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
    const rows = chunks.map(
      ({ index, chunk }): RowOperation => ({ table: "chunks", key: chunkKey(index), value: chunk }),
    );
    if (wanted !== undefined) rows.unshift(this.#manifestOperation("wanted", wanted));
    if (this.fits(bytes)) this.run((environment) => environment.commit(rows).then(() => bytes), done);
  }

  /** Marks the snapshot as complete. */
  commitWhole(manifest: SnapshotManifest, done: () => void): void {
    const rows = [this.#manifestOperation("wanted", undefined), this.#manifestOperation("whole", manifest)];
    this.finish((environment) => environment.commit(rows), done);
  }
}

/** Undefined when there is no such manifest, or it is not sound. */
export function storedManifest(
  environment: Environment,
  crypto: Crypto,
  row: ManifestRow,
): SnapshotManifest | undefined {
  const key = MANIFEST_KEYS[row];
  const body = openRecord(crypto, RECORD_TYPE.snapshotManifest, key, environment.get("meta", key));
  return body && manifestOf(crypto, undefined, body);
}

/** The useful snapshots of a data directory. */
export interface FoundSnapshots {
  readonly latest: SnapshotDirectory | undefined;
  readonly receiving: SnapshotDirectory | undefined;
  /** The greatest number of any snapshot that was there. */
  readonly lastNumber: number;
}

/** The facts that decide which snapshots are useful. */
export interface SnapshotUse {
  readonly clusterId: Uint8Array;
  readonly learned: Slot;
}

/**
 * Opens the last complete snapshot, and the one that is being received if it is ahead of this node. Removes
 * all others, including unfinished and damaged ones, because a snapshot can be made again.
 */
export async function openSnapshots(deps: GroupDeps, use: SnapshotUse): Promise<FoundSnapshots> {
  let latest: SnapshotDirectory | undefined;
  let receiving: SnapshotDirectory | undefined;
  const numbers = snapshotNumbers(deps.dataDirectory, deps.disk);
  for (const number of numbers) {
    const found = openSound(number, deps);
    if (found === undefined) continue;
    const manifests = { whole: found.manifest("whole"), wanted: found.manifest("wanted") };
    const manifest = manifests.whole ?? manifests.wanted;
    const isOurs = manifest !== undefined && equalBytes(manifest.clusterId, use.clusterId);
    let unused: SnapshotDirectory | undefined = found;
    if (isOurs && manifests.whole !== undefined && manifest.watermark <= use.learned) {
      [unused, latest] = [latest, found];
    } else if (isOurs && manifests.whole === undefined && manifest.watermark > use.learned) {
      [unused, receiving] = [receiving, found];
    }
    await unused?.remove();
  }
  return { latest, receiving, lastNumber: numbers.at(-1) ?? 0 };
}

/** Removes the snapshots that were being written or received. Works on a full disk. */
export function removeUnfinishedSnapshots(dataDirectory: string, disk: Disk): void {
  for (const number of snapshotNumbers(dataDirectory, disk)) {
    const path = join(dataDirectory, snapshotDirectoryName(number));
    if (disk.lacksKey(path, "meta", MANIFEST_KEY)) disk.remove(path);
  }
}

/** Ascending. A later snapshot has a higher watermark. */
export function snapshotNumbers(dataDirectory: string, disk: Disk): number[] {
  const numbers: number[] = [];
  for (const name of disk.list(dataDirectory)) {
    const number = SNAPSHOT_DIRECTORY_PATTERN.exec(name)?.[1];
    if (number !== undefined) numbers.push(Number(number));
  }
  return numbers.sort((left, right) => left - right);
}

function openSound(number: number, deps: GroupDeps): SnapshotDirectory | undefined {
  try {
    return SnapshotDirectory.open(number, deps);
  } catch (error) {
    // A read error may be temporary, so only a damaged snapshot is removed.
    if (error instanceof DataDirectoryError && error.code === "unreadable") throw error;
    deps.disk.remove(join(deps.dataDirectory, snapshotDirectoryName(number)));
    return undefined;
  }
}
