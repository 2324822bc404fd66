"use strict";
// An installer runs this as the owner of the files, on behalf of the users who cannot write the code cache.
const { spawnSync } = require("node:child_process");
const { mkdtempSync, readdirSync, rmSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { join } = require("node:path");
const { compile } = require("./code-cache.js");

// A hardened system gives root a mask that would hide the cache from those users.
process.umask(0o022);
const folder = join(__dirname, "..", "build", "programs", "cli");
for (const name of readdirSync(folder)) compile(join(folder, name));
compile(require.resolve("protobufjs/dist/minimal/protobuf.js"));
rehearse();

/** Runs the commands that have entries of their own against a throwaway node. Without one, they use the entries above. */
function rehearse() {
  const dir = mkdtempSync(join(tmpdir(), "kvd-rehearsal-"));
  // The bundled Node may need the second variable to start.
  const { PATH, LD_LIBRARY_PATH } = process.env;
  const options = { env: { PATH, LD_LIBRARY_PATH }, timeout: 30_000 };
  const run = (program, ...args) => spawnSync(process.execPath, [join(__dirname, program), ...args], options);
  try {
    const up = run("kvadm", "dev", "up", "-n", "1", "--encrypted", "-d", dir, "-o", "json");
    if (up.status !== 0) return;
    const { endpoints, key_file: keyFile } = JSON.parse(up.stdout);
    for (const line of ["kvcli set k v", "kvcli put k v", "kvcli get k", "kvcli ls", "kvcli del k", "kvadm status"])
      run(...line.split(" "), "-E", endpoints[0], "--key-file", keyFile);
  } finally {
    run("kvadm", "dev", "down", "-d", dir);
    rmSync(dir, { recursive: true, force: true });
  }
}
