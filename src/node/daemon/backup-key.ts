import { basename, dirname } from "node:path";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { readKeyFileAgain } from "../../system/io/key-file.ts";
import { formatToken, newToken, verifierOf } from "../../system/io/principal-token.ts";
import { pause } from "../../system/io/system-timers.ts";
import type { Log } from "../runtime/log.ts";
import type { KvdNode } from "../runtime/node.ts";
import { backupPrincipalOf } from "../settings/backup-key.ts";
import type { Config } from "../settings/config.ts";
import { replaceFile } from "../storage/directory/text-files.ts";
import type { Identity } from "../storage/storage.ts";

const RETRY_MS = 250;
const ATTEMPT_MS = 5_000;

/**
 * Creates a principal for the backup once the cluster serves, and writes its key, so that no admin's key has to come to this machine.
 * If the file has a key of that principal, nothing happens: a revocation lasts. Never rejects.
 */
export async function provideBackupKey(
  { backupKey: path }: Pick<Config, "backupKey">,
  identity: Identity,
  { node, log }: { readonly node: KvdNode; readonly log: Log },
): Promise<void> {
  if (path === undefined) return;
  const id = backupPrincipalOf(identity);
  if (readKeyFileAgain(path)?.id === id) return;
  const token = newToken(id);
  try {
    await register(node, id, verifierOf(token));
    replaceFile(dirname(path), basename(path), `${formatToken(token)}\n`);
    log("info", "backup_key_written", { file: path, principal: id });
  } catch (error) {
    log("warning", "backup_key_not_written", {
      file: path,
      reason: error instanceof Error ? error.message : String(error),
    });
  }
}

/** The principal may exist, from an earlier start or from an attempt whose answer was lost. */
async function register(node: KvdNode, id: string, verifier: Uint8Array): Promise<void> {
  const create = { kind: "principal-create", id, role: "backup", prefix: EMPTY_BYTES, verifier } as const;
  for (;;) {
    let reply = await node.execute(create, ATTEMPT_MS);
    if (reply.kind === "failure" && reply.failure.code === "principal_exists")
      reply = await node.execute({ kind: "principal-rotate", id, verifier, graceMs: 0 }, ATTEMPT_MS);
    if (reply.kind !== "failure") return;
    const { retryable, outcome, code, message } = reply.failure;
    // A node that has just started may not know the cluster's time yet, so its deadline may have passed.
    if (!retryable && outcome !== "unknown" && code !== "expired") throw new Error(message);
    await pause(RETRY_MS);
  }
}
