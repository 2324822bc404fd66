import { join } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { GroupDeps } from "../deps.ts";
import { DataDirectoryError, throwIfRefused } from "../directory/data-directory-error.ts";
import type { Disk, Environment } from "../disk.ts";
import { makeRecord, openRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import {
  MANIFEST_KEY,
  SNAPSHOT_DIRECTORY_PATTERN,
  SNAPSHOT_TABLES,
  snapshotDirectoryName,
} from "../format/schema.ts";
import { chunkKey, openChunk, type SealedChunk } from "../format/snapshot-chunks.ts";
import { manifestOf } from "../format/snapshot-manifest.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { SideEnvironment } from "./side-environment.ts";

export const EVERY_CHUNK = { start: chunkKey(0), end: chunkKey(2 ** 32) };

/** The environment `snapshot-N`, with chunks and a manifest. */
export class SnapshotDirectory extends SideEnvironment {
  readonly #deps: GroupDeps;

  private constructor(path: string, deps: GroupDeps, opening: Promise<Environment>) {
    super(deps, "snapshot", path, opening);
    this.#deps = deps;
  }

  /** Creates an empty snapshot. It is not durable until the first commit. */
  static create(number: number, deps: GroupDeps): SnapshotDirectory {
    const path = join(deps.dataDirectory, snapshotDirectoryName(number));
    const create = async (): Promise<Environment> => {
      deps.disk.makeDirectory(path);
      return deps.disk.createEnvironment(path, SNAPSHOT_TABLES);
    };
    return new SnapshotDirectory(path, deps, create());
  }

  /** Throws if the environment is corrupt. */
  static open(number: number, deps: GroupDeps): SnapshotDirectory {
    const path = join(deps.dataDirectory, snapshotDirectoryName(number));
    // The free list is irrelevant, because a snapshot found at startup is never written to.
    deps.disk.checkEnvironment(path);
    const environment = deps.disk.openEnvironment({ path, tables: SNAPSHOT_TABLES, mode: "write" });
    const directory = new SnapshotDirectory(path, deps, Promise.resolve(environment));
    directory.opened = environment;
    return directory;
  }

  manifest(): SnapshotManifest | undefined {
    return this.opened && storedManifest(this.opened, this.#deps.crypto);
  }

  /** The sealed chunk; undefined when it is missing or damaged. */
  chunk(index: number): Uint8Array | undefined {
    const chunk = this.opened?.get("chunks", chunkKey(index));
    return chunk && openChunk(this.#deps.crypto, index, chunk) && chunk;
  }

  /** Makes one durable commit, if it fits. */
  commit(chunks: readonly SealedChunk[], done: (bytes: number) => void): void {
    const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
    const rows = chunks.map(
      ({ index, chunk }): RowOperation => ({ table: "chunks", key: chunkKey(index), value: chunk }),
    );
    if (this.fits(bytes)) this.run((environment) => environment.commit(rows).then(() => bytes), done);
  }

  /** Marks the snapshot as complete. */
  commitWhole(manifest: SnapshotManifest, done: () => void): void {
    const value = makeRecord(this.#deps.crypto, RECORD_TYPE.snapshotManifest, MANIFEST_KEY, manifest.encoded);
    this.finish((environment) => environment.commit([{ table: "meta", key: MANIFEST_KEY, value }]), done);
  }
}

/** Undefined if the snapshot is incomplete or its manifest is corrupt. */
export function storedManifest(environment: Environment, crypto: Crypto): SnapshotManifest | undefined {
  const record = environment.get("meta", MANIFEST_KEY);
  const body = openRecord(crypto, RECORD_TYPE.snapshotManifest, MANIFEST_KEY, record);
  return body && manifestOf(crypto, undefined, body);
}

/** The useful snapshots of a data directory. */
export interface FoundSnapshots {
  readonly latest: SnapshotDirectory | undefined;
  /** The highest snapshot number found. */
  readonly lastNumber: number;
}

/** The criteria for deciding which snapshots are useful. */
export interface SnapshotUse {
  readonly clusterId: Uint8Array;
  readonly learned: Slot;
}

/**
 * Opens the last complete snapshot. Deletes all others, including incomplete and corrupt ones, since snapshots can be
 * recreated.
 */
export async function openSnapshots(deps: GroupDeps, use: SnapshotUse): Promise<FoundSnapshots> {
  let latest: SnapshotDirectory | undefined;
  const numbers = snapshotNumbers(deps.dataDirectory, deps.disk);
  for (const number of numbers) {
    const found = openSound(number, deps);
    if (found === undefined) continue;
    const manifest = found.manifest();
    let unused: SnapshotDirectory | undefined = found;
    if (manifest && equalBytes(manifest.clusterId, use.clusterId) && manifest.watermark <= use.learned)
      [unused, latest] = [latest, found];
    await unused?.remove();
  }
  return { latest, lastNumber: numbers.at(-1) ?? 0 };
}

/** Deletes incomplete snapshots. Works on a full disk. */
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
    const path = join(deps.dataDirectory, snapshotDirectoryName(number));
    throwIfRefused(path, error);
    deps.disk.remove(path);
    return undefined;
  }
}
