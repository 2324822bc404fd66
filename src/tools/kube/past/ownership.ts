import { BOUNDS } from "../../../core/base/bounds.ts";
import { hasContents } from "../objects/names.ts";
import type { Candidate, Owned } from "./candidate.ts";

/** Approximate memory budget for values during a restore. */
export const HELD_BYTES_MAX = 16 * 1024 * 1024;

/** The ownership graph of a set of objects. */
export class Ownership<One extends Owned> {
  readonly #byUid = new Map<string | undefined, One>();
  readonly #dependants = new Map<string | undefined, One[]>();

  constructor(objects: readonly One[]) {
    for (const one of objects) {
      this.#byUid.set(one.uid, one);
      for (const uid of one.ownerUids)
        if (!this.#dependants.get(uid)?.push(one)) this.#dependants.set(uid, [one]);
    }
  }

  has(uid: string): boolean {
    return this.#byUid.has(uid);
  }

  ownersOf({ ownerUids }: One): readonly One[] {
    return ownerUids.flatMap((uid) => this.#byUid.get(uid) ?? []);
  }

  dependantsOf(uid: string | undefined): readonly One[] {
    return this.#dependants.get(uid) ?? [];
  }

  /** The objects, followed by their transitive dependents. `includes` is reevaluated for each added owner. */
  withDependants(owners: readonly One[], includes = (_: One) => true): ReadonlySet<One> {
    const family = new Set(owners);
    for (const { uid } of family)
      for (const dependant of this.dependantsOf(uid)) if (includes(dependant)) family.add(dependant);
    return family;
  }
}

/**
 * Divides objects into rounds, each of which is written before the next begins. No object precedes its owner, or the
 * garbage collector would delete it. An owner shares a transaction with its dependents if they fit, or its controller
 * would make new ones first. A volume that needs its claim comes last.
 */
export function roundsOf(all: readonly Candidate[]): readonly (readonly Candidate[])[] {
  const candidates = all.filter(({ guardingClaim }) => !guardingClaim);
  const ownership = new Ownership(candidates);
  const placed = new Set<Candidate>();
  const place = (one: Candidate): boolean => {
    const isDue = !placed.has(one) && ownership.ownersOf(one).every((owner) => placed.has(owner));
    if (isDue) placed.add(one);
    return isDue;
  };
  const familyOf = (one: Candidate) => (place(one) ? [[...ownership.withDependants([one], place)]] : []);
  const isAlone = (one: Candidate): boolean =>
    ownership.dependantsOf(one.uid).length === 0 && ownership.ownersOf(one).length === 0;
  const first = candidates
    .filter((one) => urgencyOf(one) > 0)
    .sort((left, right) => urgencyOf(right) - urgencyOf(left));
  return [
    ...inTransactions(first.flatMap(familyOf)),
    ...packed(candidates.filter(isAlone).filter(place), ({ bytes }) => bytes, HELD_BYTES_MAX),
    ...inTransactions(candidates.flatMap(familyOf)),
    // The remaining objects form an ownership cycle.
    ...inTransactions([candidates.filter((one) => !placed.has(one))]),
    ...inTransactions([all.filter(({ guardingClaim }) => guardingClaim)]),
  ];
}

/** Packs owners with their dependents, splitting them only if they exceed one transaction. */
function inTransactions(families: readonly (readonly Candidate[])[]): readonly (readonly Candidate[])[] {
  const pieces = families.flatMap((family) => packed(family, () => 1, BOUNDS.restoreBatchKeys.max));
  return packed(pieces, ({ length }) => length, BOUNDS.restoreBatchKeys.max).map((round) => round.flat());
}

/** Kubernetes immediately recreates a namespace's default account, and deletes tokens whose account is missing. */
function urgencyOf({ name }: Candidate): number {
  if (hasContents(name)) return 3;
  if (name.resource !== "serviceaccounts") return 0;
  return name.name === "default" ? 2 : 1;
}

/** Splits a list into batches of at most `weightMax`. An oversized item gets its own batch. */
export function packed<Item>(
  items: readonly Item[],
  weightOf: (item: Item) => number,
  weightMax: number,
): Item[][] {
  const runs: Item[][] = [];
  let weight = Number.POSITIVE_INFINITY;
  for (const item of items) {
    weight += weightOf(item);
    if (weight > weightMax) {
      runs.push([]);
      weight = weightOf(item);
    }
    runs.at(-1)?.push(item);
  }
  return runs;
}
