import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { savedText, TextError } from "../../base/saved-text.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { ProgramError, usageError } from "../program/program-error.ts";

const ADVICE = "name a readable file";

/** A file's bytes. Rejects with a program error that names the file, why it cannot be read, and `advice`. */
export async function readBytes(path: string, advice = ADVICE): Promise<Uint8Array> {
  try {
    return await readFile(path);
  } catch (error) {
    throw unreadable(path, error, advice);
  }
}

/** Reads and decodes a text file. Rejects like `readBytes`, and for an unsupported encoding. */
export async function readText(path: string, advice = ADVICE): Promise<string> {
  return textIn(await readBytes(path, advice), path);
}

/** The synchronous form of `readText`. */
export function readTextSync(path: string, advice = ADVICE): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw unreadable(path, error, advice);
  }
  return textIn(bytes, path);
}

/** Decodes a file's bytes. Throws a usage error with the file, line and cause. */
export function textIn(bytes: Uint8Array, name: string): string {
  try {
    return savedText(bytes);
  } catch (error) {
    if (error instanceof TextError) throw usageError(`${name}:${error.line}: ${error.message}`);
    throw error;
  }
}

function unreadable(path: string, cause: unknown, advice: string): ProgramError {
  const reason = (cause as NodeJS.ErrnoException).code ?? "unreadable";
  const message = `cannot read '${path}': ${reason}; ${advice}`;
  return new ProgramError(message, { exitCode: EXIT_CODES.local, code: "file", cause });
}
