// Bundles each page into build/programs/NAME, as one script and one style sheet, and copies Swagger UI there.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "rolldown";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const PAGES = {
  view: { source: "src/lab/debugger/page", styles: ["page"] },
  console: { source: "src/gateway/console/page", styles: ["page", "cluster", "keys", "lists", "kube"] },
};

/** The console loads the installed protobufjs as a script of its own, which sets a global. */
const globalProtobuf = {
  name: "global-protobuf",
  resolveId: (name) => (name === "protobufjs/minimal.js" ? "global:protobuf" : null),
  load: (id) => (id === "global:protobuf" ? "export default globalThis.protobuf;" : null),
};

const read = (path) => readFileSync(path, "utf8");
const notice = (name) => `/* This page contains ${name}.\n\n${read(`node_modules/${name}/LICENSE`)}*/`;

/** The licence of each package that has code in the page. */
function notices({ moduleIds }) {
  const names = moduleIds.flatMap((id) => /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(id)?.[1] ?? []);
  return [...new Set(names)].map(notice).join("\n");
}

for (const [name, { source, styles }] of Object.entries(PAGES)) {
  const target = `build/programs/${name}`;
  await build({
    input: `${source}/main.tsx`,
    tsconfig: "src/lab/debugger/page/tsconfig.json",
    plugins: [globalProtobuf],
    output: { file: `${target}/page.js`, minify: true, postBanner: notices },
  });
  const sheets = ["src/gateway/console/page/theme.css", ...styles.map((style) => `${source}/${style}.css`)];
  writeFileSync(`${target}/page.css`, sheets.map(read).join("\n"));
}

const SWAGGER_FILES = [
  "swagger-ui-bundle.js",
  "swagger-ui-standalone-preset.js",
  "swagger-ui.css",
  "index.css",
  "favicon-16x16.png",
  "favicon-32x32.png",
  "LICENSE",
  "NOTICE",
];
for (const name of SWAGGER_FILES)
  cpSync(`node_modules/swagger-ui-dist/${name}`, `build/programs/docs/${name}`);
