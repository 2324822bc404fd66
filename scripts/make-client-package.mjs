// Writes the package `kvd-client` to build/client: the compiled files that `kvd/client` imports, and nothing else.
// Also writes build/commonjs, with the entries of the full package for loaders that know no ES modules, such as Jest's.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "rolldown";

process.chdir(join(import.meta.dirname, "../build"));
const ENTRY = "src/client/open";
const TESTING = "src/tools/dev/test-server";
const kvd = JSON.parse(readFileSync("../package.json", "utf8"));

/** The entry and all that it imports, among the files that end in `extension`. */
function reachable(extension, entry = ENTRY) {
  const files = new Set([entry + extension]);
  for (const file of files)
    for (const [, path] of readFileSync(file, "utf8").matchAll(/(?:from |import[ (])"(\.[^"]+)\.[jt]s"/g))
      files.add(join(dirname(file), path + extension));
  return [...files];
}

/** TypeScript takes the kind of a module from the nearest package.json, so the declarations are copied too. */
async function writeCommonJs(entry) {
  await build({
    input: `./${entry}.js`,
    platform: "node",
    external: /^(?:protobufjs|proxy-from-env$|ws$)/,
    output: {
      file: `commonjs/${entry}.js`,
      format: "cjs",
      strict: true,
      comments: false,
      codeSplitting: false,
    },
  });
  for (const file of reachable(".d.ts", entry)) cpSync(file, join("commonjs", file));
  writeFileSync("commonjs/package.json", '{ "type": "commonjs" }\n');
}

/**
 * The client guides as one page, with this package's name in their examples. Links become text, because the package does not
 * include the rest of the manual.
 */
function readme() {
  return ["client", "client-keys", "client-coordination", "configuration", "recipes"]
    .map((name) => readFileSync(`../docs/guides/${name}.md`, "utf8"))
    .join("\n")
    .replaceAll('"kvd/client"', '"kvd-client"')
    .replaceAll(/\[([^[\]]+)\]\([\w./-]+\.md(?:#[\w-]+)?\)/g, "$1");
}

const manifest = {
  name: "kvd-client",
  version: kvd.version,
  description: "The client library of kvd, a replicated, strongly consistent key-value daemon.",
  license: kvd.license,
  repository: kvd.repository,
  homepage: kvd.homepage,
  bugs: kvd.bugs,
  type: "module",
  engines: kvd.engines,
  main: `./commonjs/${ENTRY}.js`,
  types: `./commonjs/${ENTRY}.d.ts`,
  exports: { ".": JSON.parse(JSON.stringify(kvd.exports["./client"]).replaceAll("./build/", "./")) },
  // The library also uses koffi and sodium-native if the program has them, but it needs no native code.
  dependencies: Object.fromEntries(
    ["protobufjs", "proxy-from-env", "ws"].map((name) => [name, kvd.dependencies[name]]),
  ),
};

const code = reachable(".js");
const maps = code.map((file) => `${file}.map`).filter((file) => existsSync(file));
for (const directory of ["client", "commonjs"]) rmSync(directory, { recursive: true, force: true });
for (const file of [...code, ...maps, ...reachable(".d.ts")]) cpSync(file, join("client", file));
await writeCommonJs(ENTRY);
cpSync("commonjs", "client/commonjs", { recursive: true });
await writeCommonJs(TESTING);
cpSync("../LICENSE", "client/LICENSE");
writeFileSync("client/README.md", readme());
writeFileSync("client/package.json", `${JSON.stringify(manifest, undefined, 2)}\n`);
