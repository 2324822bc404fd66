import { equalBytes } from "../../../core/base/bytes.ts";
import { fieldChanges, isNoise } from "../objects/field-changes.ts";
import { firstFixed } from "../objects/fixed-fields.ts";
import { helmRecordOf, helmStatusOf } from "../objects/helm.ts";
import { manifestOf } from "../objects/manifest.ts";
import {
  API_SERVICES,
  CLAIMS,
  isTransient,
  NAMESPACES,
  namespaceOf,
  type ObjectName,
  PODS,
  SERVICES,
  VOLUMES,
} from "../objects/names.ts";
import { firstFieldLines } from "../objects/object-text.ts";
import { isSamePod, needsNewUid } from "../objects/pod-uid.ts";
import {
  encryptionKeyOf,
  hasEnded,
  hasFailed,
  isTerminating,
  objectIn,
  uidOf,
} from "../objects/stored-object.ts";
import { at, type Fields, listAt, textAt, textsAt } from "../objects/tree.ts";
import { restoredValue } from "../objects/update.ts";
import { type Reference, referenceOf } from "./registry.ts";

/** The reason a restore skips an object. */
const REASONS = {
  remade: "Kubernetes recreates it",
  exists: "it exists, and keeps its newer state",
  replaced: "its name is now used by another object",
  terminating: "it was already being deleted at that time",
  stopping: "the Pod is still stopping; repeat this restore once it is gone",
  no_owner:
    "its owner no longer exists, so Kubernetes would delete it again; restore the owner, or choose a time when it had no owner",
  no_namespace: "its namespace is deleted; restore that first",
  no_definition: "its CustomResourceDefinition is deleted; restore that first",
  leased: "it belongs to a lease",
  changed: "it has changed since the plan",
  edited: "it has been modified since that restore",
  in_use: "Kubernetes would also delete objects that were created or modified since that restore",
} as const;

/** Why the API server might not read or accept an object, or why it would do harm. `text` has the details. */
export interface Risk {
  readonly code:
    | "unknown_key"
    | "unknown_version"
    | "unknown_encoding"
    | "encrypted"
    | "fixed_field"
    | "unknown_owner"
    | "would_erase"
    | "reinstalled";
  readonly text: string;
  /** The fix, if it requires another restore. */
  readonly remedy?: (words: RemedyWords) => string;
}

/** The option names that the calling program offers for other kinds of restore. */
export interface RemedyWords {
  /** Prints manifests instead of writing. */
  readonly manifests: string;
  /** Chooses another point in time. */
  readonly pointInTime: string;
  /** Overrides the risk checks. Unlike the others it is an instruction, such as "add X". */
  readonly force: string;
}

export type Reason = keyof typeof REASONS | Risk;

export const NODE_PORT = "node port";

/** These objects are bound to a node or volume, and an older state would lose that binding. */
const BOUND_RESOURCES = [PODS, CLAIMS, VOLUMES];

/** This finalizer marks Pods whose termination their Job has not yet counted. */
const JOB_TRACKING = "batch.kubernetes.io/job-tracking";

const DROPS_CLAIMS: Risk = {
  code: "would_erase",
  text: "it had fewer replicas, so Kubernetes would delete the claims of the others; if this is intended, scale it down first",
};

export interface RestoreMode {
  /** Whether existing objects are also rolled back. */
  readonly rollsBack: boolean;
  /** Whether the objects go to `kubectl apply`, without their uids and addresses. */
  readonly asManifests?: boolean;
  /** Namespaces whose deletion is canceled by this restore or an earlier one. */
  readonly rescuedNamespaces?: readonly string[];
  /** UIDs of objects whose own deletion this restore canceled. */
  readonly rescuedUids?: ReadonlySet<string | undefined>;
}

interface Claim extends ObjectName {
  readonly uid: string;
}

export interface Owned {
  /** Undefined if its value cannot be read. */
  readonly uid: string | undefined;
  readonly ownerUids: readonly string[];
}

interface Storage {
  readonly encryptionKey: string | undefined;
  /** Undefined if the value cannot be read. */
  readonly apiVersion: string | undefined;
  readonly kind: string | undefined;
  /** Whether the kind is newer than kvd's schema table. */
  readonly isOpaque: boolean;
}

