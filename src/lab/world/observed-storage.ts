import { ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import type { Write } from "../../core/paxos/effects.ts";
import type { LogEntry } from "../../core/paxos/log/log-reader.ts";
import type { SnapshotReceiver } from "../../node/storage/snapshot.ts";
import type { StateStorage, Storage } from "../../node/storage/storage.ts";
import type { DiskRecord } from "../oracles/disk-record.ts";
import type { Learning } from "../oracles/protocol/slot-oracle.ts";
import { demand } from "../oracles/violation.ts";
import { type CommitPart, type CommitPhase, type CrashPoint, POINTS, partsOf } from "./crash-points.ts";

export interface StorageObserver {
  /** Called at each crash point. Throws to kill the process there. */
  readonly pass: (point: CrashPoint) => void;
  readonly onLearned: (learning: Omit<Learning, "node">) => void;
  /** Whether the log was deliberately corrupted. */
  readonly mayBeDamaged: () => boolean;
  /** Records everything that the storage reports as durable. */
  readonly record: DiskRecord | undefined;
}

/** Instruments this storage's commits with crash points and observer callbacks. */
export function observeStorage(storage: Storage, observer: StorageObserver): void {
  const { pass, record } = observer;
  observeLog(storage, observer);
  wrap(
    storage,
    "addGroup",
    (add) => (group, membership, done) =>
      add(group, membership, () => {
        record?.onAdded(group);
        done();
      }),
  );
  wrap(storage, "removeGroup", (remove) => (group, done) => {
    record?.onRemoving(group);
    remove(group, done);
  });
  const observed = new WeakSet<object>();
  const isNew = (part: object): boolean => !observed.has(part) && observed.add(part).has(part);
  wrap(storage, "state", (stateOf) => (group) => {
    const state = stateOf(group);
    if (isNew(state)) observeState(state, pass, (watermark) => record?.stateWatermarks.set(group, watermark));
    return state;
  });
  wrap(storage, "snapshots", (snapshotsOf) => (group) => {
    const snapshots = snapshotsOf(group);
    if (!isNew(snapshots)) return snapshots;
    wrap(
      snapshots,
      "write",
      (write) => (done, space) => passing(pass, ["snapshot"], done, (passed) => write(passed, space)),
    );
    wrap(snapshots, "receive", (receive) => (manifest, space) => {
      const receiver = receive(manifest, space);
      if (isNew(receiver)) observeReceiver(receiver, pass);
      return receiver;
    });
    return snapshots;
  });
}

function observeLog(storage: Storage, { pass, onLearned, mayBeDamaged, record }: StorageObserver): void {
  let { learned } = storage.recoverLog(ROOT_GROUP);
  const report = (writes: readonly Write[]): void => {
    const written = new Map<Slot, LogEntry>();
    const read = (at: Slot) => {
      const entry = written.get(at) ?? storage.logReader(ROOT_GROUP).read(at);
      demand(
        typeof entry === "object" || mayBeDamaged(),
        "I16 a durable entry can be read",
        () => `slot ${at}`,
      );
      return entry;
    };
    for (const write of writes) {
      if (write.kind === "entry") written.set(write.entry.slot, write.entry);
      if (write.kind !== "learned" && write.kind !== "install") continue;
      const { watermark, digest } = write;
      // This node has learned none of a snapshot's slots itself, but the digest covers them.
      onLearned({ from: write.kind === "install" ? watermark : learned, watermark, digest, read });
      if (watermark > learned) learned = watermark;
    }
  };
  wrap(
    storage,
    "writeLog",
    (writeLog) => (writes, done) =>
      passing(pass, partsOf(writes), done, (passed) => {
        report(
          writes.flatMap((part) => (part.kind === "group" && part.group === ROOT_GROUP ? part.writes : [])),
        );
        record?.onSubmitted(writes);
        writeLog(writes, () => {
          record?.onDurable();
          passed();
        });
      }),
  );
}

function observeState(
  state: StateStorage,
  pass: StorageObserver["pass"],
  onWatermark: (durable: Slot) => void,
): void {
  if (!state.isLost) onWatermark(state.recovered.watermark);
  wrap(
    state,
    "flush",
    (flush) => (flushBatch, done, isBehind) =>
      passing(pass, ["slice"], done, (passed) => {
        const onDurable = (): void => {
          onWatermark(flushBatch.watermark);
          passed();
        };
        flush(flushBatch, onDurable, isBehind);
      }),
  );
}

function observeReceiver(receiver: SnapshotReceiver, pass: StorageObserver["pass"]): void {
  wrap(
    receiver,
    "add",
    (add) => (index, chunk, done) =>
      passing(pass, ["received-chunk"], done, (passed) => add(index, chunk, passed)),
  );
  wrap(receiver, "build", (build) => (done) => passing(pass, ["state-build"], done, build));
}

/** Patches one method of an object. A wrapper object would hide any optional members that it did not forward. */
function wrap<Name extends string, Owner extends Record<Name, (...given: never[]) => unknown>>(
  owner: Owner,
  name: Name,
  replace: (original: Owner[Name]) => Owner[Name],
): void {
  owner[name] = replace(owner[name].bind(owner) as Owner[Name]);
}

/** Runs `submit`, hitting the parts' crash points before it, after it, and around `done`. */
function passing<Told extends readonly unknown[], Result>(
  pass: StorageObserver["pass"],
  parts: readonly CommitPart[],
  done: (...told: Told) => void,
  submit: (passed: (...told: Told) => void) => Result,
): Result {
  const passAll = (phase: CommitPhase): void => {
    for (const part of parts) pass(POINTS[part][phase]);
  };
  passAll("before");
  const result = submit((...told) => {
    passAll("committed");
    done(...told);
    passAll("announced");
  });
  passAll("submitted");
  return result;
}
