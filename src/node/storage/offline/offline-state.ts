import { join, resolve } from "node:path";
import type { Crypto } from "../../../core/base/seams.ts";
import { throwIfRefused } from "../directory/data-directory-error.ts";
import { quarantineOf, readReason } from "../directory/directory-contents.ts";
import type { Environment, PageCensus } from "../disk.ts";
import {
  SNAPSHOT_TABLES,
  STATE_TABLES,
  snapshotDirectoryName,
  stateDirectoryName,
} from "../format/schema.ts";
import { checkLmdbFile } from "../lmdb/lmdb-check.ts";
import { SYSTEM_DISK } from "../lmdb/system-disk.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { EVERY_CHUNK, snapshotNumbers, storedManifest } from "../snapshots/snapshot-directory.ts";
import { CONDEMNED_FILE, storedIdentity, storedMark } from "../state/state-directory.ts";

/** The state on a node's disk. The node may be stopped or running. */
export type OfflineState =
  | {
      readonly kind: "state";
      readonly directory: string;
      readonly mark: StateMark;
      /** Encoded. Undefined if it is lost. */
      readonly identity?: Uint8Array | undefined;
      readonly bytes: number;
      readonly pages: PageCensus;
    }
  /** `reason` is what startup would report. */
  | { readonly kind: "unusable"; readonly directory: string; readonly reason: string };

export interface OfflineSnapshot {
  readonly directory: string;
  readonly manifest: SnapshotManifest;
  /** The number of stored chunks. It is lower than the manifest's count only if the snapshot is damaged. */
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
    const quarantine = quarantineOf(resolve(dataDirectory));
    if (quarantine !== undefined) throw new Error(`fenced: ${quarantine}`);
    const condemned = readReason(path, CONDEMNED_FILE);
    if (condemned !== undefined) throw new Error(condemned);
    return await whileOpen(path, STATE_TABLES, (environment, pages) => ({
      kind: "state",
      directory,
      mark: storedMark(environment, crypto),
      identity: storedIdentity(environment, crypto)?.slice(),
      bytes: environment.bytes(),
      pages,
    }));
  } catch (error) {
    throwIfRefused(path, error);
    return { kind: "unusable", directory, reason: error instanceof Error ? error.message : String(error) };
  }
}

/** The snapshots with an intact manifest, oldest first. Their chunks are counted, not read. */
export async function readSnapshotsOffline(
  dataDirectory: string,
  crypto: Crypto,
): Promise<readonly OfflineSnapshot[]> {
  const found: OfflineSnapshot[] = [];
  for (const number of SYSTEM_DISK.exists(dataDirectory) ? snapshotNumbers(dataDirectory, SYSTEM_DISK) : []) {
    const directory = snapshotDirectoryName(number);
    // Skip a snapshot that is incomplete, damaged or being removed. Startup would delete it.
    await whileOpen(join(resolve(dataDirectory), directory), SNAPSHOT_TABLES, (environment) => {
      const manifest = storedManifest(environment, crypto);
      if (manifest !== undefined)
        found.push({ directory, manifest, chunks: environment.count("chunks", EVERY_CHUNK) });
    }).catch((error: unknown) => throwIfRefused(dataDirectory, error));
  }
  return found;
}

async function whileOpen<Result>(
  path: string,
  tables: readonly string[],
  read: (environment: Environment, pages: PageCensus) => Result,
): Promise<Result> {
  const pages = checkLmdbFile(path);
  await using environment = SYSTEM_DISK.openEnvironment({ path, tables, mode: "read" });
  return read(environment, pages);
}
