import { inServedVersion } from "./definition.ts";
import { isCbor, jsonTextOf, type parseExactly } from "./json-text.ts";
import { decodeEnvelope, isEnvelope, textField } from "./protobuf.ts";
import { at, DEPTH_MAX, type Fields, isFields, isTooDeep, type Tree, textAt } from "./tree.ts";

const ENCRYPTED = /^k8s:enc:(\w+):(?:(v\d+):(?:([^:]*):)?)?/;
/** The field in which KMS v2 names the key of the service. */
const KMS_KEY_ID = 2;
/** The API server sorts the fields of a custom resource, and begins all other JSON with the kind. */
const JSON_START = /^\{("kind":"\w+",)?"apiVersion":"/;
const START_BYTES = 300;
const MASK = "(masked)";
const OPEN_FIELDS = ["apiVersion", "kind", "metadata", "type", "immutable"];
const decoder = new TextDecoder();

/** A value that Kubernetes has stored: its object, or the reason why that cannot be read. */
export type Stored =
  | { readonly object: Fields; readonly flaw?: undefined }
  | { readonly object?: undefined; readonly flaw: string };

/** Undefined if the value is not one of Kubernetes. It never throws. */
export function readStored(
  value: Uint8Array | undefined,
  parse: typeof parseExactly = JSON.parse,
): Stored | undefined {
  if (value === undefined) return undefined;
  const start = decoder.decode(value.subarray(0, START_BYTES));
  const flawed = (why: string): Stored => ({ flaw: `a Kubernetes object of ${value.length} bytes, ${why}` });
  const key = encryptionKeyOf(value);
  if (key !== undefined) return flawed(`encrypted by the API server with ${key}`);
  const isBinary = isEnvelope(value) || isCbor(value);
  if (!isBinary && !start.startsWith('{"')) return undefined;
  try {
    const object = isEnvelope(value) ? decodeEnvelope(value) : parse(jsonTextOf(value));
    if (!isEnvelope(value) && !(textAt(object, "apiVersion") && uidOf(object))) return undefined;
    return isTooDeep(object)
      ? flawed(`nested more than ${DEPTH_MAX} levels deep`)
      : { object: inServedVersion(object) };
  } catch {
    return isBinary || JSON_START.test(start) ? flawed("damaged") : undefined;
  }
}

/** The provider and the key that the API server needs for this value: `aescbc key old`. Undefined if it is not encrypted. */
export function encryptionKeyOf(value: Uint8Array): string | undefined {
  const [prefix, provider, version, name = ""] =
    ENCRYPTED.exec(decoder.decode(value.subarray(0, START_BYTES))) ?? [];
  if (prefix === undefined) return undefined;
  if (provider !== "kms") return `${provider} key ${name}`;
  const plugin = `kms ${version} provider ${name}`;
  if (version !== "v2") return plugin;
  try {
    return `${plugin} key ${textField(value.subarray(new TextEncoder().encode(prefix).length), KMS_KEY_ID)}`;
  } catch {
    return plugin;
  }
}

export function objectIn(record: { readonly value: Uint8Array } | undefined): Fields | undefined {
  return readStored(record?.value)?.object;
}

export function uidOf(object: Fields | undefined): string | undefined {
  return textAt(object, "metadata", "uid");
}

/** 0 if its kind has none. */
export function generationOf(object: Fields | undefined): number {
  const generation = at(object, "metadata", "generation");
  return typeof generation === "number" ? generation : 0;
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
