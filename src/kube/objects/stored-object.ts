import { inServedVersion } from "./definition.ts";
import { decodeEnvelope } from "./protobuf.ts";
import { at, DEPTH_MAX, type Fields, isFields, isTooDeep, type Tree, textAt } from "./tree.ts";

const PROTOBUF = "k8s\0";
const ENCRYPTED = /^k8s:enc:(\w+):/;
/** The API server sorts the fields of a custom resource, and begins all other JSON with the kind. */
const JSON_START = /^\{("kind":"\w+",)?"apiVersion":"/;
const START_BYTES = 100;
const MASK = "(masked)";
const OPEN_FIELDS = ["apiVersion", "kind", "metadata", "type", "immutable"];
const decoder = new TextDecoder();

/** A value that Kubernetes has stored: its object, or the reason why that cannot be read. */
export type Stored =
  | { readonly object: Fields; readonly flaw?: undefined }
  | { readonly object?: undefined; readonly flaw: string };

/** Undefined if the value is not one of Kubernetes. It never throws. */
export function readStored(value: Uint8Array | undefined): Stored | undefined {
  if (value === undefined) return undefined;
  const start = decoder.decode(value.subarray(0, START_BYTES));
  const flawed = (why: string): Stored => ({ flaw: `a Kubernetes object of ${value.length} bytes, ${why}` });
  const provider = ENCRYPTED.exec(start)?.[1];
  if (provider !== undefined) return flawed(`encrypted by the API server with ${provider}`);
  const isProtobuf = start.startsWith(PROTOBUF);
  if (!isProtobuf && !start.startsWith('{"')) return undefined;
  try {
    const object: Fields = isProtobuf
      ? decodeEnvelope(value.subarray(PROTOBUF.length))
      : JSON.parse(decoder.decode(value));
    if (!isProtobuf && !(textAt(object, "apiVersion") && uidOf(object))) return undefined;
    return isTooDeep(object)
      ? flawed(`nested more than ${DEPTH_MAX} levels deep`)
      : { object: inServedVersion(object) };
  } catch {
    return isProtobuf || JSON_START.test(start) ? flawed("damaged") : undefined;
  }
}

export function objectIn(record: { readonly value: Uint8Array } | undefined): Fields | undefined {
  return readStored(record?.value)?.object;
}

export function uidOf(object: Fields | undefined): string | undefined {
  return textAt(object, "metadata", "uid");
}

/** Whether its deletion has begun. */
export function isTerminating(object: Fields | undefined): boolean {
  return textAt(object, "metadata", "deletionTimestamp") !== undefined;
}

export function isSecret(object: Fields | undefined): boolean {
  return at(object, "kind") === "Secret";
}

/** Hides the data in the part of a Secret that lies at `path`. The names of the data stay. */
export function masked(part: Tree, path: readonly string[] = []): Tree {
  if (isFields(part))
    return Object.fromEntries(
      Object.entries(part).map(([name, inner]) => [name, masked(inner, [...path, name])]),
    );
  // kubectl and other tools copy the data into annotations, each under its own name.
  return OPEN_FIELDS.includes(path[0] ?? "") && path[1] !== "annotations" ? part : MASK;
}
