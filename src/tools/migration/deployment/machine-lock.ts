// A command reads the journal once and then acts on it, so only one may run on a machine at a time. A second one would
// otherwise restore a node over the one that the first has started. No store is available during a migration, so the lock
// is the kernel's, on the directory of the journal. It leaves no file behind, and a crash releases it at once.
import { closeSync, fstatSync, mkdirSync, openSync, statSync } from "node:fs";
import { ProgramError } from "../../../core/base/program-error.ts";
import { local } from "../../../system/files/whole-file.ts";
import { tryLock } from "../../../system/io/kernel/file-lock.ts";
import { ticks } from "../../../system/io/system-timers.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { type Migration, removeEmpty } from "./machine.ts";

const LOOK_EVERY_MS = 100;

/** Runs `use` once no other command is changing this machine. Rejects with a ProgramError if that takes too long. */
export async function withMachineLock<Value>(
  { machine, job, say, waitMsMax }: Migration,
  use: () => Promise<Value>,
): Promise<Value> {
  const directory = machine.services.settingsDirectory;
  const obstacle = "another kvadm migrate is running on this machine";
  let made: string | undefined;
  let isWaiting = false;
  for await (const _ of ticks({ everyMs: LOOK_EVERY_MS, forMs: waitMsMax, signal: job.signal })) {
    const descriptor = await local(directory, async () => {
      made = mkdirSync(directory, { recursive: true, mode: 0o700 }) ?? made;
      return lockDirectory(directory);
    });
    if (descriptor !== undefined)
      return use().finally(async () => {
        if (made !== undefined) await removeEmpty(directory, made);
        closeSync(descriptor);
      });
    if (!isWaiting) say(`waiting: ${obstacle}`);
    isWaiting = true;
  }
  const message = `after ${showDuration(waitMsMax)}, ${obstacle}, so nothing was changed: let it finish or interrupt it, and repeat this command`;
  throw new ProgramError(message, { reason: "notApplied", code: "timeout" });
}

/** Undefined if another command holds the lock, or has just removed the directory. */
function lockDirectory(directory: string): number | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(directory, "r");
    if (tryLock(descriptor) && fstatSync(descriptor).ino === statSync(directory).ino) return descriptor;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
  if (descriptor !== undefined) closeSync(descriptor);
  return undefined;
}
