import { z } from "zod";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../core/base/limits.ts";
import { usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { type Json, parseJson, printJson } from "../../core/kv/arguments/json-text.ts";
import type { TextLine } from "../../system/files/text-lines.ts";
import { showKey } from "../../system/text/key-text.ts";
import { FOREIGN_LEASE, type FoundEntry, type Warn } from "./entry.ts";
import type { RecordFormat } from "./format.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface RecordSource {
  readonly format: RecordFormat;
  readonly warn: Warn;
}

/** A lone surrogate cannot be encoded as UTF-8. */
const text = z.string().refine((words) => !/\p{Cs}/u.test(words));
const base64 = z.string().refine((signs) => isBase64(signs, "strict"));

/** The fields that `export` writes. Others are refused rather than ignored. */
const FIELDS: ReadonlyMap<string, { readonly schema: z.ZodType; readonly is: string }> = new Map([
  ["key", { schema: text, is: "text" }],
  ["key_b64", { schema: base64, is: "base64" }],
  ["value", { schema: text, is: "text" }],
  ["value_b64", { schema: base64, is: "base64" }],
  ["ttl_ms", { schema: z.int().min(0).max(TTL_MS_MAX), is: "a non-negative integer in ms" }],
  ["lease", { schema: z.int().min(1), is: "a positive integer" }],
]);

/** What kvd and etcd print about a stored key. They always include `create_revision`; without it, these are the user's data. */
const METADATA = /^(?:kind|v|(?:create_|mod_)?revision|version|found|served_by|consistency|staleness_ms)$/;
/** Consul's fields that kvd has no place for, each with its default. */
const LOST_FROM_CONSUL = { flags: 0, namespace: "default", partition: "default" };
const CONSUL_METADATA = /^(?:(?:lock|create|modify)index|session|flags|namespace|partition)$/;

/** Control characters, and zero-width ones that no script needs. They come from web pages, joined files, and UTF-16 without its mark. */
const INVISIBLE = /(?![\t\n])[\p{Cc}\u200b\u2060\ufeff]|^\p{Cf}/u;

/** Reads a JSON line. Undefined if it is blank. */
export function entryOfLine({ text: line, number }: TextLine, source: RecordSource): FoundEntry | undefined {
  const [written, where] = [line.trim(), `line ${number}`];
  if (written === "") return undefined;
  const exported = source.format === "jsonl" ? exportedFields(written) : undefined;
  if (exported !== undefined) return entryOfFields(exported, where);
  const json = parseJson(Buffer.from(written), "refused");
  if (typeof json === "string") throw usageError(`${where} is not JSON: ${json}`);
  return entryOfRecord(json, where, source);
}

/** The fast path, for a line exactly as `export` writes it. `JSON.parse` hides duplicate fields, so the text is compared. */
function exportedFields(line: string): Fields | undefined {
  try {
    const fields: Fields = JSON.parse(line);
    const isOwn = ([name, value]: [string, unknown]) =>
      FIELDS.has(name) && typeof value === (name === "ttl_ms" ? "number" : "string");
    return line.startsWith("{") && Object.entries(fields).every(isOwn) && JSON.stringify(fields) === line
      ? fields
      : undefined;
  } catch {
    return undefined;
  }
}

/** Reads a record. Only its format decides what is base64. Throws a usage error that starts with `where`. */
export function entryOfRecord(json: Json, where: string, { format, warn }: RecordSource): FoundEntry {
  if (json.kind !== "object") throw usageError(`${where} is not a JSON object`);
  // Consul's HTTP API and PowerShell capitalize the names.
  const members = new Map([...json.members].map(([name, { value }]) => [name.toLowerCase(), value]));
  if (members.size < json.members.size) throw usageError(`${where} has a field in two spellings: remove one`);
  const isDump = format === "consul" || format === "etcd";
  const hasMetadata = format === "etcd" || members.has("create_revision");
  const fields = Object.fromEntries(
    [...members]
      .filter(([name]) => !(hasMetadata && METADATA.test(name)))
      .map(([name, value]) => [name, name === "value" && !isDump ? storedValueOf(value) : nativeOf(value)]),
  );
  if (format === "consul") return entryOfFields(consulFields(fields, where, warn), where);
  return entryOfFields(format === "etcd" ? etcdFields(fields) : kvdFields(fields, hasMetadata), where);
}

