// Writes the package `kvd-client` to build/client: the compiled files that `kvd/client` imports, and nothing else.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

process.chdir(join(import.meta.dirname, "../build"));
const ENTRY = "src/client/open";
const kvd = JSON.parse(readFileSync("../package.json", "utf8"));

/** The entry and all that it imports, among the files that end in `extension`. */
function reachable(extension) {
  const files = new Set([ENTRY + extension]);
  for (const file of files)
    for (const [, path] of readFileSync(file, "utf8").matchAll(/(?:from |import[ (])"(\.[^"]+)\.[jt]s"/g))
      files.add(join(dirname(file), path + extension));
  return [...files];
}

const manifest = {
  name: "kvd-client",
  version: kvd.version,
  description: "The client library of kvd, a replicated, strongly consistent key-value daemon.",
  license: kvd.license,
  type: "module",
  engines: kvd.engines,
  exports: { ".": { types: `./${ENTRY}.d.ts`, default: `./${ENTRY}.js` } },
  // The library also uses koffi and sodium-native if the program has them, but it needs no native code.
  dependencies: { protobufjs: kvd.dependencies.protobufjs },
};

const code = reachable(".js");
const maps = code.map((file) => `${file}.map`).filter((file) => existsSync(file));
rmSync("client", { recursive: true, force: true });
for (const file of [...code, ...maps, ...reachable(".d.ts")]) cpSync(file, join("client", file));
cpSync("../LICENSE", "client/LICENSE");
cpSync("../docs/CLIENT.md", "client/README.md");
writeFileSync("client/package.json", `${JSON.stringify(manifest, undefined, 2)}\n`);
