import { z } from "zod";
import { TTL_MS_MAX, TTL_MS_MIN } from "../../core/base/limits.ts";
import { usageError } from "../../core/base/program-error.ts";
import { withoutInvisibleEnds } from "../../core/base/text/saved-text.ts";
import { type Json, parseJson } from "../../core/kv/arguments/json-text.ts";
import type { ByteLine } from "../../system/files/byte-lines.ts";
import { lineText } from "../../system/files/byte-lines.ts";
import type { ImportEntry } from "./entry.ts";
import { type Origin, ownFields, type RecordSource } from "./foreign-fields.ts";

/** A lone surrogate cannot be encoded as UTF-8. */
const text = z.string().refine((words) => !/\p{Cs}/u.test(words));
const base64 = z.string().refine((signs) => signs.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(signs));

const lifetime = {
  ttl_ms: z.int().min(0).max(TTL_MS_MAX).optional(),
  lease: z.int().min(1).optional(),
};

/** Key and value, as text or base64. Unknown fields are refused rather than ignored. */
const ENTRY = z.union([
  z.strictObject({ key: text, value: text, ...lifetime }),
  z.strictObject({ key_b64: base64, value: text, ...lifetime }),
  z.strictObject({ key: text, value_b64: base64, ...lifetime }),
  z.strictObject({ key_b64: base64, value_b64: base64, ...lifetime }),
]);

const FIELDS = [
  { name: "key", schema: text, is: "text" },
  { name: "key_b64", schema: base64, is: "base64" },
  { name: "value", schema: text, is: "text" },
  { name: "value_b64", schema: base64, is: "base64" },
  { name: "ttl_ms", schema: lifetime.ttl_ms, is: "a non-negative integer in ms" },
  { name: "lease", schema: lifetime.lease, is: "a positive integer" },
] as const;
const FIELD_NAMES = FIELDS.map(({ name }) => name).join(", ");

/** Parses one line, returning undefined if it is empty. Throws a usage error with the line number. */
export function entryOfLine(line: ByteLine, source: RecordSource): ImportEntry | undefined {
  const { number } = line;
  const text = withoutInvisibleEnds(lineText(line));
  if (text === "") return undefined;
  // The fast path for kvd's own exports. `JSON.parse` hides duplicate fields, so the text is compared.
  const fields = jsonOf(text);
  const read = ENTRY.safeParse(fields);
  if (source.origin === undefined && read.success && JSON.stringify(fields) === text)
    return entryOfFields(read.data, `line ${number}`);
  const json = parseJson(Buffer.from(text, "utf8"), "refused");
  if (typeof json === "string") throw usageError(`line ${number} is not JSON: ${json}`);
  return entryOfJson(json, `line ${number}`, source);
}

/** Reads a record of any supported program. Throws a usage error that starts with `where`. */
export function entryOfJson(json: Json, where: string, source: RecordSource): ImportEntry {
  if (json.kind !== "object") throw usageError(`${where} is not a JSON object`);
  return entryOfFields(ownFields(json, where, source), where);
}

/** Reads an entry from the fields that `export` writes. */
export function entryOfFields(fields: Readonly<Record<string, unknown>>, where: string): ImportEntry {
  const read = ENTRY.safeParse(fields);
  if (!read.success) throw usageError(`${where} ${flawIn(fields)}`);
  const entry = read.data;
  const { ttl_ms: ttlMs, lease: leaseId } = entry;
  if (ttlMs !== undefined && leaseId !== undefined)
    throw usageError(`${where}: ttl_ms and lease are mutually exclusive`);
  const key = "key" in entry ? Buffer.from(entry.key, "utf8") : Buffer.from(entry.key_b64, "base64");
  const value = "value" in entry ? Buffer.from(entry.value, "utf8") : Buffer.from(entry.value_b64, "base64");
  // A key that had almost expired gets the minimum TTL.
  if (ttlMs !== undefined) return [key, value, { ttlMs: Math.max(TTL_MS_MIN, ttlMs) }];
  return [key, value, leaseId === undefined ? {} : { leaseId }];
}

/** Decodes the parts of an entry that `origin` writes in base64. */
export function decodedEntry(entry: ImportEntry, where: string, origin: Origin | undefined): ImportEntry {
  if (origin !== "etcd" && origin !== "consul") return entry;
  const decoded = (name: string, bytes: Uint8Array) => {
    const read = base64.safeParse(Buffer.from(bytes).toString());
    if (!read.success) throw usageError(`${where} has a ${name} that is not base64`);
    return Buffer.from(read.data, "base64");
  };
  const [key, value, lifetime] = entry;
  return [origin === "etcd" ? decoded("key", key) : key, decoded("value", value), lifetime];
}

/** Explains why the fields are not a valid entry. */
function flawIn(fields: Readonly<Record<string, unknown>>): string {
  const unknown = Object.keys(fields).find((name) => !FIELDS.some((field) => field.name === name));
  if (unknown !== undefined) return `has an unknown field '${unknown}'; the fields are ${FIELD_NAMES}`;
  for (const [literal, encoded] of [
    ["key", "key_b64"],
    ["value", "value_b64"],
  ] as const) {
    const isLiteral = literal in fields;
    if (isLiteral === encoded in fields)
      return `needs ${literal} or ${encoded}${isLiteral ? ", not both" : ""}`;
  }
  const wrong = FIELDS.find(({ name, schema }) => name in fields && !schema.safeParse(fields[name]).success);
  return wrong === undefined ? "is not an entry" : `has a ${wrong.name} that is not ${wrong.is}`;
}

/** Undefined for invalid JSON. */
function jsonOf(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
