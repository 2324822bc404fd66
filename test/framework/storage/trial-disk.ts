import type { Job } from "../../../src/core/base/job.ts";
import { SimulatedDisk } from "../../../src/lab/disk/simulated-disk.ts";
import type { Volume } from "../../../src/lab/disk/volume.ts";
import { ProcessKilled } from "../../../src/lab/world/host.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import type { BackupDisk } from "../../../src/tools/backup/disk.ts";
import type { SeekableSink } from "../../../src/tools/backup/snapshot/snapshot-job.ts";

/** A simulated volume as one run of a backup uses it. The run is killed after `changesLeft` changes. */
export class TrialDisk extends SimulatedDisk implements BackupDisk {
  constructor(
    volume: Volume,
    { wait = async (): Promise<void> => undefined, changesLeft = Number.POSITIVE_INFINITY } = {},
  ) {
    const onChange = (): void => {
      if (changesLeft-- <= 0) throw new ProcessKilled("killed");
    };
    super(volume, { sizes: SIZES, later: (finish) => finish(), wait, onChange });
  }

  size(path: string): number {
    return this.read(path).length;
  }

  async *pieces(path: string): AsyncGenerator<Uint8Array> {
    yield this.read(path);
  }

  async append(path: string, bytes: Uint8Array): Promise<void> {
    this.overwrite(path, [this.read(path), bytes]);
  }

  tryLock() {
    return { release: () => undefined };
  }
}

export const QUIET_JOB: Job = { signal: new AbortController().signal, onProgress() {}, onNote() {} };

/** Collects a snapshot. */
export function memorySink(): SeekableSink & { readonly pieces: readonly Uint8Array[] } {
  const pieces: Uint8Array[] = [];
  const nothing = async () => undefined;
  return {
    pieces,
    write: async (piece) => void pieces.push(piece),
    rewriteStart: async (bytes) => pieces[0]?.set(bytes),
    finish: nothing,
    [Symbol.asyncDispose]: nothing,
  };
}
