import { statSync } from "node:fs";
import { ProgramError, type Reason } from "../../../core/base/program-error.ts";
import type { SnapshotFileCode } from "../../../node/storage/snapshots/snapshot-file.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { openSnapshotSource, type SnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { isBolt } from "../../../tools/migration/bolt/bolt-layout.ts";
import { BoltReader, type ReadableFile } from "../../../tools/migration/bolt/bolt-reader.ts";
import { type EtcdFile, openEtcdFile, receiveEtcdFile } from "../../../tools/migration/snapshot/etcd-file.ts";
import { corruptionsIn } from "../../../tools/migration/snapshot/etcd-store.ts";
import { gunzipped, packingOf, unzipped } from "../../../tools/migration/snapshot/unpacking.ts";
import type { Run } from "../program/command.ts";
import { ProgressLine } from "../terminal/progress-line.ts";

type Pieces = AsyncIterable<Uint8Array>;
type Input = AsyncGenerator<Uint8Array, void>;

/** Enough bytes to detect every file type. The tar magic has the highest offset. */
const START_BYTES = 512;
/** Guards against recursive archives. */
const PACKINGS_MAX = 3;

const REASONS: Readonly<Record<SnapshotFileCode, Reason>> = {
  // A flipped bit in the first bytes of a snapshot also causes this.
  not_a_snapshot: "unhealthy",
  other_format: "unsafe",
  damaged: "unhealthy",
};

export const ETCD_FILE_OPTIONS = {
  "skip-hash-check": {
    type: "boolean",
    describe: "accept an etcd file that has no hash, such as a member's own member/snap/db",
  },
  "ignore-corrupt-alarm": {
    type: "boolean",
    describe: "accept an etcd file with a CORRUPT alarm, if it comes from a healthy member",
  },
} as const;

/** Throws a ProgramError if the file's values may be corrupted, unless ETCD_FILE_OPTIONS accept that. */
export function demandIntact({ args }: Run, file: ReadableFile): void {
  if (!new BoltReader(file).hasHash && !args.flag("skip-hash-check"))
    throw new ProgramError(
      "the file has no hash, so corrupted values cannot be detected. If etcdctl snapshot save wrote it, it is truncated: " +
        "use another copy. If it is a member's own file, add --skip-hash-check",
      { reason: "unhealthy", code: "no_hash" },
    );
  const alarms = args.flag("ignore-corrupt-alarm") ? [] : corruptionsIn(file);
  if (alarms.length > 0)
    throw new ProgramError(
      `${alarms.join("; ")}. Every member's file has the alarm: find a healthy member with etcdctl endpoint hashkv --cluster, ` +
        "and use its file with --ignore-corrupt-alarm",
      { reason: "unhealthy", code: "corrupt_alarm" },
    );
}

/** Converts a snapshot file error to a program error. Returns any other error unchanged. */
export function snapshotProblem(error: unknown, file: string): unknown {
  if (!(error instanceof SnapshotFileError)) return error;
  const message = `${nameOf(file)}: ${error.message}`;
  return new ProgramError(message, { reason: REASONS[error.code], code: error.code });
}

/** A command's handlers for both snapshot formats. */
export interface SnapshotReading<Value> {
  /** `-` is standard input. */
  readonly path: string;
  /** For the progress line, such as "verified". */
  readonly doing: string;
  /** For temporary files. */
  readonly directory: string;
  kvd(source: SnapshotSource): Promise<Value>;
  /** The file is closed afterwards. */
  etcd(file: EtcdFile): Promise<Value>;
}

/** Opens a kvd or etcd snapshot, optionally inside gzip or zip. Rejects with a ProgramError if it is neither, or corrupt. */
export async function readSnapshotFile<Value>(run: Run, reading: SnapshotReading<Value>): Promise<Value> {
  const { path, doing, directory, kvd, etcd } = reading;
  const stats = path === "-" ? undefined : statSync(path, { throwIfNoEntry: false });
  const shown = (pieces: Pieces, bytes?: number): Input => withProgress(run, pieces, doing, bytes);
  const read = async (input: Input, depth: number): Promise<Value> => {
    const { start, pieces } = await peeked(input, START_BYTES);
    // Zip archives and etcd databases both need a seekable file.
    const withFile = async (use: (file: EtcdFile) => Promise<Value>): Promise<Value> => {
      const file = await (depth === 0 && stats?.isFile()
        ? openEtcdFile(path)
        : receiveEtcdFile(pieces, directory));
      return use(file).finally(() => file.close());
    };
    const packing = depth < PACKINGS_MAX ? packingOf(start) : undefined;
    try {
      if (packing === "gzip") return await read(gunzipped(pieces), depth + 1);
      if (packing === "zip") return await withFile((file) => read(shown(unzipped(file)), depth + 1));
      return await (isBolt(start)
        ? withFile(etcd)
        : kvd(await openSnapshotSource(new SystemCrypto(), pieces)));
    } finally {
      await input.return();
    }
  };
  const input = shown(path === "-" ? run.terminal.input() : filePieces(path), stats?.size);
  return read(input, 0).catch((error: unknown) => Promise.reject(snapshotProblem(error, path)));
}

async function* withProgress(run: Run, pieces: Pieces, doing: string, all: number | undefined): Input {
  using progress = new ProgressLine(run.terminal, () => performance.now());
  const isQuiet = run.args.flag("quiet");
  let read = 0;
  for await (const piece of pieces) {
    yield piece;
    read += piece.length;
    if (!isQuiet) progress.show(all ? read / all : undefined, `${doing} ${(read / 2 ** 20).toFixed(0)} MiB`);
  }
}

/** Reads at least `bytes`, unless the input ends first. `pieces` is the whole input, including that start. */
async function peeked(
  input: Input,
  bytes: number,
): Promise<{ readonly start: Buffer; readonly pieces: Pieces }> {
  const first: Uint8Array[] = [];
  while (Buffer.concat(first).length < bytes) {
    const next = await input.next();
    if (next.done) break;
    first.push(next.value);
  }
  const start = Buffer.concat(first);
  async function* all(): AsyncGenerator<Uint8Array> {
    yield start;
    yield* input;
  }
  return { start, pieces: all() };
}

function nameOf(file: string): string {
  return file === "-" ? "standard input" : file;
}
