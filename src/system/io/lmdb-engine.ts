import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type * as Lmdb from "lmdb";
import { ProgramError } from "../../core/base/program-error.ts";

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
const load = createRequire(import.meta.url);

// Loaded at once, because a command may later give up the privileges that reading the binary needs.
const engine = loadEngine();

/** lmdb on the patched engine. Throws a ProgramError if this installation has none. */
export function requireEngine(): LmdbModule {
  if (typeof engine !== "string") return engine;
  throw new ProgramError(
    `the storage engine is unavailable, because ${engine}: install a kvd package for this platform; ` +
      "or install a C++ compiler (on Debian: apt install g++), and build kvd again with npm ci",
    { reason: "unsafe", code: "no_engine" },
  );
}

/** Returns the reason if it fails. Commands that use no storage must still run. */
function loadEngine(): LmdbModule | string {
  try {
    // Loading a damaged binary could crash the process.
    const hash = createHash("sha256").update(readFileSync(BINARY)).digest("hex");
    return hash === readFileSync(`${BINARY}.sha256`, "utf8") ? loadPatched() : `${BINARY} is damaged`;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? `this installation has none for ${PLATFORM}` : message;
  }
}

function loadPatched(): LmdbModule {
  const patched: unknown = load(BINARY);
  process.env["LMDB_PREBUILD"] = DIRECTORY;
  const loaded = load("lmdb") as LmdbModule;
  // Child processes must choose for themselves, since they may belong to another release.
  delete process.env["LMDB_PREBUILD"];
  // lmdb silently falls back to its own binary.
  if (loaded.nativeAddon !== patched) throw new Error(`lmdb has loaded an engine other than ${BINARY}`);
  return loaded;
}
