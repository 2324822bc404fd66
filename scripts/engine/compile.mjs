// Compiles the native part of the installed lmdb package with kvd's patch.
//
// This calls the compilers itself, because node-gyp would also need Python, make and a download of Node's headers. The
// binary uses only Node-API, so it works with every version of Node.
import { execFile } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { applyPatch } from "diff";

const MODULES = join(import.meta.dirname, "../../node_modules");
const [BINDING, LIBRARY, LZ4] = ["src", "dependencies/lmdb/libraries/liblmdb", "dependencies/lz4/lib"].map(
  (directory) => join(MODULES, "lmdb", directory),
);
const HEADERS = [
  BINDING,
  LIBRARY,
  LZ4,
  join(MODULES, "node-addon-api"),
  join(MODULES, "node-api-headers/include"),
];

const FLAGS = [
  // lmdb reads the same memory through pointers of different types. Its assertions stay on.
  ...["-O2", "-fno-strict-aliasing", "-fPIC", "-fvisibility=hidden", "-pthread", "-w"],
  // The published binary has the same definitions. They decide the longest key and the layout of the lock file.
  ...["-DMDB_MAXKEYSIZE=0", "-DMDB_USE_ROBUST", "-DNAPI_DISABLE_CPP_EXCEPTIONS", "-D_FILE_OFFSET_BITS=64"],
  ...HEADERS.map((directory) => `-I${directory}`),
];
const LINKER_FLAGS = process.platform === "darwin" ? ["-undefined", "dynamic_lookup"] : ["-s"];

/** The parts of the patch, by name. */
export function patchParts() {
  const [, ...parts] = readFileSync(join(import.meta.dirname, "lmdb.patch"), "utf8").split(/\nPart: /);
  return new Map(parts.map((part) => [part.split("\n", 1)[0], part.slice(part.indexOf("--- a/"))]));
}

/** The text of each patched file with these parts, by its name. Throws if a part does not fit the installed version. */
export function patchedSources(parts) {
  const sources = {};
  for (const [name, part] of parts) {
    const [, path] = /^--- a\/(\S+)/.exec(part);
    const file = basename(path);
    sources[file] = applyPatch(sources[file] ?? readFileSync(join(MODULES, "lmdb", path), "utf8"), part);
    if (sources[file] === false)
      throw new Error(`the part ${name} of lmdb.patch does not fit the installed lmdb`);
  }
  return sources;
}

/** Where lmdb looks for its binary when the variable LMDB_PREBUILD names `directory`. */
export function binaryIn(directory) {
  return join(directory, "prebuilds", `${process.platform}-${process.arch}`, "node.napi.node");
}

/** Writes the binary for `directory`. The variables CC and CXX may name the compilers. */
export async function compile(sources, directory) {
  const [c, cpp] = [process.env.CC || "cc", process.env.CXX || "c++"];
  mkdirSync(dirname(binaryIn(directory)), { recursive: true });
  const scratch = mkdtempSync(join(directory, "compiling-"));
  const run = (compiler, ...words) => {
    const [program, ...given] = compiler.split(" ");
    return promisify(execFile)(program, [...given, ...FLAGS, "-I.", ...words], { cwd: scratch });
  };
  try {
    for (const [file, text] of Object.entries(sources)) writeFileSync(join(scratch, file), text);
    // lmdb includes this header, but needs it only for calls of V8.
    writeFileSync(join(scratch, "node_version.h"), "");
    // As one file, the binding parses its large headers only once.
    const includes = namesIn(BINDING, ".cpp").map((name) => `#include "${name}"\n`);
    writeFileSync(join(scratch, "binding.cpp"), includes.join(""));
    const compilers = [
      run(c, "-c", "mdb.c", join(LIBRARY, "midl.c"), join(LIBRARY, "chacha8.c"), join(LZ4, "lz4.c")),
      run(cpp, "-c", "-std=gnu++17", "-fno-exceptions", "-fno-rtti", "binding.cpp"),
    ];
    // Both must have ended before a failure removes their directory.
    await Promise.allSettled(compilers);
    await Promise.all(compilers);
    await run(cpp, "-shared", ...LINKER_FLAGS, "-o", "lmdb.node", ...namesIn(scratch, ".o"));
    renameSync(join(scratch, "lmdb.node"), binaryIn(directory));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function namesIn(directory, ending) {
  return readdirSync(directory)
    .filter((name) => name.endsWith(ending))
    .sort();
}
