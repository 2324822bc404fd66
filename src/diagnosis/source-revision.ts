import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { VERSION } from "../base/version.ts";

/** The package's folder, seen from build/src/diagnosis, and from the bundles in build/programs/cli. */
const PACKAGE = fileURLToPath(new URL("../../..", import.meta.url));

/** The commit of this checkout, marked if it has local changes, or the version for an installed package. */
export function sourceRevision(): string {
  // An installed package may lie inside an unrelated checkout, which must not count.
  if (!existsSync(`${PACKAGE}/.git`)) return `version ${VERSION}`;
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
    cwd: PACKAGE,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  }).trim();
}
