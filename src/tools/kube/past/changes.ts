import type { Write } from "../../history/writes.ts";
import {
  type FieldChange,
  fieldChanges,
  isNoise,
  isSystemManager,
  managerOf,
} from "../objects/field-changes.ts";
import { type ObjectName, PODS } from "../objects/names.ts";
import { isTerminating, readStored } from "../objects/stored-object.ts";
import { type Fields, textAt } from "../objects/tree.ts";
import { hasController, isRemade, type Owned, ownedOf } from "./candidate.ts";

/** Controllers delete these routinely, and users rarely do. */
const SHORT_LIVED = ["pods", "replicasets", "controllerrevisions", "jobs"];

/** A change to an object, from a single write or between two states. */
export interface ObjectChange extends Owned {
  readonly name: ObjectName;
  /** The canonical Kubernetes spelling. Undefined if the value cannot be read. */
  readonly kind: string | undefined;
  /** An object is `terminating` from the request to delete it until its finalizers are done. */
  readonly what: "created" | "changed" | "terminating" | "deleted" | "restored";
  readonly manager: string | undefined;
  /** Empty unless it existed before and after. */
  readonly fields: readonly FieldChange[];
  /** Why the fields cannot be compared. */
  readonly flaw: string | undefined;
  /** Whether Kubernetes derives this object from others. */
  readonly isDerived: boolean;
  /** Whether a controller made the change, judging by the object. */
  readonly isRoutine: boolean;
}

export interface Telling {
  /** Includes status changes. */
  readonly isAll: boolean;
  readonly showsSecrets: boolean;
}

/** Undefined for a change that is only noise. */
export function changeOf(
  name: ObjectName,
  { previous, value }: Pick<Write, "previous" | "value">,
  how: Telling,
): ObjectChange | undefined {
  const [old, next] = [readStored(previous), readStored(value)];
  const [before, after] = [old?.object, next?.object];
  const object = after ?? before;
  const isDerived = isRemade(name, object) || (hasController(object) && SHORT_LIVED.includes(name.resource));
  const head = {
    name,
    isDerived,
    kind: textAt(object, "kind"),
    ...ownedOf(object),
    manager: undefined,
    fields: [],
    flaw: undefined,
  };
  // The kubelet finishes the deletion of a Pod, even after its namespace was rescued.
  const wasStopping = name.resource === PODS && isTerminating(before);
  if (value === undefined || (isTerminating(after) && before !== undefined && !isTerminating(before))) {
    return {
      ...head,
      what: value === undefined ? "deleted" : "terminating",
      isRoutine: isDerived || wasStopping,
    };
  }
  const what = previous === undefined ? "created" : "changed";
  if (!after || (previous && !before))
    return { ...head, what, flaw: next?.flaw ?? old?.flaw, isRoutine: isDerived };
  const fields = before
    ? fieldChanges(before, after, how.showsSecrets).filter((field) => how.isAll || !isNoise(field))
    : [];
  if (before && fields.length === 0 && !how.isAll) return undefined;
  const change = { ...head, what, fields, manager: managerOf(before, after, fields) } as const;
  return { ...change, isRoutine: isByController(change, after) };
}

export function isPersonsTool(manager: string | undefined): boolean {
  return /^(kubectl|helm)/.test(manager ?? "");
}

function isByController(
  { name, what, manager, fields }: Omit<ObjectChange, "isRoutine">,
  object: Fields,
): boolean {
  if (isPersonsTool(manager)) return false;
  if (isSystemManager(manager) || hasController(object) || isRemade(name, object)) return true;
  if (what === "changed") return fields.every(({ path }) => /^(finalizers$|deletion)/.test(path[1] ?? ""));
  // A new ServiceAccount has no fields, and therefore no field manager.
  return (
    name.resource === "serviceaccounts" &&
    !manager &&
    (name.name === "default" || name.namespace === "kube-system")
  );
}
