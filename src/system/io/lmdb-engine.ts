import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type * as Lmdb from "lmdb";

// The *engine* is the native part of the lmdb package. Its published binary has defects, so the build compiles a mended one
// (`scripts/engine/`). This module makes lmdb load that binary. Import lmdb only from here: two engines in one process would
// not know of each other's locks.

/** The types of lmdb leave out these exports. */
type LmdbModule = typeof Lmdb & {
  readonly nativeAddon: unknown;
  readonly allDbs: Map<string, unknown>;
};

interface Engine {
  readonly lmdb: LmdbModule;
  /** Why lmdb runs on another binary than the mended one. Undefined if the engine is mended. */
  readonly whyUnmended: string | undefined;
}

/** This file lies at one depth of the build as a module, and at another as part of a bundle. */
const FOLDER = fileURLToPath(import.meta.url).replace(/^(.*\/build)\/.*$/s, "$1/programs/engine");
const PLATFORM = `${process.platform}-${process.arch}`;
const load = createRequire(import.meta.url);

export const { lmdb, whyUnmended } = loadEngine();

function loadEngine(): Engine {
  const unmended = (why: string): Engine => ({ lmdb: load("lmdb") as LmdbModule, whyUnmended: why });
  if (process.env["LMDB_PREBUILD"]) return unmended("the variable LMDB_PREBUILD names another binary");
  let mended: unknown;
  try {
    mended = load(join(FOLDER, "prebuilds", PLATFORM, "node.napi.node"));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return unmended(
      code === "MODULE_NOT_FOUND" ? `this installation has no mended engine for ${PLATFORM}` : message,
    );
  }
  process.env["LMDB_PREBUILD"] = FOLDER;
  const loaded = load("lmdb") as LmdbModule;
  // Child processes must choose for themselves, since they may belong to another release.
  delete process.env["LMDB_PREBUILD"];
  // lmdb falls back to its own binary without saying so.
  return loaded.nativeAddon === mended
    ? { lmdb: loaded, whyUnmended: undefined }
    : unmended("lmdb has loaded its own binary");
}
