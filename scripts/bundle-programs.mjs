// Bundles the programs into a few files in build/programs: loading a thousand files one by one takes most of a second.
// The output is CommonJS, so that bin/code-cache.js can cache the bytecode of every function in advance.
// The bundles contain the `devDependencies` that the programs import. They load the `dependencies` from node_modules.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join, parse, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const TARGET = join(ROOT, "build/programs/cli");
const CACHE = join(ROOT, "build/code-cache");
const ENTRIES = [
  "cli/kvlab",
  "cli/kvlab/seed-worker",
  "node/daemon/census-worker",
  "node/daemon/state-worker",
  "gateway/process/gateway-process",
  "gateway/process/console/kube-process",
  "system/io/password-worker",
  "system/processes/held-guard",
  "tools/dev/test-server-keeper",
];
/** A node that is still running after a package upgrade starts its gateway by this name. */
const RELEASED_NAMES = { "gateway/process/gateway-process": "front-process" };
/** A program started before this build may still load its old parts. `--package` keeps none of them. */
const KEPT_MS = process.argv.includes("--package") ? 0 : 24 * 3600 * 1000;

/** Loads string-width at its first call. Only help texts need it, and its Unicode tables take 30 ms to set up. */
const lazyStringWidth = {
  name: "lazy-string-width",
  resolveId: {
    filter: { id: /^string-width$/ },
    async handler(name, importer) {
      return `lazy:${relative(ROOT, (await this.resolve(name, importer)).id)}`;
    },
  },
  load: {
    filter: { id: /^lazy:/ },
    handler(id) {
      const path = JSON.stringify(join(ROOT, id.slice("lazy:".length)));
      return `export default (...args) => require(${path}).default(...args);`;
    },
  },
};

const AGE_CIPHER = join(ROOT, "build/src/tools/backup/format/age-cipher.js");

/** age-encryption has no option to replace its cipher, which is written in JavaScript. */
const nativeAgeCipher = {
  name: "native-age-cipher",
  transform: {
    filter: { id: /age-encryption\/dist\/stream\.js$/ },
    handler: (code) =>
      code.replace(
        'import { chacha20poly1305 } from "@noble/ciphers/chacha.js";',
        () => `import { chacha20poly1305 as portable } from "@noble/ciphers/chacha.js";
          import { nativeCipherOr } from ${JSON.stringify(AGE_CIPHER)};
          const chacha20poly1305 = nativeCipherOr(portable);`,
      ),
  },
};

/**
 * The client library needs protobufjs in node_modules, so the programs load it from there too. This build of it is one
 * file, and leaves out the package `long`, which compiles WebAssembly.
 */
const PROTOBUF = { "protobufjs/minimal.js": "../../../node_modules/protobufjs/dist/minimal/protobuf.js" };

/** The name, version and licence text of each package that has code in `chunks`. */
function licences(chunks) {
  const ids = chunks.flatMap(({ moduleIds }) => moduleIds);
  const directories = new Set(ids.flatMap((id) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? []));
  const notices = [...directories].map((directory) => {
    const read = (file) => readFileSync(join(directory, file), "utf8").trim();
    const { name, version, license } = JSON.parse(read("package.json"));
    const files = readdirSync(directory).filter((file) => /^(?:licen[cs]e|notice|copying)/i.test(file));
    return [`==== ${name} ${version}: ${license}`, ...files.map(read)].join("\n\n");
  });
  return `The programs contain these packages.\n\n${[...new Set(notices)].sort().join("\n\n")}\n`;
}

/** Replaces the file in one step, because programs may be starting from it. */
function place(path, content) {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
}

async function chunksOf(entries, { checks, ...options }) {
  const bundle = await rolldown({
    input: Object.fromEntries(
      entries.map((name) => [
        RELEASED_NAMES[name] ?? basename(name, "-main"),
        join(ROOT, "build/src", `${name}.js`),
      ]),
    ),
    platform: "node",
    external: [...Object.keys(PROTOBUF), "ws", "proxy-from-env"],
    resolve: { symlinks: false },
    // yargs uses `import.meta.resolve` only for configuration files, which these programs do not give it.
    checks: { emptyImportMeta: false, bundlerTimings: false, ...checks },
    // Otherwise every user would see it during `npm ci`.
    onwarn({ message }) {
      throw new Error(message);
    },
    plugins: [lazyStringWidth, nativeAgeCipher],
  });
  const { output } = await bundle.generate({
    format: "cjs",
    strict: true,
    paths: PROTOBUF,
    // One character beyond Latin-1 would double the size of the source in memory.
    charset: "ascii",
    dynamicImportInCjs: false,
    comments: { legal: true, annotation: false, jsdoc: false },
    chunkFileNames: "[name]-[hash].js",
    ...options,
  });
  await bundle.close();
  return output;
}

/** Puts everything that a program loads at startup into one chunk. */
const startChunk = (name) => ({ codeSplitting: { groups: [{ name: `${name}-start`, tags: ["$initial"] }] } });

/** Less source to load, with the names and lines that a stack trace needs. */
const SHORTENED = {
  compress: { keepNames: { function: true, class: true } },
  mangle: false,
  codegen: { removeWhitespace: false },
};

const output = [
  ...(await chunksOf(ENTRIES, { minify: SHORTENED })),
  // A reference to another chunk is a getter call, and a put would make hundreds of them.
  // A node needs its settings at once, so it gains nothing where the other programs import their readers late.
  ...(await chunksOf(["cli/kvd"], { ...startChunk("kvd"), checks: { ineffectiveDynamicImport: false } })),
  // Scripts start these in loops, and shared chunks would make them load the other programs' code too.
  ...(await chunksOf(["cli/kvadm-main"], { ...startChunk("kvadm"), minify: SHORTENED })),
  ...(await chunksOf(["cli/kvcli-main"], { ...startChunk("kvcli"), minify: true })),
];

if (!output.some(({ moduleIds }) => moduleIds.includes(AGE_CIPHER)))
  throw new Error("age-encryption imports its cipher differently now: update nativeAgeCipher");

mkdirSync(TARGET, { recursive: true });
place(join(TARGET, "../package.json"), '{ "type": "commonjs" }\n');
place(join(TARGET, "../LICENSES.txt"), licences(output));
// Entries come last, so that the parts they name exist.
for (const { fileName, code } of output.toSorted((a, b) => a.isEntry - b.isEntry))
  place(join(TARGET, fileName), code);

const written = new Set(output.map(({ fileName }) => fileName));
for (const name of readdirSync(TARGET)) {
  const path = join(TARGET, name);
  if (!written.has(name) && statSync(path).mtimeMs < Date.now() - KEPT_MS) rmSync(path);
}
for (const name of existsSync(CACHE) ? readdirSync(CACHE) : [])
  if (!written.has(parse(name).name)) rmSync(join(CACHE, name));
