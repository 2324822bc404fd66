import { readFileSync, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { TextError, Utf8Converter } from "../../base/saved-text.ts";
import type { Timer, Timers } from "../../base/seams.ts";
import type { TlsPair } from "../../gateway/server.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { ProgramError } from "../program/program-error.ts";

/** How often the files are checked for a new certificate. */
const LOOK_MS = 10_000;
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
 * Polls the files. Once both have stopped changing, calls `onPair` with the new pair, or `onProblem` once if
 * it is unusable.
 */
export function watchTls(
  paths: TlsPaths,
  timers: Timers,
  { onPair, onProblem }: { onPair: (pair: TlsPair) => void; onProblem: (message: string) => void },
): Timer {
  let taken = marksOf(paths);
  let seen = taken;
  return timers.every(LOOK_MS, () => {
    const marks = marksOf(paths);
    const isAtRest = marks === seen;
    seen = marks;
    if (marks === taken || !isAtRest) return;
    taken = marks;
    try {
      onPair(readTls(paths));
    } catch (error) {
      onProblem(error instanceof Error ? error.message : String(error));
    }
  });
}

/** Changes with every change of either file. */
function marksOf({ cert, key }: TlsPaths): string {
  return [cert, key]
    .map((path) => {
      const stats = statSync(path, { throwIfNoEntry: false });
      return stats === undefined ? "-" : `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
    })
    .join(" ");
}

/** Decodes as Latin-1: PEM blocks are ASCII, and comments around them may use any code page. */
function textOf(path: string): string {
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
