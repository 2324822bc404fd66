import { readFileSync, type Stats, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { TextError, Utf8Converter } from "../base/saved-text.ts";
import type { Timer, Timers } from "../base/seams.ts";
import { EXIT_CODES } from "../cli/shared/program/exit-codes.ts";
import { ProgramError } from "../cli/shared/program/program-error.ts";
import type { TlsPair } from "../gateway/server.ts";

/** How often the files are checked for a new certificate. */
const LOOK_MS = 10_000;
/** Far more than any chain of certificates. */
const FILE_BYTES_MAX = 1024 * 1024;
const READ_BY_OTHERS = 0o007;

/** The paths of a PEM certificate and its key. */
export interface TlsPaths {
  readonly cert: string;
  readonly key: string;
}

/** Reads a certificate and its key, and checks that they match. Throws a ProgramError that names the file. */
export function readTls(paths: TlsPaths): TlsPair {
  const cert = textOf(paths.cert);
  const key = textOf(paths.key);
  if ((statSync(paths.key).mode & READ_BY_OTHERS) !== 0)
    throw problem(`'${paths.key}' is world-readable; chmod o= it`);
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw problem(`'${paths.cert}' and '${paths.key}' are not a certificate and its key: ${why}`, error);
  }
  return { cert, key };
}

/**
 * Polls the files. Once both have stopped changing, calls `onPair` with the new pair. While they are unusable it tries
 * again, because a change of their rights or of their directory may be all that they need, and calls `onProblem` once.
 */
export function watchTls(
  paths: TlsPaths,
  timers: Timers,
  { onPair, onProblem }: { onPair: (pair: TlsPair) => void; onProblem: (message: string) => void },
): Timer {
  let taken: string | undefined = marksOf(paths);
  let seen = taken;
  let told: string | undefined;
  return timers.every(LOOK_MS, () => {
    const marks = marksOf(paths);
    const isAtRest = marks === seen;
    seen = marks;
    if (marks === taken || !isAtRest) return;
    try {
      for (const path of [paths.cert, paths.key]) refuseSpecialFile(path);
      onPair(readTls(paths));
      [taken, told] = [marks, undefined];
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (message !== told) onProblem(message);
      [taken, told] = [undefined, message];
    }
  });
}

/** A text that changes whenever either file does. */
function marksOf({ cert, key }: TlsPaths): string {
  return [cert, key]
    .map(statsOf)
    .map((stats) => (stats === undefined ? "-" : `${stats.ino} ${stats.size} ${stats.mtimeMs}`))
    .join(" ");
}

/** Undefined if the file cannot be reached. Reading it then gives the reason. */
function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** A pipe would block the node's thread, and a device would fill its memory. */
function refuseSpecialFile(path: string): void {
  if (statsOf(path)?.isFile() === false) throw problem(`'${path}' is not a regular file`);
}

/** Decodes as Latin-1: PEM blocks are ASCII, and comments around them may use any code page. */
function textOf(path: string): string {
  if ((statsOf(path)?.size ?? 0) > FILE_BYTES_MAX)
    throw problem(`'${path}' is larger than 1 MiB, so it is not a certificate or a key`);
  try {
    const converter = new Utf8Converter();
    const text = [converter.push(readFileSync(path)), converter.end()];
    return Buffer.concat(text).toString("latin1");
  } catch (error) {
    if (error instanceof TextError) throw problem(`${path}: ${error.message}`, error);
    throw problem(`cannot read '${path}': ${(error as NodeJS.ErrnoException).code ?? error}`, error);
  }
}

function problem(message: string, cause?: unknown): ProgramError {
  return new ProgramError(message, { exitCode: EXIT_CODES.local, code: "tls", cause });
}
