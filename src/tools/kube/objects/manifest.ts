import { type Fields, listAt, textAt, without } from "./tree.ts";

const ASSIGNED_METADATA = ["uid", "resourceVersion", "generation", "creationTimestamp", "ownerReferences"];

/** Strips server-assigned fields so that `kubectl apply` can create the object. */
export function manifestOf(object: Fields): Fields {
  const assigned = [
    ["status"],
    ...ASSIGNED_METADATA.map((name) => ["metadata", name]),
    ...assignedTo(object),
  ];
  return assigned.reduce(without, object);
}

/** Whether this is an unmodified default ServiceAccount. kubectl would race with the controller to create it. */
export function isPlainDefaultAccount(object: Fields): boolean {
  const isDefault =
    textAt(object, "kind") === "ServiceAccount" && textAt(object, "metadata", "name") === "default";
  return isDefault && listAt(object, "metadata", "managedFields").length === 0;
}

function assignedTo(object: Fields): readonly (readonly string[])[] {
  switch (`${textAt(object, "apiVersion")} ${textAt(object, "kind")}`) {
    case "v1 Service":
      if (textAt(object, "spec", "clusterIP") === "None") return [];
      return ["clusterIP", "clusterIPs"].map((name) => ["spec", name]);
    case "v1 PersistentVolume":
      // A deleted claim's uid would cause the volume to be released, and possibly erased.
      return ["uid", "resourceVersion"].map((name) => ["spec", "claimRef", name]);
    case "v1 PersistentVolumeClaim":
      return [["metadata", "annotations", "pv.kubernetes.io/bind-completed"]];
    case "batch/v1 Job":
      return ["controller-uid", "batch.kubernetes.io/controller-uid"].flatMap((label) => [
        ["metadata", "labels", label],
        ["spec", "selector", "matchLabels", label],
        ["spec", "template", "metadata", "labels", label],
      ]);
    default:
      return [];
  }
}
