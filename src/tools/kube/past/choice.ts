import { misuse } from "../../../client/arguments/misuse.ts";
import type { RestoreStep } from "../../../client/replies.ts";
import { helmRecordOf, isUninstalled } from "../objects/helm.ts";
import { DEFINITIONS, definitionOf, hasContents, isPlainData, NAMESPACES, pathOf } from "../objects/names.ts";
import { isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import {
  type Candidate,
  candidateOf,
  type Owned,
  ownedOf,
  type RestoreMode,
  type Risk,
} from "./candidate.ts";
import { leaveUnclaimed } from "./erasure.ts";
import { Ownership } from "./ownership.ts";
import { goneOwnersOf, nameOf, namespacedKinds, objectsOf, type Registry, recordOf } from "./registry.ts";
import { Risks } from "./risks.ts";
import type { Scope } from "./scope.ts";

/** A plan keeps a `Candidate` in memory for each. */
const CANDIDATES_MAX = 500_000;
/** The garbage collector deletes the dependents of an object within this time. */
const COLLECTION_MS = 300_000;

const SEALED_RECORD: Risk = {
  code: "encrypted",
  text: "Helm has since updated it, but it is encrypted; if helm status says uninstalled or uninstalling, run helm rollback with the last revision",
};

export interface Wish extends RestoreMode {
  readonly scope: Scope;
  /** Also writes risky objects. */
  readonly isForced?: boolean;
  /** Lowers the limit on the number of differing objects. */
  readonly objectsMax?: number;
}

export interface Choice {
  readonly chosen: readonly Candidate[];
  /** Whether any object in the scope existed at the restore point and has since changed. */
  readonly hasFound: boolean;
  /** Finds reasons to skip objects based on the rest of the cluster. Calling it again finds any new ones. */
  review(registry: Registry): Promise<void>;
}

/** Filters the steps of a full restore down to the objects in scope and their dependents. */
export async function choose(
  registry: Registry,
  steps: AsyncIterable<RestoreStep>,
  wish: Wish,
): Promise<Choice> {
  const risks = new Risks();
  const { all, meant } = await candidatesIn(registry, steps, wish, risks);
  const ownership = new Ownership(all);
  const family = ownership.withDependants([
    ...meant,
    ...(await livingFamilyOf(registry, wish.scope)).flatMap((uid) => ownership.dependantsOf(uid)),
  ]);
  const chosen = [...family, ...possibleDependants(all, family, wish.scope)];
  const staysGone = (one: Candidate): boolean =>
    one.fate !== "changed" && (one.reason !== undefined || !family.has(one));
  const review = async (current: Registry): Promise<void> => {
    if (!wish.isForced && !wish.asManifests) await risks.raise(current, chosen);
    await leaveHomeless(current, chosen);
    // An owner deleted before that point in time is unchanged, so it is not a candidate. Manifests need no owner.
    const longGone = await goneOwnersOf(current, wish.asManifests ? [] : otherOwnersOf(chosen, ownership));
    const leaveOrphan = (one: Candidate): boolean => {
      const gone = [
        ...ownership.ownersOf(one).filter(staysGone),
        ...one.ownerUids.filter((uid) => longGone.has(uid)),
      ];
      const isOrphan = gone.length === one.ownerUids.length;
      if (isOrphan) one.reason ??= "no_owner";
      return isOrphan;
    };
    for (const uid of longGone) for (const one of ownership.dependantsOf(uid)) leaveOrphan(one);
    ownership.withDependants(all.filter(staysGone), leaveOrphan);
    if (!wish.asManifests) await leaveUnclaimed(current, chosen);
  };
  return { chosen, hasFound: meant.length > 0, review };
}

/** The owners of the objects to restore, excluding those that are candidates themselves. */
function otherOwnersOf(chosen: readonly Candidate[], ownership: Ownership<Candidate>) {
  return chosen.flatMap(({ reason, owners, name: { namespace } }) =>
    owners.flatMap((owner) => (reason || ownership.has(owner.uid) ? [] : { ...owner, namespace })),
  );
}

async function candidatesIn(
  registry: Registry,
  steps: AsyncIterable<RestoreStep>,
  { scope, objectsMax, ...mode }: Wish,
  risks: Risks,
): Promise<Record<"all" | "meant", readonly Candidate[]>> {
  const [all, meant]: [Candidate[], Candidate[]] = [[], []];
  for await (const { action, difference } of steps) {
    const name = nameOf(registry, difference.key);
    if (name === undefined) continue;
    risks.note(name, difference);
    // Owner references cannot cross namespaces.
    if (scope.namespace && name.namespace && name.namespace !== scope.namespace) continue;
    // An uninstall that failed or kept its history only marks the release record.
    const record = helmRecordOf(name) && difference.after;
    const isSealed = record !== undefined && scope.release !== undefined && objectIn(record) === undefined;
    const rollsBack =
      mode.rollsBack || isUninstalled(name, objectIn(record)) || (isSealed && mode.isForced === true);
    const candidate = candidateOf(name, difference, { ...mode, rollsBack });
    if (candidate === undefined) continue;
    if (isSealed && candidate.reason === "exists") candidate.reason = SEALED_RECORD;
    if (action === "leave") candidate.reason ??= "leased";
    refuseTooMany(all.push(candidate), objectsMax);
    if (scope.has(name, scope.readsValues ? objectIn(difference.before) : undefined)) meant.push(candidate);
  }
  return { all, meant };
}

export function refuseTooMany(count: number, objectsMax = CANDIDATES_MAX): void {
  if (count > objectsMax)
    throw misuse(
      `more than ${objectsMax} objects have changed since that time; kvcli kube restore handles ${CANDIDATES_MAX} at a time (docs/guides/kubernetes-undo.md, Very large restores)`,
    );
}

/** The encrypted objects that were deleted along with the chosen ones. kvd cannot read their owners and labels. */
function possibleDependants(
  all: readonly Candidate[],
  family: ReadonlySet<Candidate>,
  scope: Scope,
): readonly Candidate[] {
  const mayOwn = ({ name: { resource }, fate }: Candidate): boolean =>
    fate === "deleted" && (scope.readsValues || !(isPlainData(resource) || resource === NAMESPACES));
  const lastMs = new Map<string | undefined, number>();
  for (const { name, changedMs = Number.POSITIVE_INFINITY } of [...family].filter(mayOwn))
    lastMs.set(name.namespace, Math.max(lastMs.get(name.namespace) ?? 0, changedMs + COLLECTION_MS));
  const suspects = all.filter((one) => {
    const untilMs = lastMs.get(one.name.namespace) ?? lastMs.get(undefined) ?? -1;
    const isUnknown = one.old.encryptionKey !== undefined && one.fate === "deleted" && !one.reason;
    return isUnknown && !family.has(one) && (one.changedMs ?? 0) <= untilMs;
  });
  const text =
    "it was deleted at that time too, but is encrypted, so kvd cannot determine whether it is related; restore it by name";
  for (const one of suspects) one.reason = { code: "unknown_owner", text };
  return suspects;
}

/**
 * The uids of the targets and dependents that exist. After an interrupted restore they are not candidates, but may own
 * some. Only their namespace is searched, because scanning the whole cluster would be too slow.
 */
async function livingFamilyOf(registry: Registry, { targets }: Scope): Promise<readonly string[]> {
  const owners: Owned[] = [];
  let namespace: string | undefined;
  for (const target of targets) {
    const uid = uidOf(objectIn(await recordOf(registry, target)));
    if (uid === undefined) continue;
    owners.push({ uid, ownerUids: [] });
    namespace ??= target.namespace;
  }
  const living: Owned[] = [];
  for await (const { resource } of namespace === undefined ? [] : namespacedKinds(registry))
    for await (const { record } of objectsOf(registry, { resource, namespace })) {
      const owned = ownedOf(objectIn(record));
      if (owned.ownerUids.length > 0) living.push(owned);
    }
  return [...new Ownership(living).withDependants(owners)].flatMap(({ uid }) => uid ?? []);
}

/** Skips objects whose namespace or definition does not exist and is not being restored. */
export async function leaveHomeless(registry: Registry, chosen: readonly Candidate[]): Promise<void> {
  const homes = chosen.filter(({ name, reason }) => !reason && hasContents(name));
  const known = new Map(homes.map(({ name }) => [pathOf(name), true]));
  const lacks = async (resource: string, name: string | undefined): Promise<boolean> => {
    if (name === undefined) return false;
    const home = { resource, namespace: undefined, name };
    if (!known.has(pathOf(home))) {
      const record = await recordOf(registry, home);
      known.set(pathOf(home), record !== undefined && !isTerminating(objectIn(record)));
    }
    return !known.get(pathOf(home));
  };
  for (const one of chosen.filter(({ fate }) => fate !== "created")) {
    if (await lacks(NAMESPACES, one.name.namespace)) one.reason ??= "no_namespace";
    else if (await lacks(DEFINITIONS, definitionOf(one.name.resource))) one.reason ??= "no_definition";
  }
}
