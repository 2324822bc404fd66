import { join } from "node:path";
import { LOG_DIRECTORY, stateDirectoryName } from "../../../src/node/storage/format/schema.ts";
import { groupPath } from "../../../src/node/storage/group-directory.ts";
import { checkLmdbFile } from "../../../src/node/storage/lmdb/lmdb-check.ts";
import { readLogOffline } from "../../../src/node/storage/offline/offline-log.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

/** Takes the census of the logs and states of stopped nodes. Returns a line for each file whose pages do not add up. */
export async function pageFaults(dataDirectories: readonly string[]): Promise<string[]> {
  const paths: string[] = [];
  for (const root of dataDirectories) {
    const log = await readLogOffline(root, new SystemCrypto());
    await log[Symbol.asyncDispose]();
    paths.push(join(root, LOG_DIRECTORY));
    for (const { group, stateNumber } of [log, ...log.others])
      paths.push(join(groupPath(root, group), stateDirectoryName(stateNumber)));
  }
  return paths.flatMap((path) => {
    const pages = checkLmdbFile(path);
    if (pages.kind === "damaged") return `${path} ${pages.why}`;
    return pages.leaked === 0 ? [] : `${path} has leaked ${pages.leaked} pages`;
  });
}
