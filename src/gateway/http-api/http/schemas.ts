import type { Content, Schema } from "./route.ts";

const JSON_TYPE = "application/json";

export const TEXT: Schema = { type: "string" };
export const BASE64: Schema = { type: "string", contentEncoding: "base64" };
export const COUNT: Schema = { type: "integer", minimum: 0 };
export const FLAG: Schema = { type: "boolean" };
/** A lease in a request. Many JSON encoders would round a large ID, so it may be a string. */
export const LEASE_ID: Schema = { anyOf: [COUNT, { ...TEXT, pattern: "^[0-9]+$" }] };
export const ANYTHING: Schema = {};

/** An object schema. Names ending in `?` are optional. */
export function object(members: Readonly<Record<string, Schema>>): Schema {
  const entries = Object.entries(members);
  return {
    type: "object",
    properties: Object.fromEntries(entries.map(([name, schema]) => [name.replace("?", ""), schema])),
    required: entries.map(([name]) => name).filter((name) => !name.endsWith("?")),
  };
}

export function list(items: Schema): Schema {
  return { type: "array", items };
}

export function orNull(schema: Schema): Schema {
  return { anyOf: [schema, { type: "null" }] };
}

/** Refers to a schema in the components of the OpenAPI document. */
export function reference(name: "Problem" | "TxnOperation" | "TxnAnswer" | "Usage"): Schema {
  return { $ref: `#/components/schemas/${name}` };
}

/** `name` when the bytes are UTF-8, else `name_b64`. */
export function octets(name: string): Readonly<Record<string, Schema>> {
  return { [`${name}?`]: TEXT, [`${name}_b64?`]: BASE64 };
}

export const RECORD_FIELDS = {
  revision: COUNT,
  create_revision: COUNT,
  version: COUNT,
  lease: orNull(COUNT),
  "etcd_lease?": TEXT,
} as const;
const HEAD = { ...RECORD_FIELDS, ttl_ms: orNull(COUNT) } as const;

/** A record without its value. */
export const HEAD_ITEM: Schema = object({ ...octets("key"), ...HEAD });
/** A record; `ttl_ms` is null if the key never expires. */
export const FULL_ITEM: Schema = object({ ...octets("key"), ...octets("value"), ...HEAD });
/** A record at a past revision. Its time to live is unknown. */
export const ITEM: Schema = object({ ...octets("key"), ...octets("value"), ...RECORD_FIELDS });

export const PROBLEM: Schema = object({
  type: TEXT,
  title: TEXT,
  status: COUNT,
  detail: TEXT,
  code: TEXT,
  outcome: { enum: ["not_applied", "unknown"] },
  retryable: FLAG,
  "request_id?": TEXT,
  "oldest?": COUNT,
  "limit?": COUNT,
  "actual?": COUNT,
  "conflict?": { type: "object" },
  ...octets("current"),
  "current?": orNull(TEXT),
  "current_revision?": COUNT,
});

export function jsonContent(describe: string, schema: Schema): Content {
  return { describe, content: { [JSON_TYPE]: schema } };
}

export const LEASE_ENDED: Content = jsonContent("the named lease has ended", object({}));

export const NO_BODY = (describe: string): Content => ({ describe, content: {} });
