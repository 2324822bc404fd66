import { hinted, usageError } from "../../core/base/program-error.ts";
import type { Json } from "../../core/kv/arguments/json-text.ts";
import { printJson } from "../../core/kv/arguments/json-text.ts";
import { encodingOf, isBase64, looksEncoded, mayBeEncoded } from "./base64.ts";

/** Metadata in kvd's own output, which an import ignores. */
const KVD_METADATA = [
  "kind",
  "v",
  "revision",
  "create_revision",
  "mod_revision",
  "version",
  "found",
  "served_by",
  "consistency",
  "staleness_ms",
];
/** Metadata in the output of `consul kv export` and of Consul's HTTP API. */
const CONSUL_METADATA = [
  "flags",
  "lockindex",
  "createindex",
  "modifyindex",
  "session",
  "namespace",
  "partition",
];

/** Consul fields that kvd has no place for, each with its default value. */
const LOST_FROM_CONSUL = { flags: 0, namespace: "default", partition: "default" };

/** A placeholder for any etcd lease or Consul session, whose ids are meaningless here. */
export const FOREIGN_LEASE = Number.MAX_SAFE_INTEGER;

export type Origin = "kvd" | "consul" | "etcd";

/** Reports something unusual in an input whose meaning is still clear. */
export type Warn = (warning: string) => void;

export interface RecordSource {
  /** The program that wrote the record. If undefined, it is inferred from the fields. */
  readonly origin: Origin | undefined;
  /** Whether the format is a guess. If so, input with several possible meanings is refused. */
  readonly isDetected: boolean;
  readonly warn: Warn;
}

/**
 * Converts a record of any supported program to the fields of `kvcli export`. Numeric values keep their exact
 * digits.
 */
export function ownFields(
  { members }: Extract<Json, { kind: "object" }>,
  where: string,
  { origin, isDetected }: RecordSource,
): Readonly<Record<string, unknown>> {
  const fields = new Map([...members].map(([name, { value }]) => [name, value]));
  const from = origin ?? originOf([...fields.keys()], where);
  // Consul always writes the flags directly before the value.
  if (from === "consul" && origin === undefined && !/flags value|index/i.test([...fields.keys()].join(" ")))
    throw hinted(
      "consul",
      usageError(`${where} has flags, so the values may be base64 from Consul; if not, remove that field`),
    );
  if (from === "consul") return consulFields(fields, where, isDetected);
  if (from === "etcd") return etcdFields(fields);
  refuseDumpWithoutValue(fields, where);
  const lost = KVD_METADATA.find((name) => fields.has(name));
  if (isDetected && lost !== undefined && !isWrittenByKvd(fields))
    throw hinted("otherFields", usageError(`${where}: the field '${lost}' would be lost`));
  const isLeased = isGiven(fields.get("lease"));
  const own = [...fields].filter(
    ([name, value]) =>
      !KVD_METADATA.includes(name) &&
      (isGiven(value) || !["lease", "ttl_ms"].includes(name)) &&
      // A leased key's TTL belongs to its lease.
      !(name === "ttl_ms" && isLeased && fields.has("version")),
  );
  return Object.fromEntries(
    own.map(([name, value]) => [name, name === "value" ? textOf(value) : nativeOf(value)]),
  );
}

/** In a reduced etcd dump, an empty value is missing or null. */
function refuseDumpWithoutValue(fields: ReadonlyMap<string, Json>, where: string): void {
  if (isGiven(fields.get("value") ?? fields.get("value_b64")) || !looksEncoded(nativeOf(fields.get("key"))))
    return;
  throw hinted("etcd", usageError(`${where} has no value, and the entries may be base64 from etcdctl`));
}

/** If not, a field such as `version` or `kind` is the user's data. */
function isWrittenByKvd(fields: ReadonlyMap<string, Json>): boolean {
  const numbers = ["revision", "mod_revision", "version"].filter((name) => fields.has(name));
  return (
    ["revision", "mod_revision", "found"].some((name) => fields.has(name)) &&
    numbers.every((name) => Number.isSafeInteger(nativeOf(fields.get(name)))) &&
    fields.has("kind") === fields.has("v")
  );
}

