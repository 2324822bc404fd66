"use strict";
// Keeps V8's bytecode for each bundled file in build/code-cache, which spares every later start the compilation.
// The cache lies inside the installation and only its owner writes it, so it is as trustworthy as the code.
const { isAscii } = require("node:buffer");
const fs = require("node:fs");
const { basename, dirname, join } = require("node:path");
const v8 = require("node:v8");
const { Script } = require("node:vm");
const { crc32 } = require("node:zlib");

const FOLDER = join(__dirname, "..", "build", "code-cache");
/** An entry is a checksum followed by the bytecode. */
const CHECKSUM_BYTES = 4;
/**
 * The commands that scripts call in loops have entries of their own, with only the functions that one run has called.
 * Those are less than half as large.
 */
const LOOPED = new Set("get set put del ls range count incr txn touch lease lock export status leader".split(" "));
const isClient = /^kv(?:cli|adm)$/.test(basename(process.argv[1] ?? ""));
const isHelp = process.argv.some((word) => word === "-h" || word === "--help");
/** An argument may pass for the command. The entry then only lacks some functions, which V8 compiles on demand. */
const COMMAND = isClient && !isHelp ? process.argv.find((word) => LOOPED.has(word)) : undefined;
const writesAfterRun = [];
// A run that has failed early says little about the next one.
process.on("exit", (status) => {
  if (status <= 1) for (const act of writesAfterRun) act();
});

/** Compiles a CommonJS file to its module function. A missing, stale or damaged cache only costs time. */
exports.compile = (filename) => {
  const bytes = fs.readFileSync(filename);
  // Decoding UTF-8 takes several times as long as checking for ASCII.
  const text = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
  const source = `(function (exports, require, module, __filename, __dirname) {${text}\n})`;
  // The tag covers V8's version, its flags and the CPU's features.
  const entry = join(FOLDER, `${basename(filename)}.${v8.cachedDataVersionTag()}`);
  // V8 checks only the length of the source, and crashes on damaged bytecode.
  const checksum = (bytecode) => crc32(bytecode, crc32(bytes, crc32(process.version)));
  const ofCommand = COMMAND && read(`${entry}-${COMMAND}`, checksum);
  if (COMMAND && ofCommand === undefined && mayWrite()) {
    const script = new Script(source, { filename });
    writesAfterRun.push(() => write(`${entry}-${COMMAND}`, script.createCachedData(), checksum));
    return script.runInThisContext();
  }
  const cachedData = ofCommand ?? read(entry, checksum);
  if (cachedData !== undefined || !mayWrite())
    return new Script(source, { filename, cachedData }).runInThisContext();
  const script = compileEagerly(source, filename);
  write(entry, script.createCachedData(), checksum);
  return script.runInThisContext();
};

function read(entry, checksum) {
  try {
    const content = fs.readFileSync(entry);
    const bytecode = content.subarray(CHECKSUM_BYTES);
    return content.readUInt32LE() === checksum(bytecode) ? bytecode : undefined;
  } catch {
    return undefined;
  }
}

/** Root does not write into a user's installation either: the user could not replace those files. */
function mayWrite() {
  try {
    if (fs.statSync(dirname(FOLDER)).uid !== process.geteuid()) return false;
    fs.mkdirSync(FOLDER, { recursive: true, mode: 0o755 });
    fs.accessSync(FOLDER, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** V8 normally compiles a function at its first call, and the cache would then hold only the top level. */
function compileEagerly(source, filename) {
  v8.setFlagsFromString("--no-lazy");
  try {
    return new Script(source, { filename });
  } finally {
    v8.setFlagsFromString("--lazy");
  }
}

/** Needs no lock or rename: a partial or interleaved write fails the checksum, and the next start replaces it. */
function write(entry, bytecode, checksum) {
  const content = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), bytecode]);
  content.writeUInt32LE(checksum(bytecode));
  try {
    fs.writeFileSync(entry, content, { mode: 0o644 });
  } catch {
    // A full disk must not keep the program from running.
  }
}
