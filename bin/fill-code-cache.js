"use strict";
// An installer runs this as the owner of the files, on behalf of the users who cannot write the code cache.
const { readdirSync } = require("node:fs");
const { join } = require("node:path");
const { compile } = require("./code-cache.js");

const folder = join(__dirname, "..", "build", "programs", "cli");
for (const name of readdirSync(folder)) compile(join(folder, name));
compile(require.resolve("protobufjs/dist/minimal/protobuf.js"));
