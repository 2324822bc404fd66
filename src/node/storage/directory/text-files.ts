import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECRETS_FILE } from "../format/schema.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { SYSTEM_FILES } from "./files.ts";

// A data directory's small text files. Each is replaced atomically, and is durable when the write returns.

const PRINCIPALS_FILE = "principals";
const MOVED_FILE = "moved";

/** The path of the secrets in a data directory, if it has any. */
export function secretsPath(directory: string): string | undefined {
  const path = join(directory, SECRETS_FILE);
  return existsSync(path) ? path : undefined;
}

/** Does not take the directory's lock; `replaceOffline` does. */
export function writeSecrets(directory: string, text: string): void {
  replaceFile(directory, SECRETS_FILE, text);
}

/** Reads the copy of the principals that a node uses while it has no state. Undefined when none was written. */
export function readPrincipals(directory: string): string | undefined {
  return readIfPresent(directory, PRINCIPALS_FILE);
}

export function writePrincipals(directory: string, text: string): void {
  replaceFile(directory, PRINCIPALS_FILE, text);
}

/** Reads the new addresses of members that moved while all nodes were down. Undefined when there are none. */
export function readMovedMembers(directory: string): string | undefined {
  return readIfPresent(directory, MOVED_FILE);
}

/** Records new member addresses for a stopped node. Rejects with DataDirectoryError `in_use` if it is running. */
export function writeMovedMembers(directory: string, text: string): Promise<void> {
  return replaceOffline(directory, [[MOVED_FILE, text]]);
}

/** The temporary name of a file while it is being written. */
export function unfinished(name: string): string {
  return `${name}.new`;
}

/**
 * Atomically and durably replaces a file (mode 0600) in a data directory. Readers see either the old or the new
 * content, even after a crash.
 */
export function replaceFile(directory: string, name: string, text: string): void {
  const fresh = join(directory, unfinished(name));
  rmSync(fresh, { force: true });
  writeFileSync(fresh, text, { flag: "wx", mode: 0o600, flush: true });
  renameSync(fresh, join(directory, name));
  SYSTEM_FILES.sync(directory);
}

/** Replaces files in the given order. Rejects with DataDirectoryError `in_use` when the node is running. */
export async function replaceOffline(
  directory: string,
  files: readonly (readonly [name: string, text: string])[],
): Promise<void> {
  await using _lock = await DirectoryLock.take(directory);
  for (const [name, text] of files) replaceFile(directory, name, text);
}

export function readIfPresent(directory: string, name: string): string | undefined {
  const path = join(directory, name);
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}
