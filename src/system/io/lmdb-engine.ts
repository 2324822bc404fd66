import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import type * as Lmdb from "lmdb";

// The *engine* is the native part of the lmdb package. Its published binary has defects, so the build compiles a patched one
// (`scripts/engine/`). This module makes lmdb load that binary. Import lmdb only from here: two engines in one process would
// not know of each other's locks.

/** lmdb's type definitions omit these exports. */
type LmdbModule = typeof Lmdb & {
  readonly nativeAddon: unknown;
  readonly allDbs: Map<string, unknown>;
};

/** This file's depth in the build differs between the module and the bundle. */
const DIRECTORY = fileURLToPath(import.meta.url).replace(/^(.*\/build)\/.*$/s, "$1/programs/engine");
const PLATFORM = `${process.platform}-${process.arch}`;
const BINARY = join(DIRECTORY, "prebuilds", PLATFORM, "node.napi.node");
const CHOICE_KEY = "kvd-engine";
const load = createRequire(import.meta.url);

interface Choice {
  readonly whyUnpatched: string | undefined;
}

// A build may add or remove the binary while a node is running, so a thread inherits its parent's choice.
const choice = (getEnvironmentData(CHOICE_KEY) as Choice | undefined) ?? { whyUnpatched: findObstacle() };
setEnvironmentData(CHOICE_KEY, choice);

/** Why lmdb is not using the patched binary. Undefined if the engine is patched. */
export const { whyUnpatched } = choice;
export const lmdb = whyUnpatched === undefined ? loadPatched() : (load("lmdb") as LmdbModule);

function findObstacle(): string | undefined {
  if (process.env["LMDB_PREBUILD"]) return "the variable LMDB_PREBUILD points to a different binary";
  try {
    // Loading a damaged binary could crash the process.
    const hash = createHash("sha256").update(readFileSync(BINARY)).digest("hex");
    if (hash !== readFileSync(`${BINARY}.sha256`, "utf8")) return `${BINARY} is damaged`;
    loadPatched();
    return undefined;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? `this installation has no patched engine for ${PLATFORM}` : message;
  }
}

function loadPatched(): LmdbModule {
  const mended: unknown = load(BINARY);
  process.env["LMDB_PREBUILD"] = DIRECTORY;
  const loaded = load("lmdb") as LmdbModule;
  // Child processes must choose for themselves, since they may belong to another release.
  delete process.env["LMDB_PREBUILD"];
  // lmdb silently falls back to its own binary.
  if (loaded.nativeAddon !== mended) throw new Error(`lmdb has loaded an engine other than ${BINARY}`);
  return loaded;
}
