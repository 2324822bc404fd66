import type { SourceFile } from "../framework/source-files.ts";
import { resolveImport } from "./import-table.ts";
import { importsOf } from "./imports.ts";

/** The directories of test/ that mirror those of src/, and the suites. test/README.md describes them. */
export const TEST_DIRECTORIES = [
  ...["cli", "client", "core", "gateway", "lab", "node", "system", "tools"],
  ...["bench", "checks", "compat", "contract", "e2e", "framework", "packaging", "runbook", "tidy"],
];

/** A directory of tests, a long check and bench/ may import src/, test/framework/ and their own files. Only these import more. */
const FURTHER: Readonly<Record<string, readonly string[]>> = {
  "test/bench/": ["bench/"],
  // It runs short forms of the long checks before each merge.
  "test/e2e/": ["test/checks/"],
};

/** One line for each import of a test or bench that breaks this rule. */
export function testImportBreaches({ path, text }: SourceFile): readonly string[] {
  const own = /^(?:test\/(?:checks\/)?)?[^/]+\//.exec(path)?.[0] ?? path;
  const allowed = ["src/", "test/framework/", own, ...(FURTHER[own] ?? [])];
  // Some tests have programs in their strings, so only whole statements count.
  return importsOf(text.match(/^import [^;]*;/gm)?.join("\n") ?? "")
    .filter(({ specifier }) => specifier.startsWith("."))
    .filter(({ specifier }) => !allowed.some((start) => resolveImport(path, specifier).startsWith(start)))
    .map(({ specifier }) => `${path} imports "${specifier}": move a shared helper to test/framework/`);
}
