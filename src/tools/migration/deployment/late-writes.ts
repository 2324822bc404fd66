import { join } from "node:path";
import type { Job } from "../../../core/base/job.ts";
import { localError } from "../../../core/base/program-error.ts";
import { changedKeysMax, type Operation } from "../../../core/kv/command.ts";
import type { PrincipalRow } from "../../../core/kv/state.ts";
import { isBackupPrincipal } from "../../../core/kv/watched-backups.ts";
import { decodeBatch } from "../../../core/wire/commands/command-codec.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { visibleRow } from "../../../node/storage/format/visible-row.ts";
import { readLogOffline } from "../../../node/storage/offline/offline-log.ts";
import { openSnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { writeBestPath } from "../../backup/recovery/best-path.ts";
import { planRecovery } from "../../backup/recovery/recovery-plan.ts";
import { openStoppedNodes } from "../../backup/recovery/stopped-nodes.ts";
import { accessDigest, etcdAccessOf } from "../snapshot/etcd-access.ts";
import type { Origin } from "./machine.ts";

/** What a node had when it was checked. `access` is the digest of etcd's users and roles, if the journal has it. */
export type Checked = Pick<NodeStatus, "applied" | "revision"> & Pick<Origin, "access">;

/** Whether the log of a stopped node has changed a key, user or role since the check. A log that cannot be replayed may have. */
export async function hasWritesSince(
  directory: string,
  { applied, revision, access }: Checked,
  job: Job,
): Promise<boolean> {
  let hasWriteRequests = false;
  let hasAccessRequests = false;
  for await (const operation of loggedOperations(directory, applied)) {
    hasWriteRequests ||= changedKeysMax(operation) > 0;
    hasAccessRequests ||= changesAccess(operation);
  }
  if (!hasWriteRequests && !hasAccessRequests) return false;
  // Only its execution shows that a request fails, like the transaction of a standby or the creation of an existing user.
  const replayed = await replay(directory, job).catch(() => undefined);
  return replayed?.revision !== revision || (hasAccessRequests && replayed.access !== access);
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
  await using log = await readLogOffline(directory, new SystemCrypto()).catch(() => undefined);
  for (const { slot, value } of log?.entries() ?? []) {
    const batch = slot >= from && value.kind === "batch" ? decodeBatch(value.bytes) : "";
    if (typeof batch !== "string") for (const { operation } of batch.commands) yield operation;
  }
}

async function replay(directory: string, job: Job): Promise<Pick<Checked, "revision" | "access">> {
  await using nodes = await openStoppedNodes([directory], new SystemCrypto());
  const { survivors } = nodes;
  const fatal = (reason: string): never => {
    throw localError("file", reason);
  };
  return await withScratch(directory, async (scratch) => {
    const file = join(scratch, "replayed");
    const { manifest } = await writeBestPath(planRecovery(survivors), file, {
      ...job,
      mayReplace: false,
      fatal,
    });
    return { revision: manifest.machine.revision, access: await accessDigestIn(file) };
  });
}

async function accessDigestIn(snapshotFile: string): Promise<string> {
  const crypto = new SystemCrypto();
  const { manifest, rows } = await openSnapshotSource(crypto, filePieces(snapshotFile));
  const principals: PrincipalRow[] = [];
  for await (const page of rows())
    for (const stored of page) {
      const row = stored.table === "principals" ? visibleRow(crypto, manifest.machine, stored) : undefined;
      if (row?.table === "principals") principals.push(row);
    }
  return accessDigest(etcdAccessOf(principals, []));
}
