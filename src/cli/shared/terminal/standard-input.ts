import { fstatSync, statSync, writeSync } from "node:fs";
import { localError, type ProgramError, usageError } from "../../../core/base/program-error.ts";

const STDIN = 0;
let isTaken = false;

/**
 * Yields standard input in chunks. Throws a program error if it is closed, unreadable or already consumed, so that
 * an accidentally empty value is never stored.
 */
export async function* inputPieces(): AsyncGenerator<Uint8Array, void, undefined> {
  if (isTaken)
    throw usageError("standard input can be read only once; specify a file for the others, as @FILE");
  isTaken = true;
  if (isClosed()) throw unreadable("it is closed");
  if (fstatSync(STDIN).isDirectory()) throw unreadable("EISDIR");
  // Remember the stream's error, to distinguish it from a consumer error.
  let failed: NodeJS.ErrnoException | undefined;
  process.stdin.on("error", (error) => {
    failed = error;
  });
  try {
    for await (const piece of process.stdin) yield Buffer.from(piece as Uint8Array);
  } catch (error) {
    throw failed === undefined ? error : unreadable(failed.code ?? "unreadable", failed);
  }
}

function isInputNull(): boolean {
  const { rdev } = fstatSync(STDIN);
  return rdev !== 0 && rdev === statSync("/dev/null").rdev;
}

/**
 * Node replaces a closed descriptor with the null device, opened read-write. A shell's `< /dev/null` opens it
 * read-only, and means an intentionally empty input.
 */
function isClosed(): boolean {
  if (!isInputNull()) return false;
  try {
    writeSync(STDIN, "");
    return true;
  } catch {
    return false;
  }
}

function unreadable(reason: string, cause?: unknown): ProgramError {
  const message = `cannot read standard input: ${reason}; pipe or redirect into it`;
  return localError("file", message, cause);
}
