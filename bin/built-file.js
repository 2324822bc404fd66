"use strict";
// This folder is CommonJS (see its package.json). That starts faster, and under module hooks, which tracers and
// test runners preload, Node 20 does not run an ES module whose name has no extension.
const { existsSync } = require("node:fs");
const { basename, join } = require("node:path");

/** Returns the path of a program below build/. Exits with one line of advice if it has not been built. */
module.exports = (path) => {
  const root = join(__dirname, "..");
  const file = join(root, "build", path);
  if (existsSync(file)) return file;
  process.stderr.write(`${basename(path, ".js")}: kvd is not built; \`npm run build\` in ${root} builds it\n`);
  process.exit(9);
};
