import { cpSync, existsSync, readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";

/** Files of a package that no program reads: native sources, types, source maps, documents and tests. */
const UNREAD_FILE =
  /\.(?:md|markdown|map|[cm]?ts|c|cc|cpp|h|gyp|gypi|yml|sh|html|tsbuildinfo)$|^\.|^rollup\.config\.js$/i;
const UNREAD_DIRECTORY = /^(?:tests?|benchmarks?|bench|examples?|docs|docsify|fixtures|integration|scripts)$/;
/** Binaries for another C library than Debian's, another platform, or another runtime than Node. */
const FOREIGN_BINARY = new RegExp(
  `\\.musl\\.node$|/musl_|\\.bare$|/prebuilds/(?!linux-${process.arch}(?:/|$))`,
);
/** Only compilers read this package, although lmdb lists it as a run-time dependency. */
const BUILD_ONLY = new Set(["node_modules/node-addon-api"]);
/** The sources and build files of the binaries. */
const SOURCES =
  /^node_modules\/(?:lmdb\/(?:dependencies|src)|koffi\/(?:doc|lib|vendor|src\/koffi\/src\/abi))$/;
/** Licences must be shipped, although no program reads them. */
const LICENSE = /^(?:licen[cs]e|notice|copying)/i;

/**
 * The installed run-time packages of the lock file, by path. Those of other platforms are left out.
 * Throws if one is missing that is not optional.
 */
export function productionModules(root) {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  return Object.entries(packages)
    .filter(([path, { dev }]) => path !== "" && dev !== true && !BUILD_ONLY.has(path))
    .filter(
      ([, { os = [process.platform], cpu = [process.arch] }]) =>
        os.includes(process.platform) && cpu.includes(process.arch),
    )
    .filter(([path, { optional }]) => {
      const isThere = existsSync(join(root, path, "package.json"));
      if (!isThere && optional !== true) throw new Error(`${path} is not installed: npm ci`);
      return isThere;
    })
    .map(([path, { version, license }]) => ({ path, version, license }));
}

/** Copies the files of one package that are read at run time. */
export function copyModule(root, path, target) {
  cpSync(join(root, path), join(target, path), {
    recursive: true,
    dereference: true,
    filter: (from) => isRead(path, relative(root, from)),
  });
}

function isRead(path, at) {
  if (at === path || LICENSE.test(basename(at))) return true;
  const inner = relative(path, at).split("/");
  // Nested packages have their own entries in the lock file. Skipping them here leaves out development packages.
  if (inner[0] === "node_modules" || SOURCES.test(at)) return false;
  if (FOREIGN_BINARY.test(at)) return false;
  return !UNREAD_FILE.test(basename(at)) && !(inner.length === 1 && UNREAD_DIRECTORY.test(basename(at)));
}
