import { KvdError } from "../../core/base/errors.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Timers } from "../../core/base/seams.ts";
import type { Question } from "../../core/calls/question.ts";
import { type PulledSnapshot, pullSnapshot } from "../../core/calls/snapshot-pull.ts";
import { decodeManifest } from "../../node/storage/format/snapshot-manifest.ts";
import { NodeSnapshot } from "../../node/storage/offline/stored-stream.ts";
import { SnapshotFileError } from "../../node/storage/snapshots/snapshot-file.ts";
import { EtcdError } from "../../system/etcd-protocol/errors.ts";
import { diskSpace } from "../../system/io/disk-space.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { type Buckets, boltSnapshot } from "../../tools/migration/bolt/bolt-writer.ts";
import { etcdBuckets, refuseSharded } from "../../tools/migration/snapshot/kvd-to-etcd.ts";
import { receivedStream } from "../../tools/migration/snapshot/row-pages.ts";
import { ScratchFile } from "../../tools/migration/snapshot/scratch-file.ts";
import type { EtcdCall, Service } from "../etcd/services/service.ts";

/** Per-request timeout. A chunk may come from a busy disk. */
const TIMEOUT_MS = 30_000;
const MIB = 2 ** 20;

export interface SnapshotNode {
  /** The node's name. */
  readonly node: string;
  readonly dataDirectory: string;
}

/** The files of one call. They stay open until its last page is sent. */
type OpenFiles = { close(): Promise<void> }[];

/**
 * Serves `etcdctl snapshot save`. The node checks the caller's permissions, as for `kvadm snapshot save`, and creates a
 * snapshot. The etcd listener reads the values from the node's own file, and writes only an index of the keys.
 */
export function snapshotMethod(
  { node, dataDirectory }: SnapshotNode,
  timers: Timers,
): Service<"Maintenance">["Snapshot"] {
  // One conversion runs at a time, which bounds the etcd listener's memory.
  let converting: Promise<unknown> = Promise.resolve();
  return async function* (_request, call) {
    const files: OpenFiles = [];
    try {
      const buckets = converting.then(async () =>
        convert(await askNode(node, call, timers), dataDirectory, call, files),
      );
      converting = buckets.then(
        () => undefined,
        () => undefined,
      );
      yield* boltSnapshot(await buckets);
    } catch (error) {
      throw error instanceof ProgramError || error instanceof SnapshotFileError
        ? new EtcdError("FailedPrecondition", `kvd: ${error.message}`)
        : error;
    } finally {
      await Promise.all(files.map((file) => file.close()));
    }
  };
}

async function convert(
  pulled: PulledSnapshot,
  dataDirectory: string,
  call: EtcdCall,
  files: OpenFiles,
): Promise<Buckets> {
  const crypto = new SystemCrypto();
  const manifest = decodeManifest(crypto, pulled.manifest);
  const own = await NodeSnapshot.open(dataDirectory, manifest, crypto);
  if (own !== undefined) {
    files.push(own);
    await pulled.release();
  }
  refuseSharded(manifest);
  const scratch = await ScratchFile.create(dataDirectory);
  files.push(scratch);
  const job = {
    signal: call.signal,
    onProgress: () => demandSpace(dataDirectory, scratch),
    onNote: () => {},
  };
  try {
    if (own !== undefined) return (await etcdBuckets(own, scratch, job)).buckets;
  } catch (error) {
    if (!(error instanceof SnapshotFileError)) throw error;
  }
  // Only the node can discard a damaged snapshot, and it does so when it reads the damaged chunk.
  const stream = await receivedStream({ manifest, chunks: pulled.chunks() }, scratch, job);
  return (await etcdBuckets(stream, scratch, job)).buckets;
}

async function askNode(servedBy: string, call: EtcdCall, timers: Timers): Promise<PulledSnapshot> {
  const port = call.port.with({ signal: call.signal, timeoutMs: TIMEOUT_MS, memory: undefined });
  // A linearizable read brings the node up to date. As in etcd, a member without quorum saves its local state.
  await port
    .with(call.options)
    .read({ kind: "floor" })
    .catch((error: unknown) => {
      if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    });
  const least = (await port.with(call.options).read({ kind: "status" })).status.applied;
  const ask = async <Sent extends Question>(question: Sent) => ({
    body: await port.read(question),
    servedBy,
  });
  return pullSnapshot(ask, { least }, timers);
}

/** The final sort may double the scratch file. The same amount again is left free for the node. */
function demandSpace(dataDirectory: string, scratch: ScratchFile): void {
  const neededBytes = 2 * scratch.bytes;
  if (diskSpace(dataDirectory).freeBytes >= neededBytes) return;
  const advice = "free up space, try another node, or use kvadm snapshot save";
  throw new EtcdError(
    "ResourceExhausted",
    `kvd: a snapshot needs more than ${Math.ceil(neededBytes / MIB)} MiB of free space on this node's disk; ${advice}`,
  );
}
