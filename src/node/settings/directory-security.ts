import { existsSync } from "node:fs";
import { join } from "node:path";
import { equalBytes } from "../../core/base/bytes.ts";
import { ProgramError, usageError } from "../../core/base/program-error.ts";
import type { Member } from "../../core/paxos/membership/membership.ts";
import { readOwned } from "../../system/files/owner.ts";
import { readPrivateFile } from "../../system/io/private-file.ts";
import type { NodeKeys } from "../runtime/base/node-keys.ts";
import { NOTHING_THERE_ADVICE, REJOIN_ADVICE } from "../storage/directory/data-directory-error.ts";
import { secretsPath } from "../storage/directory/text-files.ts";
import { LOG_DIRECTORY } from "../storage/format/schema.ts";
import type { Config } from "./config.ts";
import { parseNodeKeys } from "./node-keys-text.ts";

/**
 * The data directory's keys; undefined for an unencrypted node. Throws a ProgramError if they contradict the
 * `security` setting.
 */
export function keysOf({ data_dir: directory, security }: Config): NodeKeys | undefined {
  const path = secretsPath(directory);
  if (path === undefined) {
    if (security !== "encrypted") return undefined;
    const advice = existsSync(join(directory, LOG_DIRECTORY))
      ? "create keys for its cluster with 'kvadm cluster secure'"
      : NOTHING_THERE_ADVICE;
    throw usageError(
      `security is not set, and ${directory} has no keys: ${advice}; ` +
        "or set security: plain for a node that serves loopback only",
    );
  }
  if (security === "plain") {
    throw usageError(
      `${directory} has keys, and its cluster rejects unencrypted nodes: remove 'security: plain' from the settings`,
    );
  }
  return readNodeKeys(path);
}

/** Reads a data directory's `keys` file. Throws a ProgramError. */
export function readNodeKeys(path: string): NodeKeys {
  try {
    return parseNodeKeys(readOwned(path, readPrivateFile));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new ProgramError(`cannot load this node's keys: ${why}`, {
      reason: "local",
      code: "keys",
      cause: error,
    });
  }
}

/** Throws a ProgramError if the member has a registered key but its directory has none. */
export function refuseLostKeys(directory: string, { name, key }: Member, keys: NodeKeys | undefined): void {
  if (keys !== undefined || key === undefined) return;
  const message = `${name} belongs to an encrypted cluster, and the file 'keys' in ${directory} is missing: restore it, or ${REJOIN_ADVICE}`;
  throw new ProgramError(message, { reason: "unhealthy", code: "keys" });
}

/** Whether the directory has the key pair of a node file. It keeps that pair through several rotations. */
export function hasPairOf(directory: string, { pairs: [wanted] }: NodeKeys): boolean {
  const path = secretsPath(directory);
  if (path === undefined || wanted === undefined) return false;
  return readNodeKeys(path).pairs.some(({ publicKey }) => equalBytes(publicKey, wanted.publicKey));
}
