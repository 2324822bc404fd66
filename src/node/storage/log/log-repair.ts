import { dirname } from "node:path";
import { forgetInode, openMarks } from "../directory/directory-contents.ts";
import { LOG_TABLES } from "../format/schema.ts";
import { type RepairDeps, repairFreePages } from "../lmdb/repair.ts";
import { lost, type OpenedLog, openLogDirectory } from "./log-directory.ts";

/** Opens the log for writing, and first repairs its free list if that is damaged. */
export async function openRepairedLog(path: string, deps: RepairDeps): Promise<OpenedLog> {
  const options = { path, crypto: deps.crypto, disk: deps.disk, mode: "write" } as const;
  const log = await openLogDirectory(options);
  if (log.pages?.kind !== "damaged") return log;
  await log.environment.close();
  const root = dirname(path);
  // A copied directory must still be recognized as a copy after the repair.
  const beforeRename = () => (openMarks(root).isCopy ? undefined : forgetInode(root, deps.disk));
  await repairFreePages(deps, { path, tables: LOG_TABLES, beforeRename }, log.pages).catch(
    (error: unknown) => {
      throw lost(path, error instanceof Error ? error.message : "cannot be repaired", error);
    },
  );
  return openLogDirectory(options);
}
