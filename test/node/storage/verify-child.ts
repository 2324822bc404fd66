import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { DataDirectoryError } from "../../../src/node/storage/directory/data-directory-error.ts";
import { deps } from "../../framework/storage/storage-fixture.ts";
import { isAsWritten } from "./flipped-log.ts";

/**
 * Opens damaged copies, one after another, and prints what became of each: `verify-child.js DIRECTORY...`.
 * In a process of its own, because LMDB may end it by a signal.
 */
for (const directory of process.argv.slice(2)) {
  process.stdout.write(`${directory} ${await verify(directory)}\n`);
}
process.exit(0);

async function verify(directory: string): Promise<string> {
  try {
    const storage = await openDataDirectory(directory, deps);
    const log = storage.recoverLog(ROOT_GROUP);
    const reader = storage.logReader(ROOT_GROUP);
    const reads = Array.from({ length: 60 }, (_, index) => reader.read(slot(index + 1)));
    await storage.close();
    if (!isAsWritten(log, reads)) return "wrong";
    return log.damaged.length > 0 ? "damaged" : "harmless";
  } catch (error) {
    return error instanceof DataDirectoryError ? error.code : `error ${String(error)}`;
  }
}
