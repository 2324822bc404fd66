import { constants, promises } from "node:fs";
import { libc } from "./libc.ts";

const FALLOC_FL_KEEP_SIZE = 1;

/** Grows or creates a file, and allocates all its blocks. Never rejects. */
export function allocateFile(path: string, bytes: number): Promise<void> {
  return allocate(path, constants.O_CREAT, [0, 0, bytes]);
}

/** Allocates blocks for an existing file to grow into. Its size and content do not change. Never rejects. */
export function allocateAhead(path: string, offset: number, bytes: number): Promise<void> {
  return allocate(path, 0, [FALLOC_FL_KEEP_SIZE, offset, bytes]);
}

async function allocate(
  path: string,
  flags: number,
  range: [mode: number, offset: number, bytes: number],
): Promise<void> {
  try {
    const file = await promises.open(path, constants.O_WRONLY | flags, 0o600);
    await libc()
      .fallocate(file.fd, ...range)
      .finally(() => file.close());
  } catch {
    // Preallocation is only a precaution, and not every file system supports it.
  }
}
