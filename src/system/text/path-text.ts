import { sep } from "node:path";
import { usageError } from "../../core/base/program-error.ts";

/** Explains why a path is probably a mistake, before a file or directory with an odd name is created. */
export function pathFlaw(path: string): string | undefined {
  if (path === "") return "a path is required";
  if (/^~/.test(path)) return "~ is not expanded here: use the full path";
  // Environment files keep their quotes unless a shell reads them, and word processors make quotes curly.
  if (/^["'“”„‘’«]/.test(path)) return "it begins with a quote: remove the quotes";
  if (sep === "/" && /^(?:[A-Za-z]:[\\/]|file:)/.test(path))
    return "this is not a Unix path: write it as /srv/kvd";
  if (/\$\{?[A-Za-z_]/.test(path)) return "variables are not expanded here: use the full path";
  if (/[\p{Cc}\ufffd]/u.test(path)) return "it contains a control character or a byte that is not UTF-8";
  if (/^\p{Cf}|\p{Cf}$/u.test(path)) return "it begins or ends with an invisible character";
  return undefined;
}

/** Trims whitespace. Throws a usage error naming `where` if `pathFlaw` finds a problem. */
export function checkedPath(text: string, where: string): string {
  const path = text.trim();
  const flaw = pathFlaw(path);
  if (flaw !== undefined) throw usageError(`${where}: '${path}': ${flaw}`);
  return path;
}
