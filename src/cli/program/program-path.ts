import { realpathSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";

/**
 * How the program `name` is called in this shell: by its name when that is on the path and stands for the one beside the
 * running program, else by its file, from a clone as `bin/NAME`.
 */
export function programPath(name: string, searchPath = ""): string {
  const own = join(dirname(realpathOf(process.argv[1] ?? "") ?? ""), name);
  const first = searchPath
    .split(delimiter)
    .map((directory) => realpathOf(join(directory, name)))
    .find((found) => found !== undefined);
  if (first === own) return name;
  const near = join("bin", name);
  return resolve(near) === own ? near : own;
}

function realpathOf(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}
