import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "../../../src/core/base/version.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { moduleOf } from "../../framework/processes/checkout.ts";
import { REPOSITORY } from "../../framework/repository.ts";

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
  const copied = await moduleOf<typeof import("../../../src/tools/dev/cluster.ts")>(
    copy,
    "tools/dev/cluster.js",
  );
  return copied.DevCluster.open({ dir: nodes });
}
