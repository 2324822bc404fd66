import { realpathSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";

/**
 * Returns the command that starts the sibling program `name`: its bare name if PATH resolves to it, `bin/NAME` in a
 * clone, and otherwise its full path.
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
