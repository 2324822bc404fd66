import { lstatSync, rmSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { localError, ProgramError } from "../../../core/base/program-error.ts";
import { type OutputFile, outputFile } from "../../../system/files/output-file.ts";
import { createDurably, renameDurably } from "../../../system/files/whole-file.ts";
import { readKeyFileAgain } from "../../../system/io/key-file.ts";
import type { Token } from "../../../system/io/principal-token.ts";

/** A token or client certificate file, written before the token is registered with the cluster. */
export interface TokenFile {
  readonly path: string;
  /** Call when the cluster has accepted the token. Gives the file its final name. */
  keep(): Promise<void>;
  /** Call when the cluster has refused the token. Removes the file. */
  discard(): Promise<void>;
}

/** Writes a token to a new file of mode 0600. Throws a ProgramError if the file already exists. */
export async function createTokenFile(path: string, token: string): Promise<TokenFile> {
  await write(path, token);
  return { path, keep: async () => undefined, discard: () => rm(path, { force: true }) };
}

/** Writes the token to a temporary file. `keep` then replaces the old file atomically. */
export async function replaceTokenFile(path: string, token: string): Promise<TokenFile> {
  await write(`${path}.new`, token, outputFile(path));
  return waitingFile(path);
}

/** The pending token for `path`, left by an interrupted run. The cluster may have accepted it, or may still do so. */
export function waitingToken(path: string, id: string): Token | undefined {
  const fresh = `${path}.new`;
  const found = lstatSync(fresh, { throwIfNoEntry: false });
  if (found === undefined) return undefined;
  if (found.size === 0) return void rmSync(fresh);
  // In a shared directory, another user could otherwise choose the secret.
  const owners = [process.geteuid?.(), statSync(dirname(path)).uid, outputFile(path).present?.uid];
  const isTrusted = found.isFile() && owners.includes(found.uid);
  const token = isTrusted ? readKeyFileAgain(fresh) : undefined;
  if (token?.id === id) return token;
  throw localError(
    "exists",
    `'${fresh}' already exists and is not your private file with a token of ${id}. It may hold a working key, so specify another --out`,
  );
}

/** The staging file for `path`. */
export function waitingFile(path: string): TokenFile {
  const fresh = `${path}.new`;
  return {
    path: fresh,
    keep: () =>
      renameDurably(fresh, path).catch((error: unknown) => Promise.reject(cannotWrite(path, error))),
    discard: () => rm(fresh, { force: true }),
  };
}

async function write(path: string, token: string, replaced?: OutputFile): Promise<void> {
  try {
    await createDurably(path, `${token}\n`, replaced);
  } catch (error) {
    throw error instanceof ProgramError ? error : cannotWrite(path, error);
  }
}

/** The error for a file that could not be created. `how` explains how to specify another. */
export function cannotWrite(path: string, cause: unknown, how = ""): ProgramError {
  const errno = (cause as NodeJS.ErrnoException).code ?? "unknown error";
  return errno === "EEXIST"
    ? localError("exists", `'${path}' already exists; remove it or specify another${how}`, cause)
    : localError("file", `cannot write '${path}': ${errno}`, cause);
}
