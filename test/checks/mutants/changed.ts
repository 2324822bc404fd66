import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleAt, REPOSITORY } from "../../framework/repository.ts";
import type { Mutant } from "./mutant.ts";

/** The files that differ from a commit, as paths from the root of the checkout. */
export function filesChangedSince(commit: string): readonly string[] {
  const args = ["diff", "--name-only", "--diff-filter=d", "-z", commit, "--", "src", "test"];
  return execFileSync("git", args, { cwd: REPOSITORY, encoding: "utf8" }).split("\0").slice(0, -1);
}

/** The mutants that override something in one of the files, or that one of them has to notice. */
export function mutantsOf(mutants: readonly Mutant[], files: readonly string[]): readonly Mutant[] {
  const sources = files
    .filter((file) => file.startsWith("src/"))
    .map((file) => readFileSync(join(REPOSITORY, file), "utf8"));
  const program = fileURLToPath(moduleAt(import.meta, "declarations.ts"));
  const declarations: Record<string, string[]> = JSON.parse(
    execFileSync(process.execPath, [program], { encoding: "utf8" }),
  );
  const isEdited = (declaration: RegExp): boolean => sources.some((source) => declaration.test(source));
  return mutants.filter(
    ({ name, detectors }) =>
      detectors.some((one) => one.kind === "test" && files.includes(`test/${one.file}.test.ts`)) ||
      declarations[name]?.some((pattern) => isEdited(new RegExp(pattern))),
  );
}
