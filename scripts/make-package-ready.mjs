// Builds the project before `npm pack`. In a fresh clone it installs the dependencies first.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

const cwd = fileURLToPath(new URL("..", import.meta.url));
const isInstalled = existsSync(new URL("../node_modules/typescript", import.meta.url));
// `npm ci` builds, too. Its output must stay off stdout, where `npm pack` prints the name of the archive.
execFileSync("npm", isInstalled ? ["run", "build"] : ["ci"], { cwd, stdio: ["ignore", 2, 2] });
execFileSync(process.execPath, ["scripts/bundle-programs.mjs", "--package"], {
  cwd,
  stdio: ["ignore", 2, 2],
});
