import { existsSync } from "node:fs";
import { join } from "node:path";
import { SECRETS_FILE } from "../format/schema.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { replaceFile } from "./replaced-file.ts";

/** The path of the secrets in a data directory, if it has any. */
export function secretsPath(directory: string): string | undefined {
  const path = join(directory, SECRETS_FILE);
  return existsSync(path) ? path : undefined;
}

/**
 * Puts secrets into a data directory, replacing the old ones. Readers, also after a crash, find either the
 * old secrets or the new ones, whole. On disk when this returns.
 */
export function writeSecrets(directory: string, text: string): void {
  replaceFile(directory, SECRETS_FILE, text);
}

/**
 * The same for a directory whose node may be running. Rejects with DataDirectoryError `in_use` when it is.
 */
export async function writeSecretsOffline(directory: string, text: string): Promise<void> {
  const lock = await DirectoryLock.take(directory);
  try {
    writeSecrets(directory, text);
  } finally {
    await lock.release();
  }
}
