import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { VERSION } from "../../core/base/version.ts";
import { PACKAGE_ROOT } from "../../system/io/package-root.ts";

/** The commit of this checkout, marked if it has local changes, or the version for an installed package. */
export function sourceRevision(): string {
  // An installed package may be inside an unrelated checkout, which must be ignored.
  if (!existsSync(`${PACKAGE_ROOT}/.git`)) return `version ${VERSION}`;
  try {
    const commit = git("rev-parse", "--short=10", "HEAD");
    const isChanged = git("status", "--porcelain", "--untracked-files=no") !== "";
    return `commit ${commit}${isChanged ? ", with changes" : ""}`;
  } catch {
    return `version ${VERSION}`;
  }
}

function git(...words: readonly string[]): string {
  return execFileSync("git", words, {
    cwd: PACKAGE_ROOT,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  }).trim();
}
