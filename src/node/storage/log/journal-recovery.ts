import { equalBytes } from "../../../core/base/bytes.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { encodeCount } from "../../../core/kv/row-bodies.ts";
import { fileSystemError, hasCode } from "../directory/data-directory-error.ts";
import type { Disk, EnvironmentOptions } from "../disk.ts";
import { makeRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import { JOURNAL_KEY } from "../format/schema.ts";
import type { Sizes } from "../sizes.ts";
import type { Identity } from "../storage.ts";
import { JOURNAL_FILE } from "./journal-file.ts";
import { decodeJournal, type JournalFormat, SECTOR_BYTES } from "./journal-layout.ts";

/** Stored instead of a position when LMDB has every commit, so that the journal is not read. */
export const NO_JOURNAL = 0;

/** The row that stores the journal position of the first commit not yet checkpointed to LMDB. */
export function journalOperation(crypto: Crypto, position: number): RowOperation {
  const value = makeRecord(crypto, RECORD_TYPE.journal, JOURNAL_KEY, encodeCount(position));
  return { table: "meta", key: JOURNAL_KEY, value };
}

export function journalFormat(
  crypto: Crypto,
  { incarnation, startCount }: Identity,
  { ringSectors }: Sizes,
): JournalFormat {
  return { crypto, salt: crypto.crc32(incarnation, startCount >>> 0), ringSectors };
}

export interface RecoveredJournal {
  /** The commits preceding the first lost one. */
  readonly operations: readonly RowOperation[];
  /** Why later commits may be lost, as a phrase to follow the log's path. Undefined if none can be. */
  readonly loss: string | undefined;
}

/** Reads the commits remaining in a node's journal. Throws DataDirectoryError `unreadable`. */
export function recoverJournal(
  { path, mode }: Pick<EnvironmentOptions, "path" | "mode">,
  format: JournalFormat,
  position: number,
  disk: Disk,
): RecoveredJournal {
  if (position === NO_JOURNAL) return { operations: [], loss: undefined };
  const ring = ringOf(path, disk);
  if (ring === undefined) return { operations: [], loss: "has lost its journal" };
  const { operations, isDamaged } = decodeJournal(format, ring, position);
  // Readers take no lock, so a concurrent write can make the journal appear corrupt.
  const isLost = isDamaged && (mode !== "read" || equalBytes(ring, ringOf(path, disk) ?? ring));
  return { operations, loss: isLost ? "has a damaged journal" : undefined };
}

/** Reads the journal, zero-padding a short file. Returns undefined if the file is missing. */
function ringOf(path: string, disk: Disk): Uint8Array | undefined {
  try {
    const ring = new Uint8Array(disk.sizes.ringSectors * SECTOR_BYTES);
    ring.set(disk.read(`${path}/${JOURNAL_FILE}`).subarray(0, ring.length));
    return ring;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw fileSystemError(`${path}/${JOURNAL_FILE}`, error);
  }
}
