import * as bytes from "../../src/base/bytes.ts";
import * as layout from "../../src/base/layout.ts";
import { SimulatedDisk } from "../../src/lab/disk/simulated-disk.ts";
import { SimulatedEnvironment } from "../../src/lab/disk/simulated-environment.ts";
import * as swarmPlan from "../../src/lab/world/swarm-plan.ts";
import { Space } from "../../src/node/health/space.ts";
import type { Environment } from "../../src/storage/disk.ts";
import * as record from "../../src/storage/format/record.ts";
import { LOG_DIRECTORY } from "../../src/storage/format/schema.ts";
import { RowJoiner } from "../../src/storage/format/snapshot-chunks.ts";
import { LmdbEnvironment } from "../../src/storage/lmdb/lmdb-environment.ts";
import { JOURNAL_FILE, JournalFile } from "../../src/storage/log/journal-file.ts";
import * as journalLayout from "../../src/storage/log/journal-layout.ts";
import * as journalRecovery from "../../src/storage/log/journal-recovery.ts";
import { JournaledLog } from "../../src/storage/log/journaled-log.ts";
import { RecentRows } from "../../src/storage/log/recent-rows.ts";
import * as snapshotWriter from "../../src/storage/snapshots/snapshot-writer.ts";
import { ChangeSearch } from "../../src/storage/state/change-search.ts";
import { PieceWriter } from "../../src/storage/state/piece-writer.ts";
import { PinnedState } from "../../src/storage/state/pinned-state.ts";
import { SlicePieces } from "../../src/storage/state/slice-pieces.ts";
import * as undoRows from "../../src/storage/state/undo-rows.ts";
import * as valueReferences from "../../src/storage/state/value-references.ts";
import { type Mutant, STORAGE_TRIAL, SWARM, testFile } from "./mutant.ts";
import { during, override, overrideGetter } from "./override.ts";

