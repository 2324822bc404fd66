import { join } from "node:path";
import type { GroupDeps } from "../deps.ts";
import { DataDirectoryError, NoRoomToRepair } from "../directory/data-directory-error.ts";
import type { PageCensus } from "../disk.ts";
import { DATA_FILE } from "../format/schema.ts";
import { type CopiedFile, type CopySource, FileCopy } from "./file-copy.ts";

export type RepairDeps = Pick<GroupDeps, "crypto" | "timers" | "fatal" | "disk" | "guard" | "onRepair">;

/**
 * Replaces a closed file whose free list is damaged with a copy of its rows. Nothing is written to the damaged file,
 * because any commit could overwrite a row. Rejects with NoRoomToRepair, or with DataDirectoryError `damaged` if the
 * rows are damaged too. The file is then left unchanged.
 */
export async function repairFreePages(
  deps: RepairDeps,
  file: CopiedFile,
  { why }: PageCensus & { kind: "damaged" },
): Promise<void> {
  const { path, tables } = file;
  const problem = `${join(path, DATA_FILE)} ${why}`;
  deps.onRepair?.(problem);
  const environment = deps.disk.openEnvironment({ path, tables, mode: "read" });
  const neededMib = Math.ceil(environment.bytes() / 2 ** 20);
  const source = new ClosedFile(environment);
  const room = { fits: (bytes: number) => 2 * bytes < deps.disk.freeBytes(path), onCopied: () => undefined };
  const outcome = await new FileCopy(deps, file, source, room)
    .run()
    .finally(() => source.environment.close());
  if (outcome === "defragmented") return;
  if (outcome === "damaged")
    throw new DataDirectoryError("damaged", `${problem}, and some of its rows are damaged`);
  const advice =
    outcome === "no-space"
      ? `free up about ${neededMib} MiB on its disk, but do not delete anything in the data directory`
      : "raise the open file and address space limits";
  throw new NoRoomToRepair("unreadable", `${problem}, and copying the file to repair it failed: ${advice}`);
}

/** A file used only by the copy, so there are no commits to track or block. */
class ClosedFile implements CopySource {
  environment: CopySource["environment"];
  onSaved: CopySource["onSaved"];

  constructor(environment: CopySource["environment"]) {
    this.environment = environment;
  }

  exchange: CopySource["exchange"] = async (successorOf) => {
    const before = this.environment;
    const successor = await successorOf(before);
    this.environment = successor ?? before;
    return successor && before;
  };
}
