import { sep } from "node:path";
import { withoutInvisibleEnds } from "../../base/saved-text.ts";
import { usageError } from "../program/program-error.ts";

/** Explains why a path is probably a mistake, before a file or directory with an odd name is created. */
export function pathFlaw(path: string): string | undefined {
  if (path === "") return "a path is needed";
  if (/^~/.test(path)) return "~ is known to shells only: write the whole path";
  // Environment files keep their quotes unless a shell reads them, and word processors make quotes curly.
  if (/^["'“”„‘’«]/.test(path)) return "it begins with a quote: take the quotes away";
  if (sep === "/" && /^(?:[A-Za-z]:[\\/]|file:)/.test(path))
    return "it is not how paths are written here: write it as /srv/kvd";
  if (/\$\{?[A-Za-z_]/.test(path)) return "variables are known to shells only: write the whole path";
  if (/[\p{Cc}\ufffd]/u.test(path)) return "it has a sign in it that is not UTF-8, or that no terminal shows";
  return undefined;
}

/** Trims invisible characters. Throws a usage error that names `where` if `pathFlaw` objects. */
export function checkedPath(text: string, where: string): string {
  const path = withoutInvisibleEnds(text);
  const flaw = pathFlaw(path);
  if (flaw !== undefined) throw usageError(`${where}: '${path}': ${flaw}`);
  return path;
}
