import { KvdError } from "../../core/base/errors.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { decodeManifest } from "../../node/storage/format/snapshot-manifest.ts";
import { EtcdError } from "../../system/etcd-protocol/errors.ts";
import { diskSpace } from "../../system/io/disk-space.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { type Buckets, boltSnapshot } from "../../tools/migration/bolt/bolt-writer.ts";
import { etcdBuckets } from "../../tools/migration/snapshot/kvd-to-etcd.ts";
import { ScratchFile } from "../../tools/migration/snapshot/scratch-file.ts";
import type { DoorCall, Service } from "../etcd/services/service.ts";

/** For each request. A chunk may come from a busy disk. */
const TIMEOUT_MS = 30_000;
/** With small values the indexes are as large as the rows. The rest stays free for the node. */
const SPACE_FACTOR = 3;
const MIB = 2 ** 20;

export interface SnapshotNode {
  /** The node's UDP address. */
  readonly address: Address;
  readonly dataDirectory: string;
}

/** Answers `etcdctl snapshot save` at a door. The node checks the caller's rights, as for `kvadm snapshot save`. */
export function snapshotMethod(node: SnapshotNode): Service<"Maintenance">["Snapshot"] {
  // One conversion runs at a time, which bounds the door's memory.
  let converting: Promise<unknown> = Promise.resolve();
  return async function* (_request, call) {
    let scratch: ScratchFile | undefined;
    try {
      const buckets = converting.then(async () => {
        scratch = await ScratchFile.create(node.dataDirectory);
        return convert(node, call, scratch);
      });
      converting = buckets.then(
        () => undefined,
        () => undefined,
      );
      yield* boltSnapshot(await buckets);
    } catch (error) {
      throw error instanceof ProgramError
        ? new EtcdError("FailedPrecondition", `kvd: ${error.message}`)
        : error;
    } finally {
      await scratch?.close();
    }
  };
}

async function convert(
  { address, dataDirectory }: SnapshotNode,
  call: DoorCall,
  scratch: ScratchFile,
): Promise<Buckets> {
  const {
    signal,
    auditedClient: { operator },
  } = call;
  const least = await operator.watermark({ ...call.options, signal }).catch(async (error: unknown) => {
    if (!(error instanceof KvdError && error.failure.retryable)) throw error;
    // As in etcd, a member without a quorum saves what it has.
    return (await operator.status(address, call.options)).applied;
  });
  const pulled = await operator.snapshot(address, { least, signal, timeoutMs: TIMEOUT_MS });
  const manifest = decodeManifest(new SystemCrypto(), pulled.manifest);
  const neededBytes = SPACE_FACTOR * manifest.bytes;
  if (diskSpace(dataDirectory).freeBytes < neededBytes) {
    const advice = "free some, ask another node, or use kvadm snapshot save";
    throw new EtcdError(
      "ResourceExhausted",
      `kvd: etcd's file needs ${Math.ceil(neededBytes / MIB)} MiB of free space on this node's disk; ${advice}`,
    );
  }
  return etcdBuckets({ manifest, chunks: pulled.chunks() }, scratch, {
    signal,
    onProgress: () => {},
    onNote: () => {},
  });
}
