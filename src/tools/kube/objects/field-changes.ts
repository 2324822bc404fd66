import { generationOf, isSecret, masked } from "./stored-object.ts";
import { at, type Fields, isFields, listAt, type Tree, textAt } from "./tree.ts";

/** These change along with other fields and add no information. */
const BOOKKEEPING = ["managedFields", "generation", "resourceVersion"];
const ECHOES = /^(kubectl\.kubernetes\.io\/last-applied-|deployment\.kubernetes\.io\/)/;
/** In k3s, all components share one manager name. */
const SYSTEM_MANAGER =
  /^(kube-(apiserver|scheduler)|(kube|cloud)-controller-manager|kubelet|k3s|api-priority-and-fairness.*)$/;

/** Undefined means that the field is absent. */
export interface FieldChange {
  /** List items appear as `[NAME]`, or as `[INDEX]` if unnamed. */
  readonly path: readonly string[];
  readonly before: Tree | undefined;
  readonly after: Tree | undefined;
}

export function fieldChanges(before: Fields, after: Fields, showsSecrets = false): readonly FieldChange[] {
  const changes = compare({ path: [], before, after });
  if (showsSecrets || !(isSecret(before) || isSecret(after))) return changes;
  return changes.map(({ path, before, after }) => {
    return { path, before: before && masked(before, path), after: after && masked(after, path) };
  });
}

/** Whether the change affects the status, or an annotation that mirrors other fields. */
export function isNoise({ path: [top, part, name = ""] }: FieldChange): boolean {
  return top === "status" || (part === "annotations" && ECHOES.test(name));
}

function compare(change: FieldChange): readonly FieldChange[] {
  const { path, before = {}, after = {} } = change;
  if (before === after || (path[0] === "metadata" && BOOKKEEPING.includes(path[1] ?? ""))) return [];
  const [old, next] =
    Array.isArray(before) && Array.isArray(after) ? itemsOf(before, after) : [before, after];
  if (!isFields(old) || !isFields(next)) return [change];
  const names = [...new Set([...Object.keys(old), ...Object.keys(next)])];
  if (names.length === 0 && !(change.before && change.after)) return [change];
  return names.flatMap((name) =>
    compare({ path: [...path, name], before: at(old, name), after: at(next, name) }),
  );
}

/** Pairs the items of two lists by name, unless that would hide a duplicate or a change of order. */
function itemsOf(...lists: readonly (readonly Tree[])[]): readonly Fields[] {
  const nameOf = (item: Tree): string | undefined => textAt(item, "name") ?? textAt(item, "type");
  const names = lists.map((list) => new Set(list.flatMap((item) => nameOf(item) ?? [])));
  const orders = names.map((own) => [...own].filter((name) => names.every((set) => set.has(name))).join());
  const isNamed = orders[0] === orders[1] && lists.every(({ length }, side) => names[side]?.size === length);
  return lists.map((list) =>
    Object.fromEntries(list.map((item, index) => [`[${isNamed ? nameOf(item) : index}]`, item])),
  );
}

/** The field manager that made a change, if it can be determined unambiguously. */
export function managerOf(
  before: Fields | undefined,
  after: Fields,
  changes: readonly FieldChange[],
): string | undefined {
  if (isOlder(after, before)) return undefined;
  const stampOf = (entry: Tree): string =>
    ["manager", "subresource", "time"].map((name) => textAt(entry, name)).join();
  const known = new Set(listAt(before, "metadata", "managedFields").map(stampOf));
  const entries = listAt(after, "metadata", "managedFields");
  const renewed = entries.filter((entry) => !known.has(stampOf(entry)));
  // No entry may look new: times have whole seconds, and an entry for `scale` has no time. Then use the owner of the changed fields.
  const suspects =
    renewed.length > 0 ? renewed : entries.filter((entry) => changes.some((change) => owns(entry, change)));
  const [manager, ...others] = new Set(suspects.map((entry) => textAt(entry, "manager")));
  return others.length === 0 ? manager : undefined;
}

/** Whether this field manager is a Kubernetes component. */
export function isSystemManager(manager: string | undefined): boolean {
  return SYSTEM_MANAGER.test(manager ?? "");
}

/** A restore writes an older state, whose field managers did not make that change. */
function isOlder(object: Fields, other: Fields | undefined): boolean {
  const lastTimeOf = (one?: Fields): string =>
    listAt(one, "metadata", "managedFields")
      .map((entry) => textAt(entry, "time") ?? "")
      .sort()
      .at(-1) ?? "";
  return generationOf(object) < generationOf(other) || lastTimeOf(object) < lastTimeOf(other);
}

function owns(entry: Tree, { path, after }: FieldChange): boolean {
  const item = path.findIndex((name) => name.startsWith("["));
  const names = (item === -1 ? path : path.slice(0, item)).map((name) => `f:${name}`);
  return after !== undefined && at(entry, "fieldsV1", ...names) !== undefined;
}
