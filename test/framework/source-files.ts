import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { REPOSITORY } from "./repository.ts";

export interface SourceFile {
  /** From the repository's root, with forward slashes: `src/core/paxos/acceptor.ts`. */
  readonly path: string;
  readonly text: string;
}

/** Files under `directory` whose name ends in one of `endings`, ascending by path; generated ones are left out. */
export function sourceFiles(directory: string, endings: readonly string[]): readonly SourceFile[] {
  const top = join(REPOSITORY, directory);
  const entries = readdirSync(top, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile() && endings.some((ending) => entry.name.endsWith(ending)))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !path.includes(".generated."))
    .sort()
    .map((path) => ({ path: relative(REPOSITORY, path), text: readFileSync(path, "utf8") }));
}

/** These directories of src/ only group the parts in them. */
export const GROUPS = ["core", "system", "node", "gateway", "tools"];
const PART = new RegExp(`^src/(?:(?:${GROUPS.join("|")})/)?([^/]+)/(?:([^/]+)/)?`);

/** The part of src/ that has this file, such as `paxos` or `client`, and the part's subdirectory. */
export function partOf(path: string): { readonly part?: string; readonly layer?: string } {
  const [, part, layer] = PART.exec(path) ?? [];
  return { ...(part && { part }), ...(layer && { layer }) };
}
