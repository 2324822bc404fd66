"use strict";
const { dirname, join } = require("node:path");
const { compile } = require("./code-cache.js");

const modules = new Map();
/** Parts of Node that most runs import and never use. Together they take a twentieth of a short run to load. */
const RARELY_USED = /^node:(?:child_process|dns|dns\/promises|fs\/promises|module|os|readline)$/;

/** Like `require`, but loads a rarely used module only when something looks into it. */
function requireOutside(name) {
  if (!RARELY_USED.test(name)) return require(name);
  const traps = {
    get: (_target, key) => require(name)[key],
    // The bundler's code for `import *` copies the exports.
    ownKeys: () => Object.keys(require(name)),
  };
  return new Proxy({}, traps);
}

/** Like `require`, but takes the file and those that it names by a relative path through the code cache. */
module.exports = function loadBundle(file) {
  if (!modules.has(file)) {
    const folder = dirname(file);
    const requirePart = (name) => (name.startsWith(".") ? loadBundle(join(folder, name)) : requireOutside(name));
    const loaded = { exports: {} };
    modules.set(file, loaded);
    compile(file)(loaded.exports, Object.assign(requirePart, require), loaded, file, folder);
  }
  return modules.get(file).exports;
};

// A node starts its gateway process as `load-bundle.js FILE`.
if (require.main === module) module.exports(process.argv[2]);
