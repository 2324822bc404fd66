import * as bytes from "../../../src/core/base/bytes.ts";
import * as keyTexts from "../../../src/core/kv/key-text.ts";
import { SimulatedEnvironment } from "../../../src/lab/disk/simulated-environment.ts";
import { Space } from "../../../src/node/runtime/space/space.ts";
import { Deletes } from "../../../src/node/runtime/writes/deletes.ts";
import type { Environment } from "../../../src/node/storage/disk.ts";
import * as record from "../../../src/node/storage/format/record.ts";
import { RowJoiner } from "../../../src/node/storage/format/snapshot-chunks.ts";
import { LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { LmdbSnapshots } from "../../../src/node/storage/lmdb-snapshots.ts";
import { JournaledLog } from "../../../src/node/storage/log/journaled-log.ts";
import * as snapshotWriter from "../../../src/node/storage/snapshots/snapshot-writer.ts";
import * as builtRows from "../../../src/node/storage/state/built-rows.ts";
import { ChangeSearch } from "../../../src/node/storage/state/change-search.ts";
import { FlushPieces } from "../../../src/node/storage/state/flush-pieces.ts";
import { GroupState } from "../../../src/node/storage/state/group-state.ts";
import { PieceWriter } from "../../../src/node/storage/state/piece-writer.ts";
import { PinnedState } from "../../../src/node/storage/state/pinned-state.ts";
import * as undoRows from "../../../src/node/storage/state/undo-rows.ts";
import * as valueReferences from "../../../src/node/storage/state/value-references.ts";
import { during, override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, STORAGE_TRIAL, SWARM, testFile } from "./mutant.ts";

/** Rules of undo rows, of references to values, and of a full disk. */
export const STORAGE_MUTANTS: readonly Mutant[] = [
  {
    name: "pieces-without-undo-rows",
    breaks: "a piece of a flush does not store the rows that it replaces",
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
    breaks: "the last piece of a flush leaves the undo rows in place",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(undoRows, "undoRemovals", () => () => []);
    },
  },
  {
    name: "half-flush-kept",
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/undo-rows.long")],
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
    name: "hidden-undo-row-unnoticed",
    breaks: "a start verifies only the undo rows that it finds, so a damaged key can hide the last one",
    invariants: [18],
    detectors: [STORAGE_TRIAL],
    apply: trustUndoRows,
  },
  {
    name: "damaged-undo-rows-ignored",
    breaks: "a start takes undo rows that it cannot read for none",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/undo-rows.long")],
    apply() {
      trustUndoRows();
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/undo-rows.long")],
    apply() {
      overrideLastPiece((_deferred, own) => own);
    },
  },
  {
    name: "deferred-rows-written-last",
    breaks: "a row that waited for the last piece overwrites what that piece writes to it",
    invariants: [18],
    // No flush writes a large row twice, so the lab reaches neither this rule nor the next.
    detectors: [testFile("node/storage/state/undo-rows.long")],
    apply() {
      overrideLastPiece((deferred, own) => [...own, ...deferred]);
    },
  },
  {
    name: "deferred-row-overtaken",
    breaks: "a piece writes a row although an earlier write to it waits for the last piece",
    invariants: [18],
    detectors: [testFile("node/storage/state/undo-rows.long")],
    apply() {
      // The writer then does not recognise a row that it has deferred.
      const isWriting = during(PieceWriter.prototype, "write");
      let count = 0;
      override(keyTexts, "keyText", (text) => (key) => (isWriting() ? `${count++}` : text(key)));
    },
  },
  {
    name: "half-flush-read-offline",
    breaks: "an offline reader ignores the undo rows",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/undo-rows.long")],
    apply() {
      override(undoRows, "asRolledBack", () => (environment) => environment);
    },
  },
  {
    name: "half-flush-read",
    breaks: "readers see each piece of a flush as soon as it is written",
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
    breaks: "a key refers to a change that its flush does not write, because it is compacted already",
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
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/change-search")],
    apply() {
      const isSearching = during(ChangeSearch.prototype, "referenceFor");
      override(bytes, "equalBytes", (isEqual) => (one, other) => isSearching() || isEqual(one, other));
      override(Buffer, "compare", (compare) => (one, other) => (isSearching() ? 0 : compare(one, other)));
    },
  },
  {
    name: "built-reference-dangles",
    breaks: "a state that is being built drops a change to which a key refers",
    invariants: [18],
    detectors: [testFile("node/storage/state/built-rows")],
    apply() {
      override(builtRows, "rescuedKeys", () => () => []);
    },
  },
  {
    name: "draft-ahead-of-disk",
    breaks: "a draft offers a chunk that is not written yet",
    invariants: [],
    detectors: [testFile("contract/storage.long")],
    apply() {
      overrideGetter(
        LmdbSnapshots.prototype,
        "draft",
        (draft) => draft && { ...draft, chunks: draft.chunks + 1 },
      );
    },
  },
  {
    name: "flush-behind-the-walk-forgotten",
    breaks: "a snapshot lacks what a flush writes to the rows that its walk has passed",
    invariants: [18],
    detectors: [STORAGE_TRIAL, testFile("contract/storage.long")],
    apply() {
      override(snapshotWriter, "redoStream", () => () => new Uint8Array(0));
    },
  },
  {
    name: "flush-during-the-switch",
    breaks: "a state is flushed after the last row of its copy, which then replaces it",
    invariants: [19],
    detectors: [STORAGE_TRIAL, testFile("contract/storage.long")],
    apply() {
      override(GroupState.prototype, "holdFlushes", () => () => true);
    },
  },
  {
    name: "checkpoint-behind-the-copy-forgotten",
    breaks: "the copy of a log lacks what a checkpoint writes to the rows that its walk has passed",
    invariants: [16],
    detectors: [STORAGE_TRIAL, testFile("contract/storage.long")],
    apply() {
      override(JournaledLog.prototype, "checkpoint", (checkpoint, log) => (operations) => {
        log.onSaved = undefined;
        return checkpoint(operations);
      });
    },
  },
  {
    name: "stray-write-unnoticed",
    breaks: "nobody checks where a damaged key has sent the rows of a flush",
    invariants: [44],
    detectors: [STORAGE_TRIAL, testFile("node/storage/state/stray-writes")],
    apply() {
      override(PinnedState.prototype, "verifyWrites", () => () => undefined);
    },
  },
  {
    name: "full-disk-for-good",
    breaks: "a node whose disk was full accepts no entries when there is space again",
    invariants: [42],
    detectors: [SWARM],
    apply() {
      const filled = new WeakSet<Space>();
      overrideGetter(Space.prototype, "fitness", (fitness, space) => {
        if (fitness === "exhausted") filled.add(space);
        return filled.has(space) ? "exhausted" : fitness;
      });
    },
  },
  {
    name: "deletes-of-any-size",
    breaks: "a leader proposes a delete without checking the disk space that it takes",
    invariants: [47],
    detectors: [testFile("lab/space-trial.long")],
    apply() {
      override(Deletes.prototype, "add", () => (admitted) => admitted);
    },
  },
];

function* yielding<Item>(items: readonly Item[]): Generator<Item> {
  yield* items;
}

/** Leaves the undo rows out when a start verifies all rows. */
function trustUndoRows(): void {
  override(
    record,
    "isIntact",
    (isIntact) => (crypto, key, value) =>
      record.typeOf(value) === record.RECORD_TYPE.undo || isIntact(crypto, key, value),
  );
}

type Operations = readonly record.RowOperation[];

/** Changes what the last piece of a flush commits. */
function overrideLastPiece(change: (deferred: Operations, own: Operations) => Operations): void {
  const early = new WeakSet<record.RowOperation>();
  let isLast = false;
  const isWriting = during(PieceWriter.prototype, "write");
  override(FlushPieces.prototype, "take", (take) => (pagesMax) => {
    const piece = take(pagesMax);
    isLast = piece.isLast;
    if (!isLast) for (const operation of piece.operations) early.add(operation);
    return piece;
  });
  for (const { prototype } of [LmdbEnvironment, SimulatedEnvironment])
    override<"commitNow", Environment>(prototype, "commitNow", (commit) => (operations) => {
      if (!isWriting() || !isLast) return commit(operations);
      const all = [...operations];
      const deferred = all.filter((operation) => early.has(operation));
      const own = all.filter((operation) => !early.has(operation));
      commit(change(deferred, own));
    });
}
