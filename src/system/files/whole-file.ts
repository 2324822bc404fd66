import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { type FileHandle, open, readdir, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { diskFaultOf } from "../../core/base/disk-fault.ts";
import { hinted, localError, ProgramError } from "../../core/base/program-error.ts";
import { removeTree } from "./descriptors.ts";
import { keepAccess, type OutputFile, outputFile } from "./output-file.ts";
import { createFile } from "./owner.ts";
import { WriteBuffer } from "./write-buffer.ts";

/** Only the owner may read the file, which may hold all the data. */
const MODE = 0o600;

/**
 * Whether an existing file may be replaced, as `outputFile` and `keepAccess` describe. `afresh` is for kvd's own files, which
 * take nothing from what had their name. `content` is for another program's file, which keeps all but its content.
 */
type Replacing = boolean | "afresh" | "content";

/**
 * A file that gets its name only once it is complete and on disk. Until then it is `NAME.PID-TAG.part`, which disposing
 * removes, or else the next run. All methods reject with a ProgramError.
 */
export class WholeFile {
  readonly #path: string;
  readonly #partPath: string;
  readonly #mayReplace: boolean;
  readonly #part: FileHandle;
  readonly #buffer = new WriteBuffer((bytes) => local(this.#path, () => this.#part.writeFile(bytes)));

  private constructor(path: string, partPath: string, mayReplace: boolean, part: FileHandle) {
    this.#path = path;
    this.#partPath = partPath;
    this.#mayReplace = mayReplace;
    this.#part = part;
  }

  static async create(given: string, replacing: Replacing, mode = MODE): Promise<WholeFile> {
    if (!replacing) refuseExisting(given);
    const output =
      replacing === "afresh" ? undefined : { ...outputFile(given), keepsAll: replacing === "content" };
    const path = output?.path ?? given;
    await removeAbandoned(path);
    // Without the tag, a run in another container could take this name, and this run would publish its incomplete file.
    const partPath = `${path}.${process.pid}-${randomBytes(3).toString("hex")}.part`;
    const part = await local(path, () => createSuccessor(partPath, mode, output));
    return new WholeFile(path, partPath, replacing !== false, part);
  }

  /** Writes a file whose content is already in memory. With `content`, a given mode also overrides the umask and the old file's. */
  static async save(path: string, bytes: Uint8Array, replacing: Replacing, mode?: number): Promise<void> {
    await using file = await WholeFile.create(path, replacing, mode);
    if (replacing === "content" && mode !== undefined) await file.#part.chmod(mode);
    await file.write(bytes);
    await file.finish();
  }

  /** Buffered, so a later call may report its failure. */
  write(bytes: Uint8Array): Promise<void> {
    return this.#buffer.write(bytes);
  }

  /** Replaces the first bytes. Later writes still append. */
  async rewriteStart(bytes: Uint8Array): Promise<void> {
    await this.#buffer.flush();
    for (let at = 0; at < bytes.length;)
      at += (await local(this.#path, () => this.#part.write(bytes, at, bytes.length - at, at))).bytesWritten;
  }

  async finish(): Promise<void> {
    await this.#buffer.flush();
    await local(this.#path, async () => {
      await this.#part.sync();
      await this.#part.close();
    });
    if (!this.#mayReplace) refuseExisting(this.#path);
    await local(this.#path, () => renameDurably(this.#partPath, this.#path));
  }

  /** Abandons the file, unless it is finished. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#part.close();
    await rm(this.#partPath, { force: true });
  }
}

/** Creates the file that is to take the place of `replaced`. */
async function createSuccessor(path: string, mode: number, replaced?: OutputFile): Promise<FileHandle> {
  // Nobody may open the file before it has the permissions of the old one.
  const file = await createFile(path, replaced?.present ? MODE : mode);
  try {
    if (replaced !== undefined) await keepAccess(file, replaced, mode);
    return file;
  } catch (error) {
    await file.close();
    await rm(path, { force: true });
    throw error;
  }
}

/**
 * Writes a new private file, whose content and name are on disk when this resolves. Rejects with the system's error, or with a
 * ProgramError if it cannot admit the readers of `replaced`.
 */
export async function createDurably(path: string, text: string, replaced?: OutputFile): Promise<void> {
  await using file = await createSuccessor(path, MODE, replaced);
  await file.writeFile(text);
  await file.sync();
  await syncParent(path);
}

/** The new name survives a power failure once this resolves. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncParent(to);
}

/** A write-only directory cannot be synced, nor can any on Windows and some network file systems. */
async function syncParent(path: string): Promise<void> {
  await syncDirectory(dirname(path)).catch((error: NodeJS.ErrnoException) => {
    if (!["EACCES", "EPERM", "EINVAL"].includes(error.code ?? "")) throw error;
  });
}

export async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, "r");
  await handle.sync().finally(() => handle.close());
}

/** Removes what killed runs have left of this path, as far as it can. In a container, every run may have the same pid. */
export async function removeAbandoned(path: string): Promise<void> {
  for (const name of await readdir(dirname(path)).catch(() => [])) {
    const [, target, pid] = /^(.*)\.(\d+)(?:-[0-9a-f]{6})?\.part$/.exec(name) ?? [];
    if (target === basename(path) && (Number(pid) === process.pid || !isRunning(Number(pid))))
      await removeTree(join(dirname(path), name)).catch(() => undefined);
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

/** Throws if the path exists. Long operations call this before they start. */
export function refuseExisting(path: string): void {
  if (!existsSync(path)) return;
  const message = `'${path}' already exists: specify a different file`;
  throw hinted("replace", localError("file_exists", message));
}

/** Runs `act`, and converts its failure to a ProgramError about writing `path`. */
export async function local<T>(path: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (error instanceof ProgramError) throw error;
    const reason = (error as NodeJS.ErrnoException).code || "unwritable";
    const advice =
      path === tmpdir()
        ? "temporary files go there; set TMPDIR to a writable directory with enough space"
        : reason === "EBUSY"
          ? "it is a mount point, which cannot be replaced atomically; mount its directory instead"
          : (diskFaultOf(error)?.text ?? "choose a writable location with enough space");
    const message = `cannot write '${path}': ${reason}; ${advice}`;
    throw localError("file", message, error);
  }
}

/** The path itself, or its nearest existing ancestor. */
export function nearestDirectory(path: string): string {
  return existsSync(path) ? path : nearestDirectory(dirname(path));
}
