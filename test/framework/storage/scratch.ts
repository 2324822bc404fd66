import { join } from "node:path";
import type { Test } from "tap";
import { initDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { DataDirectoryError } from "../../../src/node/storage/directory/data-directory-error.ts";
import { tempDirectory } from "../scope.ts";
import { crypto, IDENTITY } from "./storage-fixture.ts";

/** A path in a scratch directory that is removed after the test. */
export function scratch(t: Test): string {
  return join(tempDirectory(t), "data");
}

/** A fresh data directory. */
export async function initialised(t: Test, identity = IDENTITY): Promise<string> {
  const path = scratch(t);
  await initDataDirectory(path, identity, crypto);
  return path;
}

/** The code of the DataDirectoryError that the promise is rejected with; its message must be one line of advice. */
export async function codeOf(t: Test, attempt: Promise<unknown>): Promise<string> {
  try {
    await attempt;
  } catch (error) {
    if (!(error instanceof DataDirectoryError)) throw error;
    t.notMatch(error.message, /\n/, "one line");
    t.match(error.message, /.+: .+/, "what, why and what to do");
    return error.code;
  }
  return "no error";
}
