import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { GROUP_ZERO } from "../../base/ids.ts";
import type { Crypto } from "../../base/seams.ts";
import { fenceOf, readReason } from "../directory/directory-contents.ts";
import { openRecord, RECORD_TYPE } from "../format/record.ts";
import {
  groupKey,
  MANIFEST_KEY,
  SNAPSHOT_DIRECTORY_PATTERN,
  SNAPSHOT_TABLES,
  STATE_TABLES,
  stateDirectoryName,
  WANTED_KEY,
} from "../format/schema.ts";
import { chunkKey } from "../format/snapshot-chunks.ts";
import { decodeManifest } from "../format/snapshot-manifest.ts";
import { decodeStateMark } from "../format/state-mark.ts";
import { checkLmdbFile } from "../lmdb/lmdb-check.ts";
import { LmdbEnvironment } from "../lmdb/lmdb-environment.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { CONDEMNED_FILE } from "../state/state-directory.ts";

/** The state on a node's disk. The node may be stopped or running. */
export type OfflineState =
  | { readonly kind: "state"; readonly directory: string; readonly mark: StateMark; readonly bytes: number }
  /** `reason` is what a start would say about it. */
  | { readonly kind: "unusable"; readonly directory: string; readonly reason: string };

export interface OfflineSnapshot {
  readonly directory: string;
  readonly manifest: SnapshotManifest;
  /**
   * How many chunks are stored. While the snapshot is being received these are fewer than in the manifest.
   */
  readonly chunks: number;
}

/** Reads the mark of a `state-N`, but not its rows. */
export async function readStateOffline(
  dataDirectory: string,
  number: number,
  crypto: Crypto,
): Promise<OfflineState> {
  const directory = stateDirectoryName(number);
  const path = join(resolve(dataDirectory), directory);
  try {
    const fence = fenceOf(resolve(dataDirectory));
    if (fence !== undefined) throw new Error(`fenced: ${fence}`);
    const condemned = readReason(path, CONDEMNED_FILE);
    if (condemned !== undefined) throw new Error(condemned);
    checkLmdbFile(path);
    const environment = new LmdbEnvironment({ path, tables: STATE_TABLES, mode: "read" });
    try {
      const key = groupKey(GROUP_ZERO);
      const record = environment.get("meta", key);
      const body = record && openRecord(crypto, RECORD_TYPE.stateMeta, key, record);
      if (body === undefined) throw new Error("its watermark is lost");
      return { kind: "state", directory, mark: decodeStateMark(body), bytes: environment.bytes() };
    } finally {
      await environment.close();
    }
  } catch (error) {
    return { kind: "unusable", directory, reason: error instanceof Error ? error.message : String(error) };
  }
}

/** The snapshots with a sound manifest, oldest first. Their chunks are counted, not read. */
export async function readSnapshotsOffline(
  dataDirectory: string,
  crypto: Crypto,
): Promise<readonly OfflineSnapshot[]> {
  if (!existsSync(dataDirectory)) return [];
  const found: OfflineSnapshot[] = [];
  const names = readdirSync(dataDirectory).filter((name) => SNAPSHOT_DIRECTORY_PATTERN.test(name));
  names.sort((left, right) => left.localeCompare(right, "en", { numeric: true }));
  for (const directory of names) {
    const snapshot = await readSnapshot(join(resolve(dataDirectory), directory), directory, crypto);
    if (snapshot !== undefined) found.push(snapshot);
  }
  return found;
}

/**
 * Undefined when the snapshot is still being written, is being removed, or is damaged. A start would remove
 * it.
 */
async function readSnapshot(
  path: string,
  directory: string,
  crypto: Crypto,
): Promise<OfflineSnapshot | undefined> {
  try {
    checkLmdbFile(path);
    const environment = new LmdbEnvironment({ path, tables: SNAPSHOT_TABLES, mode: "read" });
    try {
      for (const key of [MANIFEST_KEY, WANTED_KEY]) {
        const record = environment.get("meta", key);
        const body = record && openRecord(crypto, RECORD_TYPE.snapshotManifest, key, record);
        if (body === undefined) continue;
        const chunks = environment.count("chunks", { start: chunkKey(0), end: chunkKey(2 ** 32) });
        return { directory, manifest: decodeManifest(crypto, body), chunks };
      }
      return undefined;
    } finally {
      await environment.close();
    }
  } catch {
    return undefined;
  }
}
