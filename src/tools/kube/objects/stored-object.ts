import { inServedVersion } from "./definition.ts";
import { isCbor, jsonTextOf } from "./json-text.ts";
import { decodeEnvelope, isEnvelope, textField } from "./protobuf.ts";
import {
  at,
  DEPTH_MAX,
  type Fields,
  fieldsAt,
  isFields,
  isTooDeep,
  listAt,
  parseTree,
  type Tree,
  textAt,
} from "./tree.ts";

const ENCRYPTED = /^k8s:enc:(\w+):(?:(v\d+):(?:([^:]*):)?)?/;
/** An additional key name segment. The name has no terminator, but ciphertext rarely matches this. */
const NAME_PART = /:*[^:\p{C}\ufffd]+:/guy;
const PREFIX_BYTES_MAX = 2048;
const AES_BLOCK_BYTES = 16;
/** The KMS v2 field that holds the key ID. */
const KMS_KEY_ID = 2;
/** The API server sorts the fields of a custom resource, and begins all other JSON with the kind. */
const JSON_START = /^\{("kind":"\w+",)?"apiVersion":"/;
const START_BYTES = 300;
const MASK = "(masked)";
const OPEN_FIELDS = ["apiVersion", "kind", "metadata", "type", "immutable"];
/** The terminal Pod phases, and the conditions after which a Job starts no more Pods. */
const FAILED_STATES = ["Failed", "FailureTarget"];
const ENDED_STATES = [...FAILED_STATES, "Succeeded", "Complete", "SuccessCriteriaMet"];
const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** A stored Kubernetes value: the decoded object, or the reason decoding failed. */
export type Stored =
  | { readonly object: Fields; readonly flaw?: undefined }
  | { readonly object?: undefined; readonly flaw: string };

/** Undefined if the value was not written by Kubernetes. Never throws. */
export function readStored(value: Uint8Array | undefined): Stored | undefined {
  if (value === undefined) return undefined;
  const start = decoder.decode(value.subarray(0, START_BYTES));
  const flawed = (why: string): Stored => ({ flaw: `a Kubernetes object of ${value.length} bytes, ${why}` });
  const key = encryptionKeyOf(value);
  if (key !== undefined) return flawed(`encrypted by the API server with ${key}`);
  const isBinary = isEnvelope(value) || isCbor(value);
  if (!isBinary && !start.startsWith('{"')) return undefined;
  try {
    const object = isEnvelope(value) ? decodeEnvelope(value) : fieldsAt(parseTree(jsonTextOf(value)));
    if (!isEnvelope(value) && !(textAt(object, "apiVersion") && uidOf(object))) return undefined;
    return isTooDeep(object)
      ? flawed(`nested more than ${DEPTH_MAX} levels deep`)
      : { object: inServedVersion(object) };
  } catch {
    return isBinary || JSON_START.test(start) ? flawed("damaged") : undefined;
  }
}

/**
 * The provider and the key that the API server needs for this value: `aescbc key old`. Undefined if it is not encrypted.
 * A name may contain colons, so this returns the longest candidate; see `shorterKeyOf`.
 */
export function encryptionKeyOf(value: Uint8Array): string | undefined {
  if (decoder.decode(value.subarray(0, "k8s:".length)) !== "k8s:") return undefined;
  const start = decoder.decode(value.subarray(0, PREFIX_BYTES_MAX));
  const [prefix, provider, version, first = ""] = ENCRYPTED.exec(start) ?? [];
  if (prefix === undefined) return undefined;
  const tails = [""];
  // A KMS v2 provider name contains no colon.
  if (version === "v1")
    for (const [part] of start.slice(prefix.length).matchAll(NAME_PART)) tails.unshift(tails[0] + part);
  const cipherOf = (tail: string): Uint8Array => value.subarray(encoder.encode(prefix + tail).length);
  const fits = (tail: string): boolean =>
    provider === "aescbc" && cipherOf(tail).length % AES_BLOCK_BYTES === 0;
  const name = `${first}:${tails.find(fits) ?? tails[0]}`.slice(0, -1);
  if (provider !== "kms") return `${provider} key ${name}`;
  const plugin = `kms ${version} provider ${name}`;
  if (version !== "v2") return plugin;
  try {
    return `${plugin} key ${textField(cipherOf(""), KMS_KEY_ID)}`;
  } catch {
    return plugin;
  }
}

/**
 * The actual key if the name's last segment is really ciphertext, which happens for one in 400 values. Undefined if the
 * name has one part, or if the provider's format shows where the name ends.
 */
export function shorterKeyOf(key: string): string | undefined {
  return /^((?:aesgcm|secretbox) key .*[^:]):+[^:]+$/s.exec(key)?.[1];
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

/** Whether the object is terminating. */
export function isTerminating(object: Fields | undefined): boolean {
  return textAt(object, "metadata", "deletionTimestamp") !== undefined;
}

/** Whether a Pod or Job has finished. */
export function hasEnded(object: Fields | undefined): boolean {
  return statesOf(object).some((state) => ENDED_STATES.includes(state));
}

export function hasFailed(object: Fields | undefined): boolean {
  return statesOf(object).some((state) => FAILED_STATES.includes(state));
}

function statesOf(object: Fields | undefined): readonly string[] {
  const conditions = listAt(object, "status", "conditions").filter((one) => at(one, "status") === "True");
  return [textAt(object, "status", "phase") ?? "", ...conditions.map((one) => textAt(one, "type") ?? "")];
}

export function isSecret(object: Fields | undefined): boolean {
  return at(object, "kind") === "Secret";
}

/** Redacts the Secret data at `path`. The data keys remain visible. */
export function masked(part: Tree, path: readonly string[] = []): Tree {
  if (isFields(part))
    return Object.fromEntries(
      Object.entries(part).map(([name, inner]) => [name, masked(inner, [...path, name])]),
    );
  // kubectl and other tools copy the data into annotations, each under its own name.
  return OPEN_FIELDS.includes(path[0] ?? "") && path[1] !== "annotations" ? part : MASK;
}
