import { join } from "node:path";
import type { Job } from "../../../core/base/job.ts";
import { localError } from "../../../core/base/program-error.ts";
import { changedKeysMax, type Operation } from "../../../core/kv/command.ts";
import { isBackupPrincipal } from "../../../core/kv/watched-backups.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { readLogOffline } from "../../../node/storage/offline/offline-log.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { writeBestPath } from "../../backup/recovery/best-path.ts";
import { planRecovery } from "../../backup/recovery/recovery-plan.ts";
import { openStoppedNodes } from "../../backup/recovery/stopped-nodes.ts";

/** Whether the log of a stopped node has changed a key, user or role since this status. A log that cannot be replayed may have. */
export async function hasWritesSince(
  directory: string,
  { applied, revision }: Pick<NodeStatus, "applied" | "revision">,
  job: Job,
): Promise<boolean> {
  let hasWriteRequests = false;
  for await (const operation of loggedOperations(directory, applied)) {
    if (changesAccess(operation)) return true;
    hasWriteRequests ||= changedKeysMax(operation) > 0;
  }
  if (!hasWriteRequests) return false;
  // A standby that tries to become leader sends transactions that fail, and only their execution shows that.
  return (await replayedRevision(directory, job).catch(() => undefined)) !== revision;
}

/** The nodes manage the principals of their backups, which etcd does not need. */
function changesAccess(operation: Operation): boolean {
  switch (operation.kind) {
    case "principal-create":
    case "principal-rotate":
    case "principal-revoke":
      return !isBackupPrincipal(operation.id);
    default:
      return operation.kind === "change-access";
  }
}

async function* loggedOperations(directory: string, from: number): AsyncGenerator<Operation> {
  const log = await readLogOffline(directory, new SystemCrypto()).catch(() => undefined);
  try {
    for (const { slot, value } of log?.entries() ?? []) {
      const batch = slot >= from && value.kind === "batch" ? decodeBatch(value.bytes) : "";
      if (typeof batch !== "string") for (const { operation } of batch.commands) yield operation;
    }
  } finally {
    await log?.close();
  }
}

async function replayedRevision(directory: string, job: Job): Promise<number> {
  const { survivors, close } = await openStoppedNodes([directory], new SystemCrypto());
  const fatal = (reason: string): never => {
    throw localError("file", reason);
  };
  try {
    const { manifest } = await withScratch(directory, (scratch) =>
      writeBestPath(planRecovery(survivors), join(scratch, "replayed"), { ...job, mayReplace: false, fatal }),
    );
    return manifest.machine.revision;
  } finally {
    await close();
  }
}
