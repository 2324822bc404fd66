import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { sharedCluster } from "../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";

/**
 * Preloaded to print the bytes of source that a program reads. A native module ends it. A client that has to wait also asks
 * for koffi, to notice a dead node. That depends on the machine's load, so koffi counts as not installed.
 */
const SPY = `
const fs = require("node:fs");
const { readFileSync } = fs;
let bytes = 0;
fs.readFileSync = (path, options) => {
  if (/[.]c?js$/.test(path)) bytes += fs.statSync(path).size;
  return readFileSync(path, options);
};
const Module = require("node:module");
const { _load } = Module;
Module._load = (name, ...rest) => _load(name === "koffi" ? "not-installed" : name, ...rest);
process.dlopen = () => process.exit(99);
process.on("exit", () => console.error(bytes));`;

t.test("common commands load little source, and no native module", async (t) => {
  const KVD_ENDPOINTS = (await sharedCluster(1)).endpoints().join(",");
  await withDirectory(async (directory) => {
    const spy = join(directory, "spy.cjs");
    writeFileSync(spy, SPY);
    const environment = { KVD_ENDPOINTS, NODE_OPTIONS: `-r "${spy}"` };
    for (const [program, line, bytesMax] of [
      ["kvcli", "set k true", 900_000],
      ["kvcli", "get k", 900_000],
      ["kvcli", "--timeout=20s -o json GET k", 900_000],
      ["kvcli", "ls", 900_000],
      ["kvcli", "lease grant 1m", 900_000],
      ["kvcli", "del k", 900_000],
      ["kvadm", "status", 1_750_000],
    ] as const) {
      const { status, stderr } = await runProgram(program, line.split(" "), { environment });
      t.equal(status, 0);
      t.ok(
        Number(stderr) > bytesMax / 2 && Number(stderr) <= bytesMax,
        `${line} loads ${stderr.trim()} bytes`,
      );
    }
  });
});
