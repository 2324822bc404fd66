import { misuse } from "../../client/arguments/misuse.ts";
import type { RestoreStep } from "../../client/replies.ts";
import {
  DEFINITIONS,
  definitionOf,
  hasContents,
  NAMESPACES,
  namespaceOf,
  type ObjectName,
  pathOf,
} from "../objects/names.ts";
import { isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { type Candidate, candidateOf, type Owned, ownedOf, type RestoreMode } from "./candidate.ts";
import { Ownership } from "./ownership.ts";
import { keyOf, nameOf, namespacedKinds, type Registry } from "./registry.ts";

/** A plan keeps a `Candidate` in memory for each. */
const CANDIDATES_MAX = 500_000;

export interface Wish extends RestoreMode {
  readonly target: ObjectName;
  /** A lower limit for the objects that differ. */
  readonly objectsMax?: number;
}

/** Chooses the target, its contents and their dependants among the steps that would restore all keys. */
export async function choose(
  registry: Registry,
  steps: AsyncIterable<RestoreStep>,
  wish: Wish,
): Promise<readonly Candidate[]> {
  const { target } = wish;
  const all = await candidatesIn(registry, steps, wish);
  const ownership = new Ownership(all);
  const chosen = ownership.withDependants([
    ...all.filter(({ name }) => isPartOf(target, name)),
    ...(await livingFamilyOf(registry, target)).flatMap((uid) => ownership.dependantsOf(uid)),
  ]);
  await leaveHomeless(registry, chosen);
  const staysGone = (one: Candidate): boolean =>
    one.fate !== "changed" && (one.reason !== undefined || !chosen.has(one));
  ownership.withDependants(all.filter(staysGone), (one) => {
    const isOrphan = ownership.ownersOf(one).filter(staysGone).length === one.ownerUids.length;
    if (isOrphan) one.reason ??= "no_owner";
    return isOrphan;
  });
  return [...chosen];
}

async function candidatesIn(
  registry: Registry,
  steps: AsyncIterable<RestoreStep>,
  { target, objectsMax = CANDIDATES_MAX, ...mode }: Wish,
): Promise<readonly Candidate[]> {
  const namespace = namespaceOf(target);
  const candidates: Candidate[] = [];
  for await (const step of steps) {
    const name = nameOf(registry, step.difference.key);
    // No object owns one in another namespace.
    if (name === undefined || (namespace && name.namespace && name.namespace !== namespace)) continue;
    const candidate = candidateOf(name, step, mode);
    if (candidate !== undefined && candidates.push(candidate) > objectsMax)
      throw misuse(
        `more than ${objectsMax} objects differ from then; kvcli kube restore takes ${CANDIDATES_MAX}, and kvcli restore any number`,
      );
  }
  return candidates;
}

/**
 * The uids of the target and its dependants, as far as they exist. After an interrupted restore they are no candidates,
 * but they may own some. Only a namespace is searched for them, because the whole cluster would take too long.
 */
async function livingFamilyOf(registry: Registry, target: ObjectName): Promise<readonly string[]> {
  const { client, root, signal } = registry;
  const own = uidOf(objectIn((await client.get(keyOf(registry, target), { signal })).record));
  if (own === undefined) return [];
  if (target.namespace === undefined) return [own];
  const living: Owned[] = [];
  for await (const { folder } of namespacedKinds(registry))
    for await (const { record } of client.scan({ prefix: `${root}${folder}/${target.namespace}/`, signal })) {
      const owned = ownedOf(objectIn(record));
      if (owned.ownerUids.length > 0) living.push(owned);
    }
  return [...new Ownership(living).withDependants([{ uid: own, ownerUids: [] }])].flatMap(
    ({ uid }) => uid ?? [],
  );
}

function isPartOf(target: ObjectName, name: ObjectName): boolean {
  if (target.folder === NAMESPACES) return namespaceOf(name) === target.name;
  if (target.folder === DEFINITIONS && definitionOf(name.folder) === target.name) return true;
  return pathOf(name) === pathOf(target);
}

/** Leaves the objects whose namespace or definition neither exists nor comes back. */
async function leaveHomeless(registry: Registry, chosen: ReadonlySet<Candidate>): Promise<void> {
  const { client, root, signal } = registry;
  const homes = [...chosen].filter(({ name, reason }) => !reason && hasContents(name));
  const known = new Map(homes.map(({ name }) => [pathOf(name), true]));
  const lacks = async (folder: string, name: string | undefined): Promise<boolean> => {
    if (name === undefined) return false;
    const path = `${folder}/${name}`;
    if (!known.has(path)) {
      const { record } = await client.get(root + path, { signal });
      known.set(path, record !== undefined && !isTerminating(objectIn(record)));
    }
    return !known.get(path);
  };
  for (const one of chosen) {
    if (await lacks(NAMESPACES, one.name.namespace)) one.reason ??= "no_namespace";
    else if (await lacks(DEFINITIONS, definitionOf(one.name.folder))) one.reason ??= "no_definition";
  }
}