/** kvd prints null for no lifetime. Beside a lease, the TTL that it prints is that of the lease. */
function kvdFields({ lease, ttl_ms, ...others }: Fields, hasMetadata: boolean): Fields {
  const hasLease = lease !== undefined && lease !== null;
  const hasTtl = ttl_ms !== undefined && ttl_ms !== null && !(hasLease && hasMetadata);
  return { ...others, ...(hasLease && { lease }), ...(hasTtl && { ttl_ms }) };
}

/** etcd omits an empty value, which jq turns into null. */
function etcdFields({ key, value, lease, ...others }: Fields): Fields {
  const isLeased = Number(lease ?? 0) !== 0;
  return { ...others, key_b64: key, value_b64: value ?? "", ...(isLeased && { lease: FOREIGN_LEASE }) };
}

function consulFields({ value, ...fields }: Fields, where: string, warn: Warn): Fields {
  for (const [name, usual] of Object.entries(LOST_FROM_CONSUL))
    if ((fields[name] || usual) !== usual) warn(`${where}: kvd has no place for Consul's ${name}`);
  const others = Object.fromEntries(Object.entries(fields).filter(([name]) => !CONSUL_METADATA.test(name)));
  return { ...others, value_b64: value ?? "", ...(Boolean(fields["session"]) && { lease: FOREIGN_LEASE }) };
}

/** A value other than a string or null becomes its JSON text, so that a number keeps its digits. */
export function storedValueOf(json: Json): unknown {
  return json.kind === "scalar" && /^["n]/.test(json.text) ? nativeOf(json) : jsonText(json);
}

function nativeOf(json: Json): unknown {
  return JSON.parse(jsonText(json));
}

function jsonText(json: Json): string {
  return json.kind === "scalar" ? json.text : Buffer.from(printJson(json)).toString();
}

/** An entry of a file that people type. */
export function textEntry(key: string, value: string, where: string): FoundEntry {
  refuseInvisible(key, where);
  return entryOfFields({ key, value }, where);
}

/** Such a key looks right, but no application would find it. */
export function refuseInvisible(key: string, where: string): void {
  if (INVISIBLE.test(key))
    throw usageError(
      `${where}: the key ${showKey(Buffer.from(key.slice(0, 60)))} has an invisible character: remove it, and save the file as UTF-8`,
    );
}

/** Reads an entry from the fields that `export` writes. */
export function entryOfFields(fields: Fields, where: string): FoundEntry {
  for (const [name, value] of Object.entries(fields)) {
    const field = FIELDS.get(name);
    if (field === undefined)
      throw usageError(
        `${where} has an unknown field '${name}'; the fields are ${[...FIELDS.keys()].join(", ")}`,
      );
    if (!field.schema.safeParse(value).success)
      throw usageError(`${where} has a ${name} that is not ${field.is}`);
  }
  const [key, value] = [bytesOf(fields, "key", where), bytesOf(fields, "value", where)];
  const { ttl_ms: ttlMs, lease: leaseId } = fields;
  if (typeof ttlMs !== "number")
    return { entry: [key, value, typeof leaseId === "number" ? { leaseId } : {}], where };
  if (leaseId !== undefined) throw usageError(`${where}: ttl_ms and lease are mutually exclusive`);
  // A key that had almost expired gets the minimum TTL.
  return { entry: [key, value, { ttlMs: Math.max(TTL_MS_MIN, ttlMs) }], where };
}

function bytesOf(fields: Fields, name: string, where: string): Buffer {
  const { [name]: literal, [`${name}_b64`]: encoded } = fields;
  if ((literal === undefined) === (encoded === undefined))
    throw usageError(`${where} needs ${name} or ${name}_b64${literal === undefined ? "" : ", not both"}`);
  return literal === undefined ? Buffer.from(String(encoded), "base64") : Buffer.from(String(literal));
}
