import { resolve } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { DataDirectoryError } from "../../../node/storage/directory/data-directory-error.ts";
import { checkDataDirectory } from "../../../node/storage/directory/directory-contents.ts";
import { readIdentity } from "../../../node/storage/offline/offline-log.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { NewNode } from "./new-node.ts";

/** Whether the directory is missing, empty, or left by an interrupted `init`. */
export function isMissing(directory: string): boolean {
  try {
    checkDataDirectory(resolve(directory));
    return false;
  } catch (error) {
    return error instanceof DataDirectoryError && (error.code === "missing" || error.code === "empty");
  }
}

/** Throws if the directory belongs to a different node than the file. */
export async function ownLog({ directory, name, identity }: NewNode): ReturnType<typeof readIdentity> {
  const log = await readIdentity(directory, new SystemCrypto());
  const found = log.identity;
  const isSame = found.node === identity.node && equalBytes(found.clusterId, identity.clusterId);
  if (isSame) return log;
  const message = `${directory} holds a node other than ${name} of cluster ${identity.clusterId.toHex().slice(0, 16)}: specify the right directory, or a new one`;
  throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
}
