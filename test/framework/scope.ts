import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The lifetime of a resource, usually a tap test. Cleanups run in reverse order. */
export interface Scope {
  teardown(cleanup: () => unknown): void;
}

/** A scope that ends when `use` settles. */
export async function withScope(use: (scope: Scope) => Promise<void>): Promise<void> {
  const cleanups: (() => unknown)[] = [];
  try {
    await use({ teardown: (cleanup) => cleanups.unshift(cleanup) });
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

/** A scope that ends with this process. */
export function processScope(): Scope {
  const cleanups: (() => unknown)[] = [];
  process.once("beforeExit", async () => {
    for (const cleanup of cleanups) await cleanup();
  });
  return { teardown: (cleanup) => cleanups.unshift(cleanup) };
}

export function tempDirectory(scope: Scope): string {
  const directory = mkdtempSync(join(tmpdir(), "kvd-tmp-"));
  scope.teardown(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
