import { basename, dirname } from "node:path";
import { openClient } from "../../client/open.ts";
import { hasCode, KvdError } from "../../core/base/errors.ts";
import type { Address } from "../../core/base/seams.ts";
import { readKeyFileAgain } from "../../system/io/key-file.ts";
import { formatToken, newToken, verifierOf } from "../../system/io/principal-token.ts";
import { pause } from "../../system/io/system-timers.ts";
import type { Log } from "../runtime/log.ts";
import { backupPrincipalOf } from "../settings/backup-key.ts";
import type { Config } from "../settings/config.ts";
import { replaceFile } from "../storage/directory/text-files.ts";
import type { Identity } from "../storage/storage.ts";

const RETRY_MS = 250;

interface LocalNode {
  readonly address: Address;
  /** The token of its local principal; undefined in a plain cluster. */
  readonly key: string | undefined;
  readonly log: Log;
}

/**
 * Creates a principal for the backup once the cluster serves, and writes its key, so that no admin's key has to come to this machine.
 * If the file has a key of that principal, nothing happens: a revocation lasts. Never rejects.
 */
export async function provideBackupKey(
  { backupKey: path }: Pick<Config, "backupKey">,
  identity: Identity,
  { address, key, log }: LocalNode,
): Promise<void> {
  if (path === undefined || key === undefined) return;
  const id = backupPrincipalOf(identity);
  if (readKeyFileAgain(path)?.id === id) return;
  const token = newToken(id);
  const verifier = verifierOf(token);
  try {
    const client = await openClient({ endpoints: [address], key, onlyEndpoints: true });
    const register = () =>
      client
        .createPrincipal(id, { role: "backup", verifier })
        .catch((error: unknown) =>
          hasCode(error, "principal_exists")
            ? client.rotatePrincipal(id, { verifier })
            : Promise.reject(error),
        );
    try {
      while ((await register().catch(unlessPassing)) === undefined) await pause(RETRY_MS);
    } finally {
      client.close();
    }
    replaceFile(dirname(path), basename(path), `${formatToken(token)}\n`);
    log("info", "backup_key_written", { file: path, principal: id });
  } catch (error) {
    log("warning", "backup_key_not_written", {
      file: path,
      reason: error instanceof Error ? error.message : String(error),
    });
  }
}

function unlessPassing(error: unknown): undefined {
  if (error instanceof KvdError && (error.failure.retryable || error.failure.outcome === "unknown"))
    return undefined;
  throw error;
}
