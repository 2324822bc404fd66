import { basename, dirname } from "node:path";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import type { Failure } from "../../core/base/errors.ts";
import type { Operation } from "../../core/kv/command.ts";
import { isBackupPrincipal } from "../../core/kv/watched-backups.ts";
import { readKeyFileAgain } from "../../system/io/key-file.ts";
import { formatToken, newToken, verifierOf } from "../../system/io/principal-token.ts";
import { pause } from "../../system/io/system-timers.ts";
import type { Log } from "../runtime/base/log.ts";
import { ownMember } from "../runtime/base/roster.ts";
import { backupPrincipalOf, removedBackupPrincipals } from "../runtime/members/backup-principal.ts";
import type { KvdNode } from "../runtime/node.ts";
import type { Config } from "../settings/config.ts";
import { replaceFile } from "../storage/directory/text-files.ts";
import type { Identity } from "../storage/storage.ts";

const RETRY_MS = 250;
const ATTEMPT_MS = 5_000;

/**
 * Creates a backup principal once the cluster is serving and writes its key, so that this machine needs no admin key. Does
 * nothing if the file already has a key for that principal, so a revocation stays in effect. Never rejects.
 */
export async function provideBackupKey(
  { backupKey: path }: Pick<Config, "backupKey">,
  identity: Identity,
  { node, log }: { readonly node: KvdNode; readonly log: Log },
): Promise<void> {
  if (path === undefined) return;
  const { clusterId, incarnation, joined } = identity;
  // 0.6.0 used this name for members that joined, too.
  const ofDisk = backupPrincipalOf({ id: identity.node, incarnation }, clusterId);
  const id = joined === undefined ? ofDisk : backupPrincipalOf(ownMember(identity), clusterId);
  if ([id, ofDisk].includes(readKeyFileAgain(path)?.id ?? "")) return;
  const token = newToken(id);
  try {
    await register(node, id, verifierOf(token));
    await revokeOrphans(node, clusterId);
    replaceFile(dirname(path), basename(path), `${formatToken(token)}\n`);
    log("info", "backup_key_written", { file: path, principal: id });
  } catch (error) {
    log("warning", "backup_key_not_written", {
      file: path,
      reason: error instanceof Error ? error.message : String(error),
    });
  }
}

/**
 * Returns a function that revokes the backup keys of removed members; call it whenever `KvdNode.news` changes. Every node does
 * this, because the client that asked for the removal may have been interrupted, and the leader may never have met the member.
 */
export function backupKeyRevoker(node: KvdNode): () => Promise<void> {
  const { memberRecords } = node;
  const exists = (id: string): boolean => node.principals().get(id)?.role === "backup";
  let removed = { changes: -1, ids: [] as readonly string[] };
  let isRevoking = false;
  return async () => {
    const { changes } = memberRecords.roster;
    if (changes !== removed.changes) removed = { changes, ids: removedBackupPrincipals(memberRecords) };
    if (isRevoking || !removed.ids.some(exists)) return;
    isRevoking = true;
    // The delay avoids reentering the node's loop, and spaces out retries.
    await pause(RETRY_MS);
    for (const id of removed.ids.filter(exists)) await settle(node, { kind: "principal-revoke", id });
    isRevoking = false;
  };
}

/** The principal may exist, from an earlier start or from an attempt whose answer was lost. */
async function register(node: KvdNode, id: string, verifier: Uint8Array): Promise<void> {
  const create = { kind: "principal-create", id, role: "backup", prefix: EMPTY_BYTES, verifier } as const;
  let failure = await settle(node, create);
  if (failure?.code === "principal_exists")
    failure = await settle(node, { kind: "principal-rotate", id, verifier, graceMs: 0 });
  if (failure !== undefined) throw new Error(failure.message);
}

/** A restored cluster still has the backup principals of the lost machines, and their keys can read everything. */
async function revokeOrphans(node: KvdNode, clusterId: Uint8Array): Promise<void> {
  const { members } = node.forEtcdApi();
  // A member whose disk is not in the membership may own any of them.
  if (members.some(({ incarnation }) => incarnation.length === 0)) return;
  const owned = members.map((member) => backupPrincipalOf(member, clusterId));
  const ids = node.groups.flatMap(({ state }) => state.machine.principals.entries().map(([id]) => id));
  // Every node does this, so another one may have been faster.
  for (const id of ids.filter((one) => isBackupPrincipal(one) && !owned.includes(one)))
    await settle(node, { kind: "principal-revoke", id });
}

/** Retries the operation until the cluster applies it or rejects it permanently. */
async function settle(node: KvdNode, operation: Operation): Promise<Failure | undefined> {
  for (;;) {
    const reply = await node.execute(operation, ATTEMPT_MS);
    if (reply.kind !== "failure") return undefined;
    const { retryable, outcome, code } = reply.failure;
    // A node that has just started may not know the cluster's time yet, so its deadline may have passed.
    if (!retryable && outcome !== "unknown" && code !== "expired") return reply.failure;
    await pause(RETRY_MS);
  }
}
