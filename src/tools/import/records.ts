import { z } from "zod";
import { KEY_BYTES_MAX, TTL_MS_MAX, TTL_MS_MIN } from "../../core/base/limits.ts";
import { hinted, usageError } from "../../core/base/program-error.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { type Json, jsonOf, parseJson, printJson } from "../../core/kv/arguments/json-text.ts";
import type { TextLine } from "../../system/files/text-lines.ts";
import { showKey } from "../../system/text/key-text.ts";
import { type BareShape, FOREIGN_LEASE, type FoundEntry, type Warn } from "./entry.ts";
import type { RecordFormat } from "./format.ts";

type Fields = Readonly<Record<string, unknown>>;

export type JsonObject = Extract<Json, { kind: "object" }>;

export interface RecordSource {
  readonly format: RecordFormat;
  /** Whether the user named the format. */
  readonly isNamed: boolean;
  readonly warn: Warn;
}

/** A lone surrogate cannot be encoded as UTF-8. */
const text = z.string().refine((words) => words.isWellFormed());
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

/** More than the fields and metadata of any format, so a larger object has an unknown name among its first. */
export const KNOWN_NAMES_MAX = 32;

/** Control characters, zero-width ones that no script needs, and unusual spaces at either end. They come from web pages and joined files. */
const INVISIBLE = /(?![\t\n\r])[\p{Cc}\u200b\u2060\ufeff]|^\p{Cf}|^[^\S ]|[^\S ]$/u;

/** Reads a JSON line. Undefined if it is blank. */
export function entryOfLine({ text: line, number }: TextLine, source: RecordSource): FoundEntry | undefined {
  const [written, where] = [line.trim(), `line ${number}`];
  if (written === "") return undefined;
  const exported = source.format === "jsonl" ? exportedFields(written) : undefined;
  if (exported !== undefined) return marked(entryOfFields(exported, where), Object.keys(exported), "line");
  const json = parseJson(Buffer.from(written), "refused");
  if (typeof json === "string") throw hinted("format", usageError(`${where} is not JSON: ${json}`));
  return entryOfRecord(json, where, source, "line");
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
export function entryOfRecord(
  json: Json,
  where: string,
  { format, isNamed, warn }: RecordSource,
  shape: BareShape,
): FoundEntry {
  if (json.kind !== "object") throw hinted("format", usageError(`${where} is not a JSON object`));
  // Consul's HTTP API and PowerShell capitalize the names.
  const written = [...membersOf(json).take(KNOWN_NAMES_MAX)];
  const members = new Map(written.map(([name, value]) => [name.toLowerCase(), value]));
  if (members.size < written.length) throw usageError(`${where} has a field in two spellings: remove one`);
  const names = [...members.keys()];
  if (!isNamed) refuseEtcd(names, where);
  if (members.has("name") && !members.has("key"))
    throw usageError(`${where} has a name but no key: rename that field to key, or save the records as CSV`);
  const isDump = format === "consul" || format === "etcd";
  const hasMetadata = format === "etcd" || members.has("create_revision");
  const fields = Object.fromEntries(
    [...members]
      .filter(([name]) => !(hasMetadata && METADATA.test(name)))
      .map(([name, value]) => [name, name === "value" && !isDump ? storedValueOf(value) : nativeOf(value)]),
  );
  if (!isDump) return marked(entryOfFields(kvdFields(fields, hasMetadata), where), names, shape);
  for (const name of format === "etcd" ? ["key", "value"] : ["value"])
    if (!base64.safeParse(fields[name] ?? "").success)
      throw usageError(
        `${where} has a ${name} that is not base64, so ${format} did not export it: read it as json`,
      );
  return entryOfFields(format === "etcd" ? etcdFields(fields) : consulFields(fields, where, warn), where);
}

/** Unlike `members`, this keeps nothing: an object can have millions. Refuses a name that fits in no key. */
export function* membersOf({ tokens, token }: JsonObject): Generator<readonly [string, Json]> {
  for (let name = token + 1; name < tokens.after(token); name = tokens.after(name + 1))
    yield [checkedName(tokens.nameOf(name)), jsonOf(tokens, name + 1)];
}

export function checkedName(name: string): string {
  if (name.length <= KEY_BYTES_MAX) return name;
  throw usageError(
    `a name that begins with ${JSON.stringify(name.slice(0, 60))} exceeds ${KEY_BYTES_MAX} bytes`,
  );
}

function marked(found: FoundEntry, names: readonly string[], bare: BareShape): FoundEntry {
  return names.every((name) => name === "key" || name === "value") ? { ...found, bare } : found;
}

/** etcd's records have the same fields as those of `range -o json`, but kvd prints the value before the revisions. */
function refuseEtcd(names: readonly string[], where: string): void {
  const revision = names.indexOf("mod_revision");
  if (revision !== -1 && names.includes("value", revision) && !names.includes("kind"))
    throw hinted("base64", usageError(`${where} has the fields of an etcd record, which is base64`));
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
  if (json.kind !== "scalar") return Buffer.from(printJson(json)).toString();
  return /^["n]/.test(json.text) ? nativeOf(json) : json.text;
}

/** No field is an array or an object, so these are not decoded. */
function nativeOf(json: Json): unknown {
  return json.kind === "scalar" ? JSON.parse(json.text) : json;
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
      `${where}: the key ${showKey(Buffer.from(key.slice(0, 60)))} has an invisible character: remove it`,
    );
}

/** Reads an entry from the fields that `export` writes. */
export function entryOfFields(fields: Fields, where: string): FoundEntry {
  for (const [name, value] of Object.entries(fields)) {
    const field = FIELDS.get(name);
    if (field === undefined)
      throw hinted(
        "format",
        usageError(
          `${where} has an unknown field '${name}'; the fields are ${[...FIELDS.keys()].join(", ")}`,
        ),
      );
    if (name === "value" && value === null)
      throw usageError(`${where} has a null value: remove it, or write ""`);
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