/** kvcli and etcdctl records have the same fields, but etcdctl writes base64. Only field order distinguishes them. */
function originOf(names: readonly string[], where: string): Origin {
  if (names.some((name) => /^(?:[fF]lags|(?:Lock|Create|Modify)Index)$/.test(name))) return "consul";
  if (!names.includes("mod_revision") || names.includes("kind")) return "kvd";
  const order = names.join(" ");
  if (order.startsWith("key create_revision mod_revision")) return "etcd";
  if (/value(?:_b64)? create_revision mod_revision/.test(order)) return "kvd";
  const message = `${where} may be text from kvcli or base64 from etcdctl: import the output unchanged, remove mod_revision if it is text`;
  throw hinted("base64", usageError(message));
}

/** Recognizes a Consul list by the flags of some records. Throws a usage error if only its shape suggests a dump. */
export function originOfList(items: readonly Json[]): Origin | undefined {
  const records = items.flatMap((item) => (item.kind === "object" ? item.members : []));
  const bare = records.filter((fields) => /^(?:key,value|value,key)$/i.test([...fields.keys()].join()));
  const values = bare.map((fields) => nativeOf((fields.get("value") ?? fields.get("Value"))?.value));
  const texts = values.filter((value) => value !== null);
  if (bare.length === 0 || !texts.every(isBase64)) return undefined;
  if (records.some((fields) => fields.has("flags") || fields.has("Flags"))) return "consul";
  // Nothing declares this list as a dump, so unpadded binary data is not enough.
  if (encodingOf(texts) !== "base64" || !texts.some(mayBeEncoded)) return undefined;
  if (!values.includes(null) && !bare.every((fields) => fields.has("Value"))) return undefined;
  const isEtcd = bare.every((fields) => looksEncoded(nativeOf(fields.get("key")?.value)));
  throw hinted(
    isEtcd ? "etcd" : "consul",
    usageError("the entries look like base64, as in a reduced export"),
  );
}

function consulFields(
  fields: ReadonlyMap<string, Json>,
  where: string,
  isDetected: boolean,
): Readonly<Record<string, unknown>> {
  const own = new Map([...fields].map(([name, value]) => [name.toLowerCase(), nativeOf(value)]));
  for (const [field, usual] of Object.entries(LOST_FROM_CONSUL))
    if (isDetected && (own.get(field) || usual) !== usual)
      throw hinted("consulFields", usageError(`${where}: Consul's ${field} would be lost`));
  return Object.fromEntries([
    ...[...own]
      .filter(([name]) => !CONSUL_METADATA.includes(name))
      .map(([name, value]) => (name === "value" ? ["value_b64", value ?? ""] : [name, value])),
    ...(own.get("session") ? [["lease", FOREIGN_LEASE]] : []),
  ]);
}

/** etcd omits empty values. */
function etcdFields(fields: ReadonlyMap<string, Json>): Readonly<Record<string, unknown>> {
  const lease = fields.get("lease");
  const others = [...fields].filter(([name]) => !["key", "value", "lease", ...KVD_METADATA].includes(name));
  return {
    ...Object.fromEntries(others.map(([name, value]) => [name, nativeOf(value)])),
    key_b64: nativeOf(fields.get("key")),
    value_b64: nativeOf(fields.get("value")) ?? "",
    ...(isGiven(lease) && Number(nativeOf(lease)) !== 0 ? { lease: FOREIGN_LEASE } : {}),
  };
}

function isGiven(value: Json | undefined): boolean {
  return value !== undefined && !(value.kind === "scalar" && value.text === "null");
}

/** Converts a value other than a string or null to its JSON text. */
function textOf(value: Json): unknown {
  const isString = value.kind === "scalar" && value.text.startsWith('"');
  if (isString || !isGiven(value)) return nativeOf(value);
  return Buffer.from(printJson(value)).toString();
}

function nativeOf(value: Json | undefined): unknown {
  return value === undefined ? undefined : JSON.parse(Buffer.from(printJson(value)).toString());
}
