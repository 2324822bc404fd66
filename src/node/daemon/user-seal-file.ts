import { join } from "node:path";
import type { UserSealFile } from "../runtime/base/node-deps.ts";
import { readIfPresent, replaceFile } from "../storage/directory/text-files.ts";
import { USER_SEAL_FILE } from "../storage/format/schema.ts";

/** It is read for each use, so that deleting it needs no restart. */
export function userSealFile(directory: string): UserSealFile {
  return {
    path: join(directory, USER_SEAL_FILE),
    read() {
      const text = readIfPresent(directory, USER_SEAL_FILE);
      return text === undefined ? undefined : Buffer.from(text.trim(), "hex");
    },
    write(admin) {
      try {
        return void replaceFile(directory, USER_SEAL_FILE, `${admin.toHex()}\n`);
      } catch (error) {
        return `this node cannot write to its data directory: ${(error as Error).message}`;
      }
    },
  };
}
