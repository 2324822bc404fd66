import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../repository.ts";

const SOURCE = join(REPOSITORY, "test/framework/storage/failing-disk.c");

/** Compiles `failing-disk.c` into the directory, and returns the path for LD_PRELOAD. */
export function failingDiskLibrary(directory: string): string {
  const library = join(directory, "failing-disk.so");
  if (!existsSync(library)) execFileSync("cc", ["-O1", "-shared", "-fPIC", "-o", library, SOURCE, "-ldl"]);
  return library;
}
