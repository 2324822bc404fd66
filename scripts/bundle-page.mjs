// Bundles the debugger's page into build/programs/view. kvlab copies both files into each HTML file that it writes.
import { copyFileSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "rolldown";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const SOURCE = "src/view/page";
const TARGET = "build/programs/view";

await build({
  input: `${SOURCE}/main.tsx`,
  tsconfig: `${SOURCE}/tsconfig.json`,
  output: {
    file: `${TARGET}/page.js`,
    minify: true,
    postBanner: `/* This page contains Preact.\n\n${readFileSync("node_modules/preact/LICENSE", "utf8")}*/`,
  },
});
copyFileSync(`${SOURCE}/page.css`, `${TARGET}/page.css`);
