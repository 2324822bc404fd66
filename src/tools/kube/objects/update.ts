// The API server never stores a client's object verbatim. It preserves the status and increments the generation, so that
// controllers notice the change. A restore bypasses the API server, so this file does the same to the old value.
import { DEFINITION_KIND, storageVersionOf } from "./definition.ts";
import { fieldChanges } from "./field-changes.ts";
import { jsonTextOf } from "./json-text.ts";
import { type Edit, editedEnvelope, isEnvelope } from "./protobuf.ts";
import { generationOf, hasEnded, isTerminating, readStored, uidOf } from "./stored-object.ts";
import { at, type Fields, fieldsAt, listAt, parseTree, textAt, textsAt, treeText, without } from "./tree.ts";

/** A DaemonSet considers Pods with this number up to date. */
const TEMPLATE_GENERATION = "deprecated.daemonset.template.generation";
/** For these kinds, the status indicates a pending deletion. */
const CONTAINERS = ["Namespace", DEFINITION_KIND];
/** The initial status of a Pod or volume. A storage driver erases a `Released` volume without checking its claim. */
const PENDING = { phase: "Pending" };

/**
 * Encodes the `old` value as an update of `current`. Returns `old` unchanged if no edit is needed or either is
 * unreadable. `apiVersion` moves a custom resource to another version that needs no conversion.
 */
export function restoredValue(old: Uint8Array, current?: Uint8Array, apiVersion?: string): Uint8Array {
  const [was, is] = [old, current].map((value) => readStored(value)?.object);
  if (was === undefined || (current !== undefined && is === undefined)) return old;
  const edit = current && is && uidOf(is) === uidOf(was) ? update(was, is, current) : creation(was);
  if (edit === undefined && apiVersion === undefined) return old;
  return isEnvelope(old) ? editedEnvelope(old, edit ?? {}) : editedJson(old, edit ?? {}, apiVersion);
}

/** An object restored with its status would appear to be already reconciled. */
function creation(was: Fields): Edit | undefined {
  if (isKind(was, "Pod") && !hasEnded(was)) {
    // With the old status, the kubelet would find the containers missing and consider them failed.
    const qosClass = textAt(was, "status", "qosClass");
    return { status: { ...PENDING, ...(qosClass && { qosClass }) } };
  }
  if (isKind(was, "PersistentVolume")) return { status: PENDING };
  const isObserved = treeText(at(was, "status") ?? "").includes('"observedGeneration"');
  return isObserved && generationOf(was) > 0 ? { generation: generationOf(was) + 1 } : undefined;
}

function isKind(object: Fields, kind: string): boolean {
  return at(object, "apiVersion") === "v1" && at(object, "kind") === kind;
}

function update(was: Fields, is: Fields, current: Uint8Array): Edit {
  const paths = fieldChanges(is, was).map(({ path }) => path);
  const crossesDeletion = isTerminating(was) !== isTerminating(is);
  const isNewWork =
    crossesDeletion ||
    paths.some(([top, part]) =>
      top === "metadata" ? part === "annotations" && at(was, "kind") === "Deployment" : top !== "status",
    );
  const generation = Math.max(generationOf(is), generationOf(was));
  const template = Number(textAt(is, "metadata", "annotations", TEMPLATE_GENERATION));
  const isNewTemplate = paths.some(([, part]) => part === "template");
  const finalizers = textsAt(was, "metadata", "finalizers");
  return {
    ...(generation > 0 && { generation: generation + Number(isNewWork) }),
    ...(!(crossesDeletion && CONTAINERS.includes(textAt(was, "kind") ?? "")) && { statusFrom: current }),
    ...(crossesDeletion && isKind(was, "PersistentVolume") && { status: PENDING }),
    ...(template > 0 && { annotation: [TEMPLATE_GENERATION, `${template + Number(isNewTemplate)}`] }),
    // A controller that has added a finalizer still has something to clean up.
    finalizers: crossesDeletion
      ? []
      : textsAt(is, "metadata", "finalizers").filter((name) => !finalizers.includes(name)),
  };
}

/** CBOR becomes JSON too, which every API server reads. */
function editedJson(old: Uint8Array, edit: Edit, apiVersion: string | undefined): Uint8Array {
  const { generation, statusFrom, finalizers = [], annotation } = edit;
  const object = fieldsAt(parseTree(jsonTextOf(old)));
  const source =
    statusFrom &&
    (isEnvelope(statusFrom) ? readStored(statusFrom)?.object : parseTree(jsonTextOf(statusFrom)));
  const status = edit.status ?? at(source ?? object, "status");
  const metadata = fieldsAt(object, "metadata");
  const edited = {
    ...without(object, ["status"]),
    ...(apiVersion !== undefined && { apiVersion }),
    metadata: {
      ...metadata,
      ...(generation !== undefined && { generation }),
      ...(finalizers.length > 0 && { finalizers: [...listAt(metadata, "finalizers"), ...finalizers] }),
      ...(annotation && {
        annotations: { ...fieldsAt(metadata, "annotations"), [annotation[0]]: annotation[1] },
      }),
    },
    ...(status !== undefined && { status }),
  };
  return new TextEncoder().encode(treeText(withStoredVersion(edited)));
}

/** A CRD must list all of its stored versions. */
function withStoredVersion(object: Fields): Fields {
  const version = at(object, "kind") === DEFINITION_KIND ? storageVersionOf(object) : undefined;
  if (version === undefined) return object;
  const storedVersions = [...new Set([...textsAt(object, "status", "storedVersions"), version])];
  return { ...object, status: { ...fieldsAt(object, "status"), storedVersions } };
}
