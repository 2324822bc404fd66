import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { REPOSITORY } from "../repository.ts";
import { outputOf, scratchDirectory } from "./processes.ts";

/** Holds built commits and the peers' generators between runs. */
export const CACHE = join(REPOSITORY, "tmp/bench");
export const CLIENT_LIBRARY = "build/src/client/open.js";

/** The commit of the release that users upgrade from. */
const PREVIOUS_RELEASE = "096c923fd";

/**
 * Returns the directory of a built checkout. `name` is such a directory, a commit, or `previous` for the previous release.
 * A commit is built once.
 */
export async function builtCheckout(name: string): Promise<string> {
  if (name === "previous") return builtCheckout(PREVIOUS_RELEASE);
  const given = resolve(name);
  if (existsSync(join(given, CLIENT_LIBRARY))) return given;
  if (existsSync(join(given, "package.json")))
    throw new Error(`${given} is not built: run npm ci && npm run build there`);
  const git = (...args: string[]): Promise<string> => outputOf(["git", "-C", REPOSITORY, ...args]);
  const commit = await git("rev-parse", "--verify", `${name}^{commit}`).catch((cause: unknown) => {
    throw new Error(`"${name}" is neither a commit nor the directory of a built checkout`, { cause });
  });
  const cwd = join(CACHE, commit);
  const stamp = join(cwd, ".built");
  if (existsSync(stamp)) return cwd;
  console.error(`building ${name} in ${cwd}`);
  rmSync(cwd, { recursive: true, force: true });
  mkdirSync(cwd, { recursive: true });
  const archive = join(scratchDirectory(), "source.tar");
  await git("archive", "--output", archive, commit);
  // A second root configuration below the repository would stop its linter.
  await outputOf(["tar", "-xf", archive, "--exclude=biome.json"], { cwd });
  await outputOf(["npm", "ci", "--prefer-offline", "--no-audit"], { cwd });
  await outputOf(["npm", "run", "build"], { cwd });
  writeFileSync(stamp, "");
  return cwd;
}

/** A module of a built checkout; `path` is below its `src`. Releases before 0.5.0 lack the first directory of most paths. */
export function moduleOf<Module>(checkout: string, path: string): Promise<Module> {
  const today = join(checkout, "build/src", path);
  const file = existsSync(today) ? today : join(checkout, "build/src", path.slice(path.indexOf("/")));
  return import(pathToFileURL(file).href);
}
