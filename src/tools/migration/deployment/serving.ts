import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import type { Client } from "../../../client/client.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { ticks } from "../../../system/io/system-timers.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { asAdmin, type Migration, type Origin, unsafe } from "./machine.ts";
import { endpointOf, type PlannedMember } from "./plan-file.ts";
import { accepts } from "./questions.ts";

const LOOK_EVERY_MS = 100;
const PAGE_MS = 30_000;
const ANSWER_MS = 1_000;

/** An ordered hash of keys, values and revisions. */
export async function digestOf(
  items: AsyncIterable<{
    readonly key: Uint8Array;
    readonly value: Uint8Array;
    readonly modRevision: number;
  }>,
): Promise<string> {
  const hash = createHash("sha256");
  for await (const { key, value, modRevision } of items)
    hash.update(`${key.length} ${value.length} ${modRevision} `).update(key).update(value);
  return hash.digest("hex");
}

/** Polls `look` until it returns true. Until then, `look` describes what is pending or rejects with a KvdError. */
async function until(
  { job, waitMsMax, machine }: Migration,
  look: () => Promise<true | string>,
): Promise<void> {
  let missing: true | string = "";
  for await (const _ of ticks({ everyMs: LOOK_EVERY_MS, forMs: waitMsMax, signal: job.signal })) {
    missing = await look().catch((error: unknown) =>
      error instanceof KvdError ? error.message : Promise.reject(error),
    );
    if (missing === true) return;
    const lastWords = machine.services.lastWords();
    if (lastWords !== undefined)
      throw new ProgramError(`the node exited: ${lastWords}`, {
        reason: "notApplied",
        code: "not_serving",
      });
    job.onProgress(undefined, "waiting for kvd to start serving");
  }
  const message = `after ${showDuration(waitMsMax)}, ${missing}; ${machine.services.logAdvice}, and make sure that the members can reach each other's UDP port`;
  throw new ProgramError(message, { reason: "notApplied", code: "not_serving" });
}

/** Waits until a linearizable read succeeds. */
export function untilServing(migration: Migration, client: Client): Promise<void> {
  const limits = { timeoutMs: ANSWER_MS, signal: migration.job.signal };
  return until(migration, () => client.get("kvadm move", limits).then(() => true));
}

/**
 * Starts the node, and verifies that its data matches etcd's file and that its etcd listener is open. Bootstrap requires
 * all members, and the cluster id depends on the file, so this also proves that all started from the same file. Resolves
 * to the `performance.now` time at which the etcd listener began serving.
 */
export async function startVerified(
  migration: Migration,
  member: PlannedMember,
  origin: Origin,
): Promise<number> {
  await migration.machine.services.startNode();
  return asAdmin(migration.plan, [member], async (client) => {
    await untilOpen(migration, client, member, origin);
    const servedMs = performance.now();
    await compareKeys(migration, client, member, origin);
    return servedMs;
  });
}

async function untilOpen(
  migration: Migration,
  client: Client,
  member: PlannedMember,
  origin: Origin,
): Promise<void> {
  const { signal } = migration.job;
  const endpoint = endpointOf(member.endpoint);
  await untilServing(migration, client);
  const { clusterId } = await client.status(endpoint, { signal });
  if (clusterId.toHex() !== origin.clusterId)
    throw unsafe("foreign", `a node from another cluster is listening at ${member.endpoint}`);
  const listener = endpointOf(member.settings["etcd.listen"] ?? "");
  await until(
    migration,
    async () => (await accepts(listener)) || `the etcd listener on port ${listener.port} is closed`,
  );
}

async function compareKeys(
  migration: Migration,
  client: Client,
  member: PlannedMember,
  origin: Origin,
): Promise<void> {
  const { signal } = migration.job;
  migration.job.onProgress(undefined, "kvd is serving; comparing its keys with etcd's");
  try {
    // A store that was never written to has no readable revision.
    if (origin.keys === 0 || (await digestOf(itemsAt(client, origin.revision, signal))) === origin.digest)
      return;
  } catch (error) {
    if (!(error instanceof KvdError && error.failure.code === "compacted")) throw error;
    return migration.job.onNote(
      `the keys were not compared, because the history no longer has revision ${origin.revision}`,
    );
  }
  const message = `the keys of ${member.name} at revision ${origin.revision} differ from those of etcd's file: check its disk`;
  throw new ProgramError(message, { reason: "unhealthy", code: "differs" });
}

async function* itemsAt(client: Client, revision: number, signal: AbortSignal) {
  for await (const { key, record } of client.scan({ revision, signal, timeoutMs: PAGE_MS }))
    yield { key, ...record };
}

/** An encrypted node writes the backup key as soon as it is ready. */
export async function startBackup(migration: Migration, member: PlannedMember): Promise<void> {
  const { services } = migration.machine;
  const keyFile = migration.plan.is_encrypted ? services.backupKey : undefined;
  await until(
    migration,
    async () => keyFile === undefined || existsSync(keyFile) || `the node has not written '${keyFile}'`,
  );
  await services.startBackup(member.endpoint, keyFile);
}