/** A plan's record of an object that differs from its old state. It omits the value, because there may be many. */
export interface Candidate extends Owned {
  readonly name: ObjectName;
  /**
   * What has happened to it since. Only an undo has `created` objects, which it deletes. A `harmed` object survived a
   * deletion but no longer works, so its old status is restored too.
   */
  readonly fate: "created" | "deleted" | "terminating" | "harmed" | "changed" | "replaced";
  /** The owner references of the old value. */
  readonly owners: readonly Reference[];
  /** A terminating object's pending finalizers. */
  readonly finalizers: readonly string[];
  /** Undefined if the object will be restored. */
  reason: Reason | undefined;
  readonly bytes: number;
  /** Display lines for the first fields that the restore changes in an existing object. */
  readonly fields: readonly string[];
  /** The paths of all changed fields, and the first immutable one. */
  readonly paths: readonly (readonly string[])[];
  readonly fixedPath: readonly string[] | undefined;
  /** The storage formats of the old and current values. */
  readonly old: Storage;
  readonly current: Storage | undefined;
  /** The API version to convert a custom resource to. */
  newApiVersion?: string;
  /** The revision that wrote the old value; 0 if that is not known. */
  readonly oldRevision: number;
  /** The time of its last change, if the history has it. */
  readonly changedMs: number | undefined;
  /** The addresses and ports of a Service. */
  readonly addresses: readonly string[];
  /** The volume that a claim is bound to. */
  readonly volume: string | undefined;
  readonly guardingClaim: Claim | undefined;
  readonly getsNewUid: boolean;
  /** The node that a Pod is scheduled on. */
  readonly node: string | undefined;
  /** The end of the grace period, if it is a stopping Pod that a rescue has to wait for. */
  readonly stopsByMs: number | undefined;
  /** The time at which Kubernetes ends a Job that has `activeDeadlineSeconds`. A restored Job keeps its start time. */
  readonly deadlineMs: number | undefined;
  /** Whether this Job or Pod will not run after being restored. */
  readonly staysStill: boolean;
  /** Whether this is a Helm record for an operation in progress. */
  readonly isHalfway: boolean;
}

interface Value {
  readonly value: Uint8Array;
  readonly modRevision?: number;
}

interface States extends Readonly<Record<"before" | "after", Value | undefined>> {
  /** The time of the last change. */
  readonly time?: Date | undefined;
}

/** Undefined if there is nothing to restore: the object is new, or only its status differs. */
export function candidateOf(name: ObjectName, states: States, mode: RestoreMode): Candidate | undefined {
  const { before, after } = states;
  if (before === undefined || (after && equalBytes(before.value, after.value))) return undefined;
  const one = described(name, states, mode);
  const [old, now] = [objectIn(before), objectIn(after)];
  const isRescued =
    mode.rescuedNamespaces?.includes(namespaceOf(name) ?? "") || mode.rescuedUids?.has(one.uid);
  if (one.fate === "changed" && isRescued && isHarmed(name, old, now)) return { ...one, fate: "harmed" };
  const isReadable = old !== undefined && one.current?.apiVersion !== undefined;
  if (one.fate === "changed" && isReadable && one.paths.length === 0) return undefined;
  one.reason = reasonToLeave(name, old, one.fate, mode) ?? reasonToKeepClaims(old, now);
  return one;
}

/** A candidate with no reason to be skipped so far. */
export function described(name: ObjectName, { before, after, time }: States, mode: RestoreMode): Candidate {
  const [old, now] = [objectIn(before), objectIn(after)];
  const fate = before === undefined ? "created" : after === undefined ? "deleted" : fateOf(old, now);
  const written =
    before && now && fate === "changed" && objectIn({ value: restoredValue(before.value, after?.value) });
  // An object that exists keeps its version, or else is considered risky.
  const changes = (written ? fieldChanges(now, written) : []).filter(
    (change) => !isNoise(change) && change.path[0] !== "apiVersion",
  );
  const paths = changes.map(({ path }) => path);
  return {
    name,
    fate,
    reason: undefined,
    ...ownedOf(old ?? (before ? undefined : now)),
    owners: listAt(old, "metadata", "ownerReferences").map(referenceOf),
    finalizers: fate === "terminating" ? textsAt(now, "metadata", "finalizers") : [],
    bytes: (before?.value.length ?? 0) + (after?.value.length ?? 0),
    fields: firstFieldLines(changes),
    paths,
    fixedPath: written ? firstFixed(name.resource, now, written, paths) : undefined,
    old: storageOf(before?.value ?? new Uint8Array(), old),
    current: after && storageOf(after.value, now),
    oldRevision: before?.modRevision ?? 0,
    changedMs: time?.getTime(),
    addresses: name.resource === SERVICES ? addressesOf(old && mode.asManifests ? manifestOf(old) : old) : [],
    volume: textAt(old, "spec", "volumeName"),
    guardingClaim: name.resource === VOLUMES ? guardingClaimOf(old) : undefined,
    getsNewUid: name.resource === PODS && fate === "deleted" && needsNewUid(old),
    node: textAt(old, "spec", "nodeName"),
    stopsByMs: name.resource === PODS && fate === "terminating" ? stopsByMsOf(now) : undefined,
    deadlineMs: name.resource === "jobs" && !mode.asManifests ? deadlineMsOf(old) : undefined,
    staysStill: staysStill(
      old,
      fate === "terminating" && name.resource !== PODS && !hasFailed(now) ? now : old,
      mode,
    ),
    isHalfway: /^(?:uninstalling$|pending-)/.test(helmStatusOf(name, old) ?? ""),
  };
}

/** `last` has the status that a restore keeps. A manifest has none, and an object that a controller owns gets no manifest. */
function staysStill(
  old: Fields | undefined,
  last: Fields | undefined,
  { asManifests }: RestoreMode,
): boolean {
  if (at(old, "spec", "suspend") === true) return true;
  return asManifests ? hasController(old) : hasEnded(last);
}

