// Runs `npm run build`, unless nothing that it reads has changed since the last one.
import { spawnSync } from "node:child_process";
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");

function isBuilt() {
  // The build writes this file last. A directory's time shows that a file in it was removed.
  const built = lstatSync(join(ROOT, "build/client/package.json"), { throwIfNoEntry: false });
  const inputs = ["src", "test", "bench", "scripts", "docs/guides"].flatMap((directory) => [
    directory,
    ...readdirSync(join(ROOT, directory), { recursive: true }).map((path) => join(directory, path)),
  ]);
  inputs.push("package.json", "package-lock.json", "tsconfig.json");
  return built !== undefined && inputs.every((path) => lstatSync(join(ROOT, path)).ctimeMs < built.mtimeMs);
}

if (!isBuilt()) {
  const { status, error } = spawnSync("npm", ["run", "build", "--silent"], { cwd: ROOT, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}
