// Helm keeps a record of each revision of a release, in a Secret or ConfigMap. A label of the record has its status.
// `helm uninstall` writes the status `uninstalling` before each hook, and once more before it deletes the objects. At the
// end it deletes the records, or with `--keep-history` writes `uninstalled`.
import { isPlainData, type ObjectName } from "./names.ts";
import { type Fields, textAt } from "./tree.ts";

export interface HelmRecord {
  readonly release: string;
  readonly revision: number;
}

/** Undefined unless the name identifies a release record. */
export function helmRecordOf({ resource, name }: ObjectName): HelmRecord | undefined {
  const [, release, revision] = /^sh\.helm\.release\.v1\.(.+)\.v(\d+)$/.exec(name) ?? [];
  return release !== undefined && isPlainData(resource) ? { release, revision: Number(revision) } : undefined;
}

/** Undefined unless the object is a release record. */
export function helmStatusOf(name: ObjectName, object: Fields | undefined): string | undefined {
  return helmRecordOf(name) && textAt(object, "metadata", "labels", "status");
}

/** Whether the object is a release record whose uninstall has started or finished. */
export function isUninstalled(name: ObjectName, object: Fields | undefined): boolean {
  return /^uninstall(ing|ed)$/.test(helmStatusOf(name, object) ?? "");
}

/** The events at which Helm creates this object, such as `pre-delete`. Undefined unless it is a hook. */
export function hookEventsOf(object: Fields | undefined): string | undefined {
  return textAt(object, "metadata", "annotations", "helm.sh/hook");
}
