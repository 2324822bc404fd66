import * as layout from "../../../src/core/base/layout.ts";
import type { Crypto } from "../../../src/core/base/seams.ts";
import { SimulatedDisk } from "../../../src/lab/disk/simulated-disk.ts";
import { SimulatedEnvironment } from "../../../src/lab/disk/simulated-environment.ts";
import * as swarmPlan from "../../../src/lab/world/swarm-plan.ts";
import * as record from "../../../src/node/storage/format/record.ts";
import { LOG_DIRECTORY } from "../../../src/node/storage/format/schema.ts";
import { JOURNAL_FILE, JournalFile } from "../../../src/node/storage/log/journal-file.ts";
import * as journalLayout from "../../../src/node/storage/log/journal-layout.ts";
import * as journalRecovery from "../../../src/node/storage/log/journal-recovery.ts";
import { JournaledLog } from "../../../src/node/storage/log/journaled-log.ts";
import { RecentRows } from "../../../src/node/storage/log/recent-rows.ts";
import { during, override } from "../../framework/override.ts";
import { type Mutant, STORAGE_TRIAL, SWARM, testFile } from "./mutant.ts";

/** Rules of the journal and its checkpoints. */
export const JOURNAL_MUTANTS: readonly Mutant[] = [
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
    name: "damaged-entry-costs-the-log",
    breaks: "a start refuses the whole journal because one entry in it is damaged",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(journalLayout, "decodeJournal", (decode) => (...given) => {
        const { operations, isDamaged } = decode(...given);
        const isIntact = operations.every(
          ({ key, value }) => !value || record.isIntact(given[0].crypto as Crypto, key, value),
        );
        return { operations, isDamaged: isDamaged || !isIntact };
      });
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
    detectors: [STORAGE_TRIAL],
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
    detectors: [testFile("node/storage/log/journal-file")],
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/log/journaled-log.long")],
    apply() {
      override(RecentRows.prototype, "has", () => () => false);
    },
  },
  {
    name: "missing-journal-accepted",
    breaks: "a start takes a missing journal for an empty one",
    invariants: [8],
    detectors: [STORAGE_TRIAL, testFile("node/storage/log/journal-recovery")],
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/log/journal-recovery")],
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/log/journal-layout")],
    apply() {
      const isReading = during(journalLayout, "decodeJournal");
      override(layout, "putU32", (put) => (...given) => {
        if (!isReading()) put(...given);
      });
    },
  },
];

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
