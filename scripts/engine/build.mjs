// Builds the patched storage engine into build/programs/engine, unless it is there already. Without a working compiler
// it only warns, because the client and most tools need no engine. With `--required` it fails instead.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

// This is the first step of every build, so it is the first to miss the modules.
const { binaryIn, compile, patchedSources, patchParts } = await import("./compile.mjs").catch((error) => {
  if (error.code !== "ERR_MODULE_NOT_FOUND") throw error;
  console.error("kvd cannot be built, because its dependencies are not installed: run npm ci first.");
  process.exit(1);
});

const ROOT = join(import.meta.dirname, "../..");
const TARGET = join(ROOT, "build/programs/engine");
const BINARY = binaryIn(TARGET);
const CHECKSUM = `${BINARY}.sha256`;
const STAMP = join(TARGET, "inputs.sha256");

const sources = patchedSources(patchParts());
const inputs = createHash("sha256")
  .update(JSON.stringify(sources))
  .update(readFileSync(join(ROOT, "node_modules/lmdb/package.json")))
  .update(readFileSync(join(import.meta.dirname, "compile.mjs")))
  .digest("hex");

const hashOfBinary = () => createHash("sha256").update(readFileSync(BINARY)).digest("hex");
const holds = (path, text) => existsSync(path) && readFileSync(path, "utf8") === text;
const isBuilt = existsSync(BINARY) && holds(STAMP, inputs) && holds(CHECKSUM, hashOfBinary());
try {
  if (!isBuilt) {
    console.error("compiling the storage engine, which takes about half a minute");
    await compile(sources, TARGET);
    writeFileSync(CHECKSUM, hashOfBinary());
  }
  createRequire(import.meta.url)(BINARY);
  writeFileSync(STAMP, inputs);
} catch (error) {
  // The binary of an earlier patch must not pass for the patched one.
  rmSync(TARGET, { recursive: true, force: true });
  const isMissing = error.code === "ENOENT" && error.syscall.startsWith("spawn");
  const reason = isMissing ? `the compiler ${error.path} is not installed` : error.stderr || error.message;
  const isRequired = process.argv.includes("--required");
  console.error(`The patched storage engine cannot be built: ${reason.trim()}`);
  if (!isRequired) console.error("The client and the tools are built, but no node will start.");
  console.error("Install a C++ compiler (on Debian: apt install g++), and run npm run build.");
  process.exitCode = isRequired ? 1 : 0;
}
