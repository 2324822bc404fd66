import { existsSync } from "node:fs";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { metricOf } from "../../../core/base/metrics.ts";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import { isBackupPrincipal } from "../../../core/kv/watched-backups.ts";
import { accessDigest } from "../snapshot/etcd-access.ts";
import { endDryRun } from "./dry-run.ts";
import { fence } from "./fence.ts";
import { type Checked, hasWritesSince } from "./late-writes.ts";
import { asAdmin, FIRST_SLOT, type Journal, type Migration, type Origin, unsafe } from "./machine.ts";
import { withMachineLock } from "./machine-lock.ts";
import { endpointOf, type PlannedMember } from "./plan-file.ts";
import { startBackup, untilServing } from "./serving.ts";
import { saveTo } from "./to-etcd.ts";

const ANSWER_MS = 3_000;

export type Aborted =
  | { readonly outcome: "nothing_begun" | "door_open" }
  /** `lost` says what etcd lacks, or may lack. */
  | { readonly outcome: "given_up"; readonly kept: string | undefined; readonly lost: string | undefined };

/** Aborts an incomplete migration or rollback on this machine. Without `force`, it rejects if writes may be lost. */
export async function abortMigration(migration: Migration, force: boolean): Promise<Aborted> {
  const { machine } = migration;
  // Without the package, the directory to lock may be one that this user cannot create.
  if (!existsSync(machine.services.settingsDirectory)) return { outcome: "nothing_begun" };
  const wasRollingBack = machine.journal()?.stage === "closed";
  return withMachineLock(migration, async () => {
    const journal = machine.journal();
    // Another command has aborted the rollback meanwhile. This one must not go on to abort the migration itself.
    if (wasRollingBack && !(journal && "open" in journal)) return { outcome: "door_open" };
    return abort(migration, force);
  });
}

async function abort(migration: Migration, force: boolean): Promise<Aborted> {
  const { plan, machine } = migration;
  await endDryRun(machine);
  const journal = machine.journal();
  const hasEnded = journal?.stage === "returned" && !existsSync(machine.fileForEtcd());
  if (journal === undefined || hasEnded) return { outcome: "nothing_begun" };
  if (journal.stage === "returned")
    throw unsafe(
      "returned",
      "etcd has the data on this machine again: repeat kvadm migrate rollback on all machines, and then start etcd",
    );
  if (journal.stage === "closed") return reopen(migration, journal);
  let lost: string | undefined;
  /** The status of this machine's node at the check, if it is running. */
  let checked: Checked | undefined;
  if ("origin" in journal) {
    if (journal.plan !== plan.cluster_id && !force)
      throw unsafe(
        "other_move",
        "this machine was migrated with another plan: specify that one, so that kvd can be checked for new writes",
      );
    await asAdmin(plan, plan.members, async (client) => {
      const found = await survey(migration, client, journal.origin);
      const status = found.statuses.find(({ name }) => name === journal.member.name);
      checked = status && { ...status, access: journal.origin.access };
      lost = await writesSince(migration, client, journal, found);
    });
  } else if (await machine.hasAccepted())
    lost = "this node was started manually, so it may have writes that etcd's files lack";
  if (lost !== undefined && !force) throw wouldLose(lost);
  await machine.services.stopBackup();
  await machine.services.stopNode();
  // The node kept serving clients between the check and its stop.
  if (checked !== undefined && (await hasWritesSince(machine.dataDirectory(), checked, migration.job)))
    lost ??= "kvd received a write during the abort, which etcd's files may lack";
  if (lost !== undefined && !force) {
    await machine.services.startNode();
    await startBackup(migration, journal.member);
    throw wouldLose(lost);
  }
  // Once the data is set aside, a rerun could not tell that the node has accepted nothing.
  if ((await machine.hasAccepted()) === false) {
    const { member, settingsBefore } = journal;
    await machine.record({ plan: journal.plan, member, settingsBefore, stage: "restoring" });
  }
  const kept = await machine.retire(journal);
  await machine.record(undefined);
  return { outcome: "given_up", kept, lost };
}

function wouldLose(lost: string): Error {
  const message = `${lost}: kvadm migrate rollback copies all writes to etcd`;
  return hinted("loseWrites", unsafe("would_lose_writes", message));
}

