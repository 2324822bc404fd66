import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";
import { endOf } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import type { LoadName } from "./loads.ts";

export const DEFECTS = ["kept-list", "stale-cursor", "half-changed-tree"];
export const PATCHED_ENGINE = join(REPOSITORY, "build/programs/engine");
/** The directory in which lmdb looks for its binary by default. */
export const PUBLISHED_ENGINE = join(REPOSITORY, "node_modules/lmdb");

/** A defect may end the process by a signal, so each program has its own. */
async function run(program: string, args: readonly string[], variables = {}) {
  const words = ["-c", 'ulimit -c 0; exec "$@"', "sh", process.execPath, join(REPOSITORY, program), ...args];
  const env = { ...process.env, LMDB_PREBUILD: "", ...variables };
  const { status, stdout, stderr } = await endOf(
    spawn("sh", words, { env, stdio: ["ignore", "pipe", "pipe"] }),
  );
  const failure = /^\w*Error\b.*|Assertion .*/m.exec(stderr)?.[0] ?? "the process ended by a signal";
  return { stdout, failure: status === 0 ? undefined : failure };
}

/** How the reproduction of a defect fails on the engine in this directory; undefined if it passes. */
export async function reproduce(defect: string, engine: string): Promise<string | undefined> {
  // Not in the temporary directory, which may forbid to run code.
  const library = join(REPOSITORY, "build/test/checks/engine/zeroed-heap.so");
  execFileSync("cc", [
    "-shared",
    "-fPIC",
    "-o",
    library,
    join(REPOSITORY, "test/checks/engine/zeroed-heap.c"),
  ]);
  const variables = { LMDB_PREBUILD: engine, LD_PRELOAD: library };
  return (await run("scripts/engine/reproduce.mjs", [defect], variables)).failure;
}

/** Runs seeds on the engine that a node would load, and returns a line for each that fails. */
export async function stress(load: LoadName, first: number, last: number): Promise<string[]> {
  const faults: string[] = [];
  await withDirectory(async (directory) => {
    for (let seed = first; seed <= last; seed++) {
      const { stdout, failure } = await run("build/test/checks/engine/stress-child.js", [
        load,
        directory,
        `${seed}`,
        `${last}`,
      ]);
      seed += stdout.split("\n").length - 1;
      if (failure !== undefined) faults.push(`${load}, seed ${seed}: ${failure}`);
    }
  });
  return faults;
}
