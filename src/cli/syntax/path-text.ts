import { sep } from "node:path";
import { withoutInvisibleEnds } from "../../base/saved-text.ts";
import { usageError } from "../program/program-error.ts";

/**
 * Why a path is not the one that was meant, if so: it would be made beside the right one, under an odd name. What
 * nobody sees at its ends is no part of it.
 */
export function pathFlaw(path: string): string | undefined {
  if (path === "") return "a path is needed";
  if (/^~/.test(path)) return "~ is known to shells only: write the whole path";
  // Files of variables that no shell reads keep their quotes, and word processors make curly ones.
  if (/^["'“”„‘’«]/.test(path)) return "it begins with a quote: take the quotes away";
  if (sep === "/" && /^(?:[A-Za-z]:[\\/]|file:)/.test(path))
    return "it is not how paths are written here: write it as /srv/kvd";
  if (/\$\{?[A-Za-z_]/.test(path)) return "variables are known to shells only: write the whole path";
  if (/[\p{Cc}\ufffd]/u.test(path)) return "it has a sign in it that is not UTF-8, or that no terminal shows";
  return undefined;
}

/** The path without invisible ends; throws a usage error that names `where` for one that has a flaw. */
export function checkedPath(text: string, where: string): string {
  const path = withoutInvisibleEnds(text);
  const flaw = pathFlaw(path);
  if (flaw !== undefined) throw usageError(`${where}: '${path}': ${flaw}`);
  return path;
}
