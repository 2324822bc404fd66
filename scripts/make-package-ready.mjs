// Builds the project before `npm pack`. In a fresh clone it installs the dependencies first.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
// The output must stay off stdout, where `npm pack` prints the name of the archive.
const run = (program, ...args) => execFileSync(program, args, { stdio: ["ignore", 2, 2] });

/**
 * The archive bundles all dependencies, so that it installs without a registry. `npm ci` has left out the binaries of
 * other platforms, so they are fetched here.
 */
function addOtherPlatforms() {
  const { optionalDependencies } = JSON.parse(readFileSync("package.json", "utf8"));
  for (const [name, version] of Object.entries(optionalDependencies)) {
    if (existsSync(join("node_modules", name))) continue;
    const scratch = mkdtempSync("node_modules/.pack-");
    try {
      const flags = [
        "--silent",
        "--fetch-retries=0",
        "--fetch-timeout=20000",
        "--dry-run=false",
        "--json=false",
      ];
      const file = execFileSync("npm", [
        "pack",
        `${name}@${version}`,
        "--pack-destination",
        scratch,
        ...flags,
      ]);
      run("tar", "xzf", join(scratch, String(file).trim()), "-C", scratch);
      mkdirSync(join("node_modules", name, ".."), { recursive: true });
      renameSync(join(scratch, "package"), join("node_modules", name));
    } catch {
      console.error(`${name} could not be fetched, so the archive will work only on this platform`);
      return;
    } finally {
      rmSync(scratch, { recursive: true });
    }
  }
}

// `npm ci` builds, too.
run("npm", ...(existsSync("node_modules/typescript") ? ["run", "build"] : ["ci"]));
run(process.execPath, "scripts/bundle-programs.mjs", "--package");
addOtherPlatforms();
// The build's own warning has scrolled away by now, and npm prints none when it installs the archive.
if (!existsSync("build/programs/engine"))
  console.error(
    "warning: this archive has no storage engine to run a node; install g++, and run npm pack again",
  );
