import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { NOT_TEXT, savedText } from "../../core/base/text/saved-text.ts";

const BYTES_MAX = 1024 * 1024;
const READ_BY_OTHERS = 0o007;

/** The one-line message gives the file, the problem and the fix. */
export class PrivateFileError extends Error {
  override readonly name = "PrivateFileError";
}

/** A file's text, decoded from the encoding that the editor or shell used. */
export interface SavedText {
  readonly text: string;
  /** Whether the file is world-readable. */
  readonly isPublic: boolean;
}

/** Throws a PrivateFileError. */
export function readSavedText(path: string): SavedText {
  try {
    const file = openSync(path, "r");
    try {
      // Windows uses ACLs, and reports the same mode for private and public files.
      const isPublic = process.platform !== "win32" && (fstatSync(file).mode & READ_BY_OTHERS) !== 0;
      const text = savedText(contentOf(file, path))?.trim();
      if (text === undefined) throw new PrivateFileError(`'${path}' is ${NOT_TEXT}`);
      return { text, isPublic };
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (error instanceof PrivateFileError) throw error;
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    throw new PrivateFileError(`cannot read '${path}': ${explain(code)}`, { cause: error });
  }
}

/** Reads a file that contains a secret. Throws a PrivateFileError on failure, or if the file is world-readable. */
export function readPrivateFile(path: string): string {
  const { text, isPublic } = readSavedText(path);
  if (isPublic) throw publicSecret(path);
  return text;
}

export function isRegularFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

export function publicSecret(path: string): PrivateFileError {
  return new PrivateFileError(`the secret in '${path}' is world-readable: chmod o= '${path}'`);
}

/** Reads to EOF, because a pipe has no known size. */
function contentOf(file: number, path: string): Uint8Array {
  const content = new Uint8Array(BYTES_MAX + 1);
  let length = 0;
  for (;;) {
    const count = readSync(file, content, length, content.length - length, null);
    if (count === 0) return content.subarray(0, length);
    length += count;
    if (length > BYTES_MAX) throw new PrivateFileError(`'${path}' is too large to be a key file`);
  }
}

function explain(code: string): string {
  switch (code) {
    case "ENOENT":
      return "no such file";
    case "EACCES":
      return "permission denied (EACCES)";
    case "EISDIR":
      return "it is a directory";
    default:
      return code;
  }
}