/** Rules of the journal, of undo rows, of references to values, and of a full disk. */
export const STORAGE_MUTANTS: readonly Mutant[] = [
  {
    name: "journal-not-synced",
    breaks: "the journal is opened without O_DSYNC",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(
        SimulatedDisk.prototype,
        "openSectors",
        (open) => (path) => open(path, { unsafeNoSync: true }),
      );
    },
  },
  {
    name: "journal-not-replayed",
    breaks: "a start leaves out the commits that only the journal has",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(journalRecovery, "recoverJournal", () => () => ({ operations: [], loss: undefined }));
    },
  },
  {
    name: "blank-journal-not-synced",
    breaks: "a start records that the journal is in use before it is blank on the disk",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(
        SimulatedDisk.prototype,
        "sync",
        (sync) => (path) => (path.endsWith(JOURNAL_FILE) ? undefined : sync(path)),
      );
    },
  },
  {
    name: "journal-not-blanked",
    breaks: "a start leaves the sectors of the last process in the journal",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(SimulatedDisk.prototype, "overwrite", (overwrite, disk) => (path, blocks) => {
        if (!disk.exists(path)) overwrite(path, blocks);
      });
    },
  },
  {
    name: "checkpoint-not-synced",
    breaks: "the journal is overwritten while LMDB's commit is only in the page cache",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(
        SimulatedDisk.prototype,
        "openEnvironment",
        (open) => (options) => open({ ...options, unsafeNoSync: options.path.endsWith(LOG_DIRECTORY) }),
      );
    },
  },
  {
    name: "checkpoint-without-rows",
    breaks: "a checkpoint passes commits of the journal whose last row it does not write to LMDB",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(RecentRows.prototype, "seal", (seal) => () => seal().slice(0, -1));
    },
  },
  {
    name: "checkpoint-keeps-its-position",
    breaks: "a checkpoint does not record where the journal goes on",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(
        journalRecovery,
        "journalOperation",
        (operation) => (crypto, position) =>
          operation(crypto, Math.min(position, journalLayout.FIRST_POSITION)),
      );
    },
  },
  {
    name: "full-journal-overwritten",
    breaks: "a commit overwrites sectors whose commits LMDB does not have yet",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      const isAppending = during(JournaledLog.prototype, "append");
      override(swarmPlan, "drawPlan", (draw) => (...given) => {
        const plan = draw(...given);
        const sizes = {
          ...plan.sizes,
          get ringSectors() {
            return isAppending() ? Number.POSITIVE_INFINITY : plan.sizes.ringSectors;
          },
        };
        return { ...plan, sizes };
      });
    },
  },
  {
    name: "damaged-commit-dropped",
    breaks: "a start takes a damaged or misdirected commit for one that a crash has cut short",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(journalLayout, "decodeJournal", (decode) => (...given) => ({
        ...decode(...given),
        isDamaged: false,
      }));
    },
  },
  {
    name: "stray-sector-ignored",
    breaks: "a start does not look for the last commit in other places",
    invariants: [8],
    detectors: [STORAGE_TRIAL],
    apply() {
      override(journalLayout, "hasStraySector", () => () => false);
    },
  },
  {
    name: "later-commit-ignored",
    breaks: "a start does not look for commits after an incomplete one",
    invariants: [8],
    detectors: [STORAGE_TRIAL],
    apply() {
      override(journalLayout, "hasLaterCommit", () => () => false);
    },
  },
  {
    name: "row-list-not-checked",
    breaks: "every list of rows in the journal passes its checksum",
    invariants: [8],
    detectors: [STORAGE_TRIAL],
    apply() {
      // The stored checksum lies just before the list.
      const crc32 = (list: Uint8Array) => layout.getU32(new Uint8Array(list.buffer), list.byteOffset - 4);
      override(
        journalLayout,
        "decodeJournal",
        (decode) =>
          (format, ...given) =>
            decode({ ...format, crypto: { crc32 } }, ...given),
      );
    },
  },
  {
    name: "direct-commit-never-done",
    breaks: "a commit that bypasses the journal is never reported as done",
    invariants: [42],
    detectors: [STORAGE_TRIAL],
    apply() {
      const isAppending = during(JournaledLog.prototype, "append");
      override(
        JournaledLog.prototype,
        "checkpoint",
        (checkpoint) => (operations) => (isAppending() ? new Promise(() => {}) : checkpoint(operations)),
      );
    },
  },
  {
    name: "torn-commit-refused",
    breaks: "a start takes a commit that a power cut has torn for a damaged one",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(journalLayout, "decodeJournal", (decode) => (format, ring, from) => {
        const { operations, isDamaged } = decode(format, ring, from);
        return { operations, isDamaged: isDamaged || hasTornBlock(format, ring, from) };
      });
    },
  },
  {
    name: "recent-rows-dropped-early",
    breaks: "readers lose the journal's rows when their checkpoint begins",
    invariants: [16],
    detectors: [SWARM],
    apply() {
      override(RecentRows.prototype, "seal", (seal, rows) => () => {
        const sealed = seal();
        rows.forgetSealed();
        return sealed;
      });
    },
  },
  {
    name: "direct-commit-done-early",
    breaks: "a commit that bypasses the journal is done before LMDB has it",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      const isAppending = during(JournaledLog.prototype, "append");
      override(JournaledLog.prototype, "checkpoint", (checkpoint) => (operations) => {
        const saved = checkpoint(operations);
        return isAppending() ? Promise.resolve() : saved;
      });
    },
  },
  {
    name: "direct-commit-overtaken",
    breaks: "the journal's older summary overwrites that of a direct commit",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      override(SimulatedEnvironment.prototype, "commit", (commit) => (operations) => {
        const all = [...operations];
        const summaries = all.filter(({ table }) => table === "groups").reverse();
        return commit([...all.filter(({ table }) => table !== "groups"), ...summaries]);
      });
    },
  },
  {
    name: "wrapped-commit-cut",
    breaks: "a commit that passes the end of the ring is done after its first write",
    invariants: [8],
    detectors: [SWARM],
    apply() {
      const isFirst = during(JournalFile.prototype, "write");
      override(SimulatedDisk.prototype, "openSectors", (open) => (path, options) => {
        const file = open(path, options);
        return { ...file, write: (part, at, done) => (isFirst() ? file.write(part, at, done) : done()) };
      });
    },
  },
  {
    name: "old-and-new-rows-joined",
    breaks: "a direct commit replaces an entry whose recent rows readers still see",
    invariants: [],
    detectors: [STORAGE_TRIAL, testFile("storage/log/journaled-log")],
    apply() {
      override(RecentRows.prototype, "has", () => () => false);
    },
  },
  {
    name: "missing-journal-accepted",
    breaks: "a start takes a missing journal for an empty one",
    invariants: [8],
    detectors: [STORAGE_TRIAL, testFile("storage/log/journal-recovery")],
    apply() {
      override(journalRecovery, "recoverJournal", (recover) => (...given) => {
        const found = recover(...given);
        return found.loss === "has lost its journal" ? { ...found, loss: undefined } : found;
      });
    },
  },
  {
    name: "journal-of-another-start-accepted",
    breaks: "every start uses the same salt",
    invariants: [8],
    detectors: [STORAGE_TRIAL, testFile("storage/log/journal-recovery")],
    apply() {
      override(
        journalRecovery,
        "journalFormat",
        (format) => (crypto, identity, sizes) => format(crypto, { ...identity, startCount: 0 }, sizes),
      );
    },
  },
  {
    name: "older-record-accepted",
    breaks: "a record of the journal need not have the checksum that its commit lists",
    invariants: [8],
    detectors: [STORAGE_TRIAL, testFile("storage/log/journal-layout")],
    apply() {
      const isReading = during(journalLayout, "decodeJournal");
      override(layout, "putU32", (put) => (...given) => {
        if (!isReading()) put(...given);
      });
    },
  },
  {
    name: "pieces-without-undo-rows",
    breaks: "a piece of a slice does not store the rows that it replaces",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(undoRows, "undoOperations", () => () => []);
    },
  },
  {
    name: "replaced-records-without-undo-rows",
    breaks: "a piece stores no undo rows for the table of replaced records",
    invariants: [18],
    detectors: [STORAGE_TRIAL],
    apply() {
      override(
        undoRows,
        "undoOperations",
        (make) => (crypto, rows, first) =>
          make(
            crypto,
            rows.filter(({ table }) => table !== "replaced"),
            first,
          ),
      );
    },
  },
  {
    name: "undo-rows-kept",
    breaks: "the last piece of a slice leaves the undo rows in place",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(undoRows, "undoRemovals", () => () => []);
    },
  },
  {
    name: "half-slice-kept",
    breaks: "a start removes the undo rows without restoring them",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(
        undoRows,
        "rollBack",
        (rollBack) =>
          function* (...given) {
            yield* [...rollBack(...given)].slice(-1);
          },
      );
    },
  },
  {
    name: "undo-rows-removed-first",
    breaks: "a start removes the undo rows before it has restored them",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(
        undoRows,
        "rollBack",
        (rollBack) =>
          function* (...given) {
            yield* [...rollBack(...given)].reverse();
          },
      );
    },
  },
  {
    name: "undo-rows-oldest-first",
    breaks: "a row that two pieces wrote is restored to what the first one wrote",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("storage/state/undo-rows")],
    apply() {
      // A generator runs after its call has returned.
      override(
        undoRows,
        "rollBack",
        (rollBack) =>
          (...given) =>
            yielding([...rollBack(...given)]),
      );
      const readers = [during(undoRows, "asRolledBack"), during(undoRows, "rollBack")];
      const isReading = () => readers.some((isRunning) => isRunning());
      override(
        RowJoiner.prototype,
        "add",
        (add) => (content) => (isReading() ? add(content).reverse() : add(content)),
      );
    },
  },
  {
    name: "damaged-undo-rows-ignored",
    breaks: "a start takes undo rows that it cannot read for none",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("storage/state/undo-rows")],
    apply() {
      // The start also verifies these rows together with all others.
      override(
        record,
        "isIntact",
        (isIntact) => (crypto, key, value) =>
          record.typeOf(value) === record.RECORD_TYPE.undo || isIntact(crypto, key, value),
      );
      override(
        undoRows,
        "rollBack",
        (rollBack) =>
          function* (...given) {
            try {
              yield* rollBack(...given);
            } catch {
              // This is the broken rule.
            }
          },
      );
    },
  },
  {
    name: "deferred-rows-dropped",
    breaks: "the last piece leaves out the large rows that waited for it",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("storage/state/undo-rows")],
    apply() {
      const early = new WeakSet<record.RowOperation>();
      let isLast = false;
      const isWriting = during(PieceWriter.prototype, "write");
      override(SlicePieces.prototype, "take", (take) => (pagesMax) => {
        const piece = take(pagesMax);
        isLast = piece.isLast;
        if (!isLast) for (const operation of piece.operations) early.add(operation);
        return piece;
      });
      for (const { prototype } of [LmdbEnvironment, SimulatedEnvironment])
        override<"commitNow", Environment>(
          prototype,
          "commitNow",
          (commit) => (all) =>
            commit(isWriting() && isLast ? [...all].filter((operation) => !early.has(operation)) : all),
        );
    },
  },
  {
    name: "half-slice-read-offline",
    breaks: "an offline reader ignores the undo rows",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("storage/state/undo-rows")],
    apply() {
      override(undoRows, "asRolledBack", () => (environment) => environment);
    },
  },
  {
    name: "half-slice-read",
    breaks: "readers see each piece of a slice as soon as it is written",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(SimulatedEnvironment.prototype, "peek", (peek) => (table, key) => peek(table, key));
      override(SimulatedEnvironment.prototype, "range", (range) => (table, bounds) => range(table, bounds));
    },
  },
  {
    name: "trim-drops-a-referred-value",
    breaks: "a trim removes a change without moving its value into the key's row",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(valueReferences.ValueReferences.prototype, "refers", () => () => false);
    },
  },
  {
    name: "trim-restores-an-old-value",
    breaks: "a trim moves a value into the row of a key that has changed since",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(valueReferences.ValueReferences.prototype, "refers", () => () => true);
    },
  },
  {
    name: "reference-to-a-compacted-change",
    breaks: "a key refers to a change that its slice does not write, because it is compacted already",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(valueReferences, "keyOperation", (operation) => (row, rows) => operation(row, rows, 0));
    },
  },
  {
    name: "referred-change-not-checked",
    breaks: "a read follows a reference without verifying the change",
    invariants: [44],
    detectors: [STORAGE_TRIAL],
    apply() {
      const isResolving = during(valueReferences.ValueReferences.prototype, "resolve");
      override(
        record,
        "isSoundRecord",
        (isSound) =>
          (crypto, type, ...row) =>
            (isResolving() && type === record.RECORD_TYPE.events) || isSound(crypto, type, ...row),
      );
    },
  },
  {
    name: "references-in-a-snapshot",
    breaks: "a snapshot has references in place of whole records",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(valueReferences.ValueReferences.prototype, "whole", () => (row) => row);
    },
  },
  {
    name: "reference-to-another-value",
    breaks: "a state that is built from a snapshot refers to any change with the key's revision",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("storage/state/change-search")],
    apply() {
      const isSearching = during(ChangeSearch.prototype, "referenceFor");
      override(bytes, "equalBytes", (isEqual) => (one, other) => isSearching() || isEqual(one, other));
      override(Buffer, "compare", (compare) => (one, other) => (isSearching() ? 0 : compare(one, other)));
    },
  },
  {
    name: "flush-behind-the-walk-forgotten",
    breaks: "a snapshot lacks what a flush writes to the rows that its walk has passed",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("contract/storage")],
    apply() {
      override(snapshotWriter, "redoStream", () => () => new Uint8Array(0));
    },
  },
  {
    name: "stray-write-unnoticed",
    breaks: "nobody checks where a damaged key has sent the rows of a slice",
    invariants: [44],
    detectors: [STORAGE_TRIAL, testFile("storage/state/stray-writes")],
    apply() {
      override(PinnedState.prototype, "verifyWrites", () => () => undefined);
    },
  },
  {
    name: "full-disk-for-good",
    breaks: "a node whose disk was full accepts no entries when there is room again",
    invariants: [42],
    detectors: [SWARM],
    apply() {
      const filled = new WeakSet<Space>();
      overrideGetter(Space.prototype, "isExhausted", (isExhausted, space) => {
        if (isExhausted) filled.add(space);
        return filled.has(space);
      });
    },
  },
];

function* yielding<Item>(items: readonly Item[]): Generator<Item> {
  yield* items;
}

/** Whether a commit of one block has only some of its sectors in the ring. */
function hasTornBlock(format: journalLayout.JournalFormat, ring: Uint8Array, from: number): boolean {
  const { BLOCK_SECTORS, SECTOR_BYTES } = journalLayout;
  const block = new Uint8Array(BLOCK_SECTORS * SECTOR_BYTES);
  for (let position = from; position < from + format.ringSectors; position += BLOCK_SECTORS) {
    journalLayout.encodeCommit(format, position, [], block);
    const stored = ring.subarray((position % format.ringSectors) * SECTOR_BYTES);
    const marks = Array.from({ length: BLOCK_SECTORS }, (_, index) => index * SECTOR_BYTES);
    if (new Set(marks.map((at) => layout.getU32(stored, at) === layout.getU32(block, at))).size > 1)
      return true;
  }
  return false;
}
