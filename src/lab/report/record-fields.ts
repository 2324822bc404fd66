import type { Json, JsonObject } from "../../node/recorder/trace-line.ts";

/** A field as short text; a question mark when it is absent or not a scalar. */
export function fieldText(record: JsonObject, field: string): string {
  const value = record[field];
  return typeof value === "object" || value === undefined ? "?" : String(value);
}

/** A field as a number; 0 when it is absent or of another type. */
export function fieldNumber(record: JsonObject, field: string): number {
  const value = record[field];
  return typeof value === "number" ? value : 0;
}

/** A list's scalars as strings. A single scalar counts as a list of one. */
export function texts(record: JsonObject, field: string): readonly string[] {
  const value = record[field];
  if (value === undefined) return [];
  const list: readonly Json[] = Array.isArray(value) ? value : [value];
  return list.filter((item) => typeof item !== "object").map(String);
}

/** The objects in a list; empty if the field is not a list. */
export function items(record: JsonObject, field: string): readonly JsonObject[] {
  const value = record[field];
  return Array.isArray(value) ? value.filter(isObject) : [];
}

/** A nested object, or an empty object if it is missing. */
export function part(record: JsonObject, field: string): JsonObject {
  const value = record[field];
  return value !== undefined && isObject(value) ? value : {};
}

function isObject(value: Json): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The content of recorded bytes; undefined when the trace has only their length. */
export function contentOf({ base64 }: JsonObject): Uint8Array | undefined {
  return typeof base64 === "string" ? new Uint8Array(Buffer.from(base64, "base64")) : undefined;
}