/** The statuses of the reachable members, and the audited changes to principals if there is a leader. */
async function survey(migration: Migration, client: Client, origin: Origin) {
  const { members } = migration.plan;
  const limits = { timeoutMs: ANSWER_MS, signal: migration.job.signal };
  const orSilent = (error: unknown) => (error instanceof KvdError ? undefined : Promise.reject(error));
  // If there is a leader, this read ensures that a reachable member has applied every acknowledged write.
  const audit = await client.operator.audit({ ...limits, what: "key" }).catch(orSilent);
  const asked = await Promise.all(
    members.map(({ endpoint }) => client.status(endpointOf(endpoint), limits).catch(orSilent)),
  );
  const statuses = asked.flatMap((status) =>
    status && status.clusterId.toHex() === origin.clusterId ? status : [],
  );
  return { audit, statuses };
}

/** Undefined if kvd certainly has no write that etcd's files lack. */
async function writesSince(
  migration: Migration,
  client: Client,
  { member: own, origin }: { readonly member: PlannedMember; readonly origin: Origin },
  { audit, statuses }: Awaited<ReturnType<typeof survey>>,
): Promise<string | undefined> {
  const { members } = migration.plan;
  const writes = Math.max(origin.revision, ...statuses.map(({ revision }) => revision)) - origin.revision;
  if (writes > 0)
    return `kvd has accepted ${writes === 1 ? "a write" : `${writes} writes`} since revision ${origin.revision}, which etcd's files lack`;
  const isTrailWhole = statuses.every(({ measures }) => !metricOf(measures, "audit_dropped"));
  const changes = isTrailWhole ? audit?.entries.length : undefined;
  const lost = audit && statuses.length > 0 && (await accessChange(migration, client, origin, changes));
  if (lost) return lost;
  if (audit !== undefined && statuses.length > members.length / 2) return undefined;
  // Every member must accept the first entry before the cluster takes a write.
  const isOwnSilent = !statuses.some(({ name }) => name === own.name);
  if (statuses.some(({ end }) => end <= FIRST_SLOT)) return undefined;
  if (isOwnSilent && (await migration.machine.hasAccepted()) === false) return undefined;
  return "kvd has served clients and no quorum is reachable, so it may have writes that etcd's files lack, unless this command has succeeded on another machine";
}

/** Undefined if kvd has the users and roles that etcd had. `changes` is how many times they were changed, if that is known. */
async function accessChange(
  migration: Migration,
  client: Client,
  origin: Origin,
  changes: number | undefined,
): Promise<string | undefined> {
  try {
    const { principals } = await client.principals({ timeoutMs: ANSWER_MS, signal: migration.job.signal });
    // Each node adds a principal for its backup. If nothing else has happened, the abort needs no snapshot, and no room for one.
    if (changes === principals.filter(({ id, role }) => role === "backup" && isBackupPrincipal(id)).length)
      return undefined;
    const nothing = async () => undefined;
    const { access } = await saveTo(
      { write: nothing, finish: nothing, [Symbol.asyncDispose]: nothing },
      client,
      migration,
    );
    if (accessDigest(access) === origin.access) return undefined;
    return `users or roles ${origin.access ? "have" : "may have"} changed in kvd, which etcd's files lack`;
  } catch (error) {
    if (migration.job.signal.aborted || !(error instanceof KvdError || error instanceof ProgramError))
      throw error;
    return `kvd may have users or roles that etcd's files lack, and they cannot be compared (${error.message})`;
  }
}

async function reopen(
  migration: Migration,
  { open, member }: Extract<Journal, { open: unknown }>,
): Promise<Aborted> {
  const { machine } = migration;
  const key = migration.plan.is_encrypted ? { backup_key: machine.services.backupKey } : {};
  await fence(member);
  await machine.write(machine.fileForEtcd(), null);
  await machine.writeSettings(machine.settingsWith(open.settings, key));
  await machine.services.restartNode();
  await asAdmin(migration.plan, [member], (client) => untilServing(migration, client));
  await startBackup(migration, member);
  await machine.record(open.journal === null ? undefined : JSON.parse(open.journal));
  return { outcome: "door_open" };
}
