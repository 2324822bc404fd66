import { assert } from "../../../core/base/assert.ts";
import { offsetSlot, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import { localError } from "../../../core/base/program-error.ts";
import type { Crypto, Fatal } from "../../../core/base/seams.ts";
import { ChainDigest } from "../../../core/paxos/log/digest.ts";
import type { Salvage } from "../../../core/paxos/log/salvage.ts";
import { Replay } from "../../../node/runtime/state/replay.ts";
import { initDataDirectory, openDataDirectory } from "../../../node/storage/data-directory.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import type { InitialState } from "../../../node/storage/state/initial-state.ts";
import type { Identity, Storage } from "../../../node/storage/storage.ts";
import type { WholeFile } from "../../../system/files/whole-file.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import { writeSnapshot } from "../snapshot/snapshot-job.ts";
import type { RecoveryPath } from "./recovery-plan.ts";
import type { StoppedNode } from "./stopped-nodes.ts";

export interface RecoveryJob extends Job {
  readonly crypto: Crypto;
  /** An empty temporary directory. It needs twice the size of the state. */
  readonly scratch: string;
  /** Called once, when the snapshot is ready to be written. */
  readonly createFile: () => Promise<WholeFile>;
  /** Reports a scratch directory error and exits. */
  readonly fatal: Fatal;
}

/** A member's log does not match its digest, so one of them differs from what was chosen. */
export class WrongDigestError extends Error {
  override readonly name = "WrongDigestError";
}

/** The selected recovery path, and the logs that it replays. */
export interface RecoveryInput {
  readonly path: RecoveryPath;
  readonly salvage: Salvage;
  readonly survivors: readonly StoppedNode[];
}

/**
 * Builds a state from the path's base, replays the logs to its end, and writes a snapshot to the file. Rejects
 * with UnsoundBaseError or SnapshotFileError if the base is damaged, and with UnequalValuesError or
 * WrongDigestError if the logs contradict it or each other.
 */
export async function writeRecovered(input: RecoveryInput, job: RecoveryJob): Promise<SnapshotManifest> {
  const { crypto, scratch, signal, fatal } = job;
  const [first] = input.survivors;
  assert(first !== undefined, "a path has a directory");
  const initialState = watched(input.path.base.initialState, job);
  await initDataDirectory(scratch, initialIdentity(first.log.identity), crypto, { initialState });
  const storage = await openDataDirectory(scratch, { crypto, timers: new SystemTimers(), fatal });
  await using _closing = { [Symbol.asyncDispose]: () => storage.close() };
  await replay(storage, input, job);
  const manifest = await writtenSnapshot(storage);
  signal.throwIfAborted();
  await writeSnapshot({ manifest, chunks: chunksOf(storage, manifest) }, await job.createFile(), job);
  return manifest;
}

/** The scratch directory needs an identity, so it borrows this member's. It stores every group as the root group, and never runs as a node. */
function initialIdentity({ clusterId, node, incarnation, genesis, joined }: Identity) {
  const common = { clusterId, node, incarnation, genesis };
  return joined === undefined ? common : { ...common, joined };
}

function watched(initialState: InitialState, { onProgress, signal }: RecoveryJob): InitialState {
  const { keyCount } = initialState.mark.machine;
  return {
    mark: initialState.mark,
    async *rows() {
      let keys = 0;
      for await (const rows of initialState.rows()) {
        signal.throwIfAborted();
        yield rows;
        for (const { table } of rows) if (table === "keys") keys++;
        onProgress(Math.min(1, keys / Math.max(1, keyCount)), `${keys} of ${keyCount} keys read`);
      }
    },
  };
}

async function replay(
  storage: Storage,
  { path, salvage, survivors }: RecoveryInput,
  job: RecoveryJob,
): Promise<void> {
  const { crypto, onProgress, signal } = job;
  const { mark } = path.base.initialState;
  const chain = new ChainDigest(crypto);
  let { digest } = mark;
  const check = (at: number): void => {
    for (const { name, log } of survivors) {
      if (log.recovered.learned !== at || log.recovered.digest === digest) continue;
      throw new WrongDigestError(`the digest at slot ${at} does not match the digest on ${name}`);
    }
  };
  check(mark.watermark);
  await new Promise<void>((resolve, reject) => {
    new Replay({
      group: survivors[0]?.log.group ?? ROOT_GROUP,
      state: storage.state(ROOT_GROUP),
      valueAt: (at) => salvage.read(at),
      end: path.end,
      crypto,
      timers: new SystemTimers(),
      onApplied: (at, value) => {
        signal.throwIfAborted();
        digest = chain.extend(digest, at, value);
        check(offsetSlot(at, 1));
        const slots = path.end - mark.watermark;
        const done = at + 1 - mark.watermark;
        onProgress(done / slots, `${done} of ${slots} slots applied`);
      },
      onEnd: (error) => (error === undefined ? resolve() : reject(error)),
    });
  });
}

function writtenSnapshot(storage: Storage): Promise<SnapshotManifest> {
  return new Promise((resolve) => storage.snapshots(ROOT_GROUP).write(resolve));
}

function* chunksOf(storage: Storage, { chunks }: SnapshotManifest): Generator<Uint8Array> {
  for (let index = 0; index < chunks; index++) {
    const chunk = storage.snapshots(ROOT_GROUP).readChunk(index);
    if (chunk === undefined) {
      const message =
        "the snapshot in the scratch directory was damaged right after writing: check this disk (dmesg)";
      throw localError("file", message);
    }
    yield chunk;
  }
}
