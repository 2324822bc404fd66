import { constants, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { targetOf } from "../../../system/files/output-file.ts";
import { local, WholeFile } from "../../../system/files/whole-file.ts";

/** The usual mode of a new file, before the umask. */
const NEW_MODE = 0o666;

/** Writes the file of `watch --write`. Rejects with a ProgramError, and leaves a regular file unchanged. */
export function writeWatched(path: string, content: Uint8Array): Promise<void> {
  return local(path, () => {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() ?? true)
      return WholeFile.save(path, content, "content", NEW_MODE);
    // A rename would put a regular file in the place of a device or a pipe.
    const target = targetOf(path);
    const flag = constants.O_WRONLY | (target.startsWith("/proc/") ? 0 : constants.O_NOFOLLOW);
    return writeFile(target, content, { flag });
  });
}
