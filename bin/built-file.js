"use strict";
// This folder is CommonJS (see its package.json). That starts faster.
const { existsSync } = require("node:fs");
const { basename, join } = require("node:path");

// An older Node would fail later, and with a stack trace.
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`kvd needs Node 26 or later, but ${process.execPath} is ${process.version}\n`);
  process.exit(2);
}

/** Returns the path of a program below build/. Exits with one line of advice if it has not been built. */
module.exports = (path) => {
  const root = join(__dirname, "..");
  const file = join(root, "build", path);
  if (existsSync(file)) return file;
  process.stderr.write(`${basename(path, ".js")}: kvd is not built; \`npm run build\` in ${root} builds it\n`);
  process.exit(9);
};
