import { constants, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { usageError } from "../../../core/base/program-error.ts";
import { targetOf } from "../../../system/files/output-file.ts";
import { local, WholeFile } from "../../../system/files/whole-file.ts";
import type { Arguments } from "../../shared/program/command.ts";

/** The mode that `--mode` names. */
export function modeOf(args: Arguments): number | undefined {
  const text = args.optionalText("mode");
  if (text !== undefined && !/^0?[0-7]{3}$/.test(text))
    throw usageError(`--mode: '${text}' is not a mode such as 640`);
  return text === undefined ? undefined : Number.parseInt(text, 8);
}

/** Writes the file of `watch --write`. Rejects with a ProgramError, and leaves a regular file unchanged. */
export function writeWatched(path: string, content: Uint8Array, mode?: number): Promise<void> {
  return local(path, () => {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() ?? true)
      return WholeFile.save(path, content, "content", mode);
    // A rename would put a regular file in the place of a device or a pipe.
    const target = targetOf(path);
    const flag = constants.O_WRONLY | (target.startsWith("/proc/") ? 0 : constants.O_NOFOLLOW);
    return writeFile(target, content, { flag });
  });
}
