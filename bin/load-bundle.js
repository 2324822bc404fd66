"use strict";
const { dirname, join } = require("node:path");
const { compile } = require("./code-cache.js");

const modules = new Map();

/** Like `require`, but takes the file and the other files of its bundle through the code cache. */
module.exports = function loadBundle(file) {
  if (!modules.has(file)) {
    const folder = dirname(file);
    const requirePart = (name) => (name.startsWith("./") ? loadBundle(join(folder, name)) : require(name));
    const loaded = { exports: {} };
    modules.set(file, loaded);
    compile(file)(loaded.exports, Object.assign(requirePart, require), loaded, file, folder);
  }
  return modules.get(file).exports;
};
