import { statSync } from "node:fs";
import type { ExitCode } from "../../../base/exit-codes.ts";
import { EXIT_CODES } from "../../../base/exit-codes.ts";
import { ProgramError } from "../../../base/program-error.ts";
import { filePieces } from "../../../files/text-file.ts";
import type { SnapshotFileCode } from "../../../storage/snapshots/snapshot-file.ts";
import { SnapshotFileError } from "../../../storage/snapshots/snapshot-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

const EXIT_BY_CODE: Readonly<Record<SnapshotFileCode, ExitCode>> = {
  // A flipped bit in the first bytes of a snapshot also causes this.
  not_a_snapshot: EXIT_CODES.unhealthy,
  other_format: EXIT_CODES.unsafe,
  damaged: EXIT_CODES.unhealthy,
};

/** Converts a snapshot file error to a program error. Returns any other error unchanged. */
export function snapshotProblem(error: unknown, file: string): unknown {
  if (!(error instanceof SnapshotFileError)) return error;
  const message = `${nameOf(file)}: ${error.message}`;
  return new ProgramError(message, { exitCode: EXIT_BY_CODE[error.code], code: error.code });
}

/** Yields the file in chunks, or stdin for `-`, and shows progress on a terminal. */
export async function* snapshotPieces(
  run: Run,
  file: string,
  doing: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const isQuiet = run.args.flag("quiet");
  const all = file === "-" ? undefined : bytesOf(file);
  let read = 0;
  try {
    for await (const piece of file === "-" ? run.terminal.input() : filePieces(file)) {
      yield piece;
      read += piece.length;
      const fraction = all === undefined ? undefined : read / Math.max(1, all);
      if (!isQuiet) progress.show(fraction, `${doing} ${(read / 2 ** 20).toFixed(0)} MiB`);
    }
  } finally {
    progress.clear();
  }
}

/** Reads at least `bytes`, unless the input ends first. `pieces` is the whole input, including that start. */
export async function peeked(
  input: AsyncGenerator<Uint8Array, void>,
  bytes: number,
): Promise<{ readonly start: Buffer; readonly pieces: AsyncIterable<Uint8Array> }> {
  const first: Uint8Array[] = [];
  while (Buffer.concat(first).length < bytes) {
    const next = await input.next();
    if (next.done) break;
    first.push(next.value);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield* first;
    yield* input;
  }
  return { start: Buffer.concat(first), pieces: all() };
}

function nameOf(file: string): string {
  return file === "-" ? "standard input" : file;
}

/** Undefined for a missing file; reading it will report the error. */
function bytesOf(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.size;
}
