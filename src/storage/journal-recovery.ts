import { equalBytes } from "../base/bytes.ts";
import type { Crypto } from "../base/seams.ts";
import { fileSystemError } from "./data-directory-error.ts";
import { encodeCount } from "./identity-record.ts";
import { JOURNAL_FILE, readRing } from "./journal-file.ts";
import type { JournalChecksums } from "./journal-layout.ts";
import { decodeJournal } from "./journal-layout.ts";
import type { EnvironmentOptions, RowOperation } from "./lmdb-environment.ts";
import { LogLostError } from "./log-recovery.ts";
import { makeRecord, RECORD_TYPE } from "./record.ts";
import { JOURNAL_KEY } from "./schema.ts";
import type { Identity } from "./storage.ts";

/** In place of a position: LMDB has every commit, and the journal's file does not matter. */
export const NO_JOURNAL = 0;

/** The row that says from which position on LMDB lacks the journal's commits. */
export function journalOperation(crypto: Crypto, position: number): RowOperation {
  const value = makeRecord(crypto, RECORD_TYPE.journal, JOURNAL_KEY, encodeCount(position));
  return { table: "meta", key: JOURNAL_KEY, value };
}

export function journalChecksums(crypto: Crypto, { incarnation, startCount }: Identity): JournalChecksums {
  return { crypto, salt: crypto.crc32(incarnation, startCount >>> 0) };
}

/** The commits that a node has left in its journal. Throws LogLostError, or DataDirectoryError `unreadable`. */
export function recoverJournal(
  { path, mode }: Pick<EnvironmentOptions, "path" | "mode">,
  checksums: JournalChecksums,
  position: number,
): readonly RowOperation[] {
  if (position === NO_JOURNAL) return [];
  const ring = ringOf(path);
  const { operations, isDamaged } = decodeJournal(checksums, ring, position);
  // A reader holds no lock, and a journal that is written while it is read looks damaged.
  if (isDamaged && (mode !== "read" || equalBytes(ring, ringOf(path))))
    throw new LogLostError("has a damaged journal");
  return operations;
}

function ringOf(path: string): Uint8Array {
  try {
    return readRing(path);
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT")
      throw new LogLostError("has lost its journal", { cause: error });
    throw fileSystemError(`${path}/${JOURNAL_FILE}`, error);
  }
}
