import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { localError, type ProgramError } from "../../../core/base/program-error.ts";
import { AUTHORITY_CERT_FILE, AUTHORITY_CERT_MODE } from "../../../system/certificates/authority.ts";
import { refuseForeignLinks } from "../../../system/files/output-file.ts";
import { removeAbandoned, syncDirectory } from "../../../system/files/whole-file.ts";
import { makeDirectories } from "../../../tools/dev/make-directories.ts";

/**
 * Writes secret files (mode 0600) into a new or empty directory (mode 0700), atomically and durably. Rejects with a
 * ProgramError.
 */
export async function writeSecretDirectory(
  directory: string,
  files: ReadonlyMap<string, string>,
): Promise<void> {
  const path = resolve(directory);
  refuseForeignLinks(path);
  await refuseFull(directory);
  const part = `${path}.${process.pid}.part`;
  try {
    makeDirectories(dirname(path));
    await removeAbandoned(path);
    await mkdir(part, { mode: 0o700 });
    for (const [name, text] of files)
      await writeFile(join(part, name), text, {
        flag: "wx",
        mode: name === AUTHORITY_CERT_FILE ? AUTHORITY_CERT_MODE : 0o600,
        flush: true,
      });
    // Keep the secrets out of git.
    await writeFile(join(part, ".gitignore"), "*\n", { mode: 0o600, flush: true });
    await syncDirectory(part);
    await rename(part, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    await rm(part, { recursive: true, force: true });
    // A concurrent run may have won the race.
    await refuseFull(directory);
    throw cannotWrite(directory, error);
  }
}

/** Never overwrite: an old key may be the only copy. */
async function refuseFull(directory: string): Promise<void> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return [];
    throw cannotWrite(directory, error);
  });
  if (names.length === 0) return;
  const example = names.find((name) => !name.startsWith(".")) ?? names[0];
  const message = `'${directory}' is not empty (${example}): specify another directory; existing files are never overwritten`;
  throw localError("exists", message);
}

function cannotWrite(path: string, cause: unknown): ProgramError {
  const reason =
    (cause as NodeJS.ErrnoException).code ?? (cause instanceof Error ? cause.message : "unknown error");
  const message = `cannot write to '${path}': ${reason}; choose a writable location with enough space`;
  return localError("file", message, cause);
}
