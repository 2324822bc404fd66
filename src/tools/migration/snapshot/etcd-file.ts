import { createHash } from "node:crypto";
import { open } from "node:fs/promises";
import type { Job } from "../../../core/base/job.ts";
import { damaged, SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { HASH_BYTES } from "../bolt/bolt-layout.ts";
import { BoltReader, type ReadableFile } from "../bolt/bolt-reader.ts";
import { readAt, ScratchFile } from "./scratch-file.ts";
import { Stage } from "./stage.ts";

const PIECE_BYTES = 2 ** 20;

/** An etcd snapshot, or the file `member/snap/db` of a stopped member. */
export interface EtcdFile extends ReadableFile {
  /** Rejects if the file has been modified since it was opened. */
  demandUnchanged?(): Promise<void>;
  close(): Promise<void>;
}

export async function openEtcdFile(path: string): Promise<EtcdFile & AsyncDisposable> {
  const handle = await open(path);
  const { size, mtimeMs } = await handle.stat();
  return {
    bytes: size,
    read: (offset, length) => readAt(handle, offset, Buffer.allocUnsafe(length)),
    async demandUnchanged() {
      if ((await handle.stat()).mtimeMs === mtimeMs) return;
      throw new SnapshotFileError(
        "damaged",
        "the file changed while it was read; stop etcd first, or use etcdctl snapshot save",
      );
    },
    close: () => handle.close(),
    [Symbol.asyncDispose]: () => handle.close(),
  };
}

/** Reading the tree requires random access, so piped input is first copied to a file. */
export async function receiveEtcdFile(
  pieces: AsyncIterable<Uint8Array>,
  directory: string,
): Promise<EtcdFile> {
  const copy = await ScratchFile.create(directory);
  try {
    for await (const piece of pieces) await copy.append(piece);
    await copy.flush();
    return copy;
  } catch (error) {
    await copy.close();
    throw error;
  }
}

/** Hashes the file and verifies its trailing hash, if present. Rejects with SnapshotFileError. */
export async function verifiedHash(file: ReadableFile, job: Job): Promise<Buffer> {
  const end = file.bytes - (new BoltReader(file).hasHash ? HASH_BYTES : 0);
  const stage = new Stage(job, "hashed", end);
  const hashing = createHash("sha256");
  for (let offset = 0; offset < end; offset += PIECE_BYTES) {
    const piece = file.read(offset, Math.min(PIECE_BYTES, end - offset));
    hashing.update(piece);
    await stage.advance(piece.length);
  }
  const hash = hashing.digest();
  if (end < file.bytes && !hash.equals(file.read(end, HASH_BYTES)))
    throw damaged("its hash does not match its content");
  return hash;
}