/** Deletion fails running Jobs, and may remove the finalizer that is needed to empty a namespace. */
function isHarmed({ resource }: ObjectName, old: Fields | undefined, now: Fields | undefined): boolean {
  if (resource === "jobs") return !hasEnded(old) && hasFailed(now);
  const count = (namespace: Fields | undefined): number => listAt(namespace, "spec", "finalizers").length;
  return resource === NAMESPACES && count(now) < count(old);
}

function stopsByMsOf(pod: Fields | undefined): number | undefined {
  const time = textAt(pod, "metadata", "deletionTimestamp");
  const matters = !hasController(pod) || listAt(pod, "metadata", "finalizers").includes(JOB_TRACKING);
  return time !== undefined && matters ? Date.parse(time) : undefined;
}

function deadlineMsOf(job: Fields | undefined): number | undefined {
  const [start, seconds] = [textAt(job, "status", "startTime"), at(job, "spec", "activeDeadlineSeconds")];
  return start && typeof seconds === "number" ? Date.parse(start) + seconds * 1000 : undefined;
}

/** The claim that must exist to prevent Kubernetes from reclaiming this volume. */
export function guardingClaimOf(volume: Fields | undefined): Claim | undefined {
  const policy = textAt(volume, "spec", "persistentVolumeReclaimPolicy") ?? "Retain";
  const [uid, namespace, name] = ["uid", "namespace", "name"].map((field) =>
    textAt(volume, "spec", "claimRef", field),
  );
  return policy !== "Retain" && uid && name ? { resource: CLAIMS, namespace, name, uid } : undefined;
}

/** The reason not to roll a StatefulSet back, if that would delete claims. */
export function reasonToKeepClaims(old: Fields | undefined, now: Fields | undefined): Risk | undefined {
  const scalesDown = Number(at(old, "spec", "replicas")) < Number(at(now, "spec", "replicas"));
  const policy = at(old, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled");
  return scalesDown && policy === "Delete" ? DROPS_CLAIMS : undefined;
}

function storageOf(value: Uint8Array, object: Fields | undefined): Storage {
  return {
    encryptionKey: object ? undefined : encryptionKeyOf(value),
    apiVersion: textAt(object, "apiVersion"),
    kind: textAt(object, "kind"),
    isOpaque: at(object, "#2") !== undefined,
  };
}

/** Records that would leave their release mid-operation. Helm uses only the one with the highest revision. */
export function halfwayRecords(puts: readonly Candidate[]): readonly Candidate[] {
  const highest = new Map<string, { readonly one: Candidate; readonly revision: number }>();
  for (const one of puts) {
    const { release, revision = 0 } = helmRecordOf(one.name) ?? {};
    const key = `${one.name.namespace} ${release}`;
    if (revision > (highest.get(key)?.revision ?? 0)) highest.set(key, { one, revision });
  }
  return [...highest.values()].flatMap(({ one }) => (one.isHalfway ? [one] : []));
}

export function actionOf({ fate, reason }: Candidate): "put" | "delete" | "leave" {
  return reason !== undefined ? "leave" : fate === "created" ? "delete" : "put";
}

export function reasonText(reason: Reason, words: RemedyWords): string {
  if (typeof reason === "string") return REASONS[reason];
  return reason.remedy ? `${reason.text}; ${reason.remedy(words)}` : reason.text;
}

export function ownedOf(object: Fields | undefined): Owned {
  const owners = listAt(object, "metadata", "ownerReferences");
  return { uid: uidOf(object), ownerUids: owners.flatMap((owner) => textAt(owner, "uid") ?? []) };
}

function fateOf(old: Fields | undefined, now: Fields | undefined): Candidate["fate"] {
  const isSame = at(old, "kind") === "Pod" ? isSamePod(uidOf(old), uidOf(now)) : uidOf(old) === uidOf(now);
  if (old && now && !isSame) return "replaced";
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
  const mayRollBack = rollsBack && !hasController(old) && !BOUND_RESOURCES.includes(name.resource);
  if (fate === "replaced") return mayRollBack && asManifests ? undefined : fate;
  return fate === "changed" && !mayRollBack ? "exists" : undefined;
}

/** Other dependents are restored because they hold data, such as a ReplicaSet's earlier rollout or a Secret's password. */
export function isRemade({ resource, name }: ObjectName, object: Fields | undefined): boolean {
  if (resource === PODS || resource === "endpointslices") return hasController(object);
  if (resource === "configmaps") return name === "kube-root-ca.crt";
  if (resource === API_SERVICES)
    return at(object, "metadata", "labels", "kube-aggregator.kubernetes.io/automanaged") !== undefined;
  if (resource !== "services/endpoints") return isTransient(resource);
  const managers = listAt(object, "metadata", "managedFields").map((entry) => at(entry, "manager"));
  return managers.includes("kube-controller-manager");
}

export function hasController(object: Fields | undefined): boolean {
  return listAt(object, "metadata", "ownerReferences").some((owner) => at(owner, "controller") === true);
}

/** Allocations that must be unique across Services, such as `address 10.96.0.7` and `node port 30080`. */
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
