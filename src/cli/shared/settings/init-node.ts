import { inheritedFiles } from "../../../node/settings/inherited.ts";
import { formatNodeKeys } from "../../../node/settings/node-keys-text.ts";
import { initDataDirectory } from "../../../node/storage/data-directory.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { NewNode } from "./new-node.ts";

/** Creates the node's directory, without data. Call it within `inNodeDirectory`; `isLocked` says that the caller has the lock. */
export function initNode(
  { directory, identity, keys, tls, inherited }: NewNode,
  { isLocked = false } = {},
): Promise<void> {
  return initDataDirectory(directory, identity, new SystemCrypto(), {
    secrets: keys && formatNodeKeys(keys),
    tls,
    inherited: inherited && inheritedFiles(inherited),
    isLocked,
  });
}
