import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { VERSION } from "../../src/base/version.ts";
import type { DevCluster } from "../../src/dev/cluster.ts";

const REPOSITORY = join(import.meta.dirname, "..", "..", "..");
const PROGRAMS = join("build", "programs", "cli");

/** Makes a copy of this build that reports another version, as a second installation would. */
export function copyBuild(directory: string, version: string): void {
  for (const part of ["bin", join("build", "src"), join("build", "programs"), "package.json"])
    cpSync(join(REPOSITORY, part), join(directory, part), { recursive: true });
  symlinkSync(join(REPOSITORY, "node_modules"), join(directory, "node_modules"));
  for (const name of readdirSync(join(directory, PROGRAMS))) {
    const file = join(directory, PROGRAMS, name);
    const text = readFileSync(file, "utf8");
    const changed = text.replace(`VERSION = "${VERSION}"`, `VERSION = "${version}"`);
    if (changed !== text) writeFileSync(file, changed);
  }
}

/**
 * The cluster in `nodes`, opened through a copy of the build, so that it starts the programs of that copy.
 */
export async function clusterOf(copy: string, nodes: string): Promise<DevCluster> {
  const copied = await moduleOf<typeof import("../../src/dev/cluster.ts")>(copy, "dev/cluster.js");
  return copied.DevCluster.open({ dir: nodes });
}

/** A module of another build; `path` is below its `src`. */
export function moduleOf<Module>(checkout: string, path: string): Promise<Module> {
  return import(pathToFileURL(join(checkout, "build", "src", path)).href);
}
