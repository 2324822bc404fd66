// Kubernetes erases a volume as soon as its claim is missing, unless the reclaim policy is Retain. kvd cannot recover
// the files, so even a forced restore must never leave such a volume without its claim.
import { misuse } from "../../../client/arguments/misuse.ts";
import { CLAIMS, fullLabelOf, homesOf, pathOf, VOLUMES } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { type Candidate, guardingClaimOf, ownedOf } from "./candidate.ts";
import { objectsOf, type Registry, recordOf } from "./registry.ts";

const RETAIN = `'{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'`;

/** Skips each volume whose claim does not exist and is not being restored with it. */
export async function leaveUnclaimed(registry: Registry, chosen: readonly Candidate[]): Promise<void> {
  const puts = chosen.filter(({ reason, fate }) => reason === undefined && fate !== "created");
  const returning = new Set(puts.flatMap(({ name, uid }) => (name.resource === CLAIMS ? [uid] : [])));
  for (const volume of puts) {
    const claim = volume.guardingClaim;
    if (claim === undefined || returning.has(claim.uid)) continue;
    const record = await recordOf(registry, claim);
    const isOwn = (uidOf(objectIn(record)) ?? claim.uid) === claim.uid;
    if (record !== undefined && isOwn && !isTerminating(objectIn(record))) continue;
    const label = visible(fullLabelOf(claim));
    volume.reason = {
      code: "would_erase",
      text: "Kubernetes would erase its files, because its claim is deleted",
      remedy: ({ manifests }) =>
        isOwn ? `restore ${label} first` : `to give it to the new ${label}, apply the output of ${manifests}`,
    };
  }
}

/** Throws `bad_request` if deleting these objects would cascade to such a volume's claim. */
export async function refuseErasure(registry: Registry, deletions: readonly Candidate[]): Promise<void> {
  if (deletions.length === 0) return;
  const paths = new Set(deletions.map(({ name }) => pathOf(name)));
  const uids = new Set(deletions.map(({ uid }) => uid));
  for await (const { name, record } of objectsOf(registry, { resource: VOLUMES })) {
    const claim = guardingClaimOf(objectIn(record));
    if (claim === undefined) continue;
    const isErased =
      [pathOf(claim), ...homesOf(claim)].some((path) => paths.has(path)) ||
      ownedOf(objectIn(await recordOf(registry, claim))).ownerUids.some((uid) => uids.has(uid));
    if (!isErased) continue;
    const problem = `this would delete ${fullLabelOf(claim)}, and Kubernetes would then erase its volume`;
    throw misuse(
      visible(`${problem}; to keep the files, first run kubectl patch pv ${name.name} -p ${RETAIN}`),
    );
  }
}
