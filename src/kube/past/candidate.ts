import type { RestoreStep } from "../../client/replies.ts";
import { haveSameValue } from "../../kv/history/past-differences.ts";
import { fieldChanges, isNoise } from "../objects/field-changes.ts";
import { manifestOf } from "../objects/manifest.ts";
import { isTransient, type ObjectName, SERVICES } from "../objects/names.ts";
import { firstFieldLines } from "../objects/object-text.ts";
import { isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { at, type Fields, listAt, textAt } from "../objects/tree.ts";

/** Why a restore leaves an object as it is. */
export const REASONS = {
  remade: "Kubernetes makes it anew",
  exists: "it exists, and keeps its newer state",
  replaced: "another object has its name now",
  terminating: "it was already being deleted then",
  no_owner: "its owner is gone, so Kubernetes would delete it again",
  no_namespace: "its namespace is deleted; restore that first",
  no_definition: "the definition of its kind is deleted; restore that first",
  leased: "it belongs to a lease",
  changed: "it has changed since the plan",
} as const;
export type Reason = keyof typeof REASONS;

export const NODE_PORT = "node port";

/** These objects record their node or volume, which an older state would make them forget. */
const BOUND_FOLDERS = ["pods", "persistentvolumeclaims", "persistentvolumes"];

export interface RestoreMode {
  /** Whether an object that still exists gets its old state too. */
  readonly rollsBack: boolean;
  /** Whether the objects go to `kubectl apply`, without their uids and addresses. */
  readonly asManifests?: boolean;
}

export interface Owned {
  /** Undefined if its value cannot be read. */
  readonly uid: string | undefined;
  readonly ownerUids: readonly string[];
}

/** What a plan remembers of an object that differs from its past. It holds no value, because there may be many. */
export interface Candidate extends Owned {
  readonly name: ObjectName;
  /** What has become of it since. */
  readonly fate: "deleted" | "terminating" | "changed" | "replaced";
  /** Undefined if it is to be put back. */
  reason: Reason | undefined;
  readonly bytes: number;
  /** The first fields that the restore changes in an object that exists, as lines. */
  readonly fields: readonly string[];
  /** The addresses and ports of a Service. */
  readonly addresses: readonly string[];
  /** The volume of a claim. */
  readonly volume: string | undefined;
}

/** Undefined if there is nothing to put back: the object is new, or only its status differs. */
export function candidateOf(name: ObjectName, step: RestoreStep, mode: RestoreMode): Candidate | undefined {
  const { before, after } = step.difference;
  if (before === undefined || haveSameValue(before, after)) return undefined;
  const [old, now] = [objectIn(before), objectIn(after)];
  const fate = after === undefined ? "deleted" : fateOf(old, now);
  const changes = fate === "changed" && old && now ? fieldChanges(now, old) : undefined;
  if (changes?.every(isNoise) && !isTerminating(old)) return undefined;
  const reason = reasonToLeave(name, old, fate, mode) ?? (step.action === "leave" ? "leased" : undefined);
  const fields = reason === undefined ? (changes ?? []).filter((change) => !isNoise(change)) : [];
  return {
    name,
    fate,
    reason,
    ...ownedOf(old),
    bytes: before.value.length + (after?.value.length ?? 0),
    fields: firstFieldLines(fields),
    addresses: name.folder === SERVICES ? addressesOf(old && mode.asManifests ? manifestOf(old) : old) : [],
    volume: textAt(old, "spec", "volumeName"),
  };
}

export function ownedOf(object: Fields | undefined): Owned {
  const owners = listAt(object, "metadata", "ownerReferences");
  return { uid: uidOf(object), ownerUids: owners.flatMap((owner) => textAt(owner, "uid") ?? []) };
}

function fateOf(old: Fields | undefined, now: Fields | undefined): Candidate["fate"] {
  if (old && now && uidOf(old) !== uidOf(now)) return "replaced";
  return isTerminating(now) ? "terminating" : "changed";
}

function reasonToLeave(
  name: ObjectName,
  old: Fields | undefined,
  fate: Candidate["fate"],
  { rollsBack, asManifests }: RestoreMode,
): Reason | undefined {
  if (isRemade(name, old)) return "remade";
  if (isTerminating(old)) return "terminating";
  const mayRollBack = rollsBack && !hasController(old) && !BOUND_FOLDERS.includes(name.folder);
  if (fate === "replaced") return mayRollBack && asManifests ? undefined : fate;
  return fate === "changed" && !mayRollBack ? "exists" : undefined;
}

/** Other dependants come back, because they hold something: a ReplicaSet an earlier rollout, a Secret a password. */
function isRemade({ folder, name }: ObjectName, object: Fields | undefined): boolean {
  if (folder === "pods" || folder === "endpointslices") return hasController(object);
  if (folder === "configmaps") return name === "kube-root-ca.crt";
  if (folder !== "services/endpoints") return isTransient(folder);
  const managers = listAt(object, "metadata", "managedFields").map((entry) => at(entry, "manager"));
  return managers.includes("kube-controller-manager");
}

export function hasController(object: Fields | undefined): boolean {
  return listAt(object, "metadata", "ownerReferences").some((owner) => at(owner, "controller") === true);
}

/** What no two Services may share, such as `address 10.96.0.7` and `node port 30080`. */
export function addressesOf(service: Fields | undefined): readonly string[] {
  const spec = at(service, "spec");
  const ports = [
    at(spec, "healthCheckNodePort"),
    ...listAt(spec, "ports").map((port) => at(port, "nodePort")),
  ];
  return [
    ...listAt(spec, "clusterIPs").flatMap((ip) =>
      typeof ip === "string" && ip !== "None" ? `address ${ip}` : [],
    ),
    ...new Set(ports.flatMap((port) => (typeof port === "number" ? `${NODE_PORT} ${port}` : []))),
  ];
}
