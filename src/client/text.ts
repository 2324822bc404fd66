// These are functions rather than methods, so that replies remain plain, comparable and serializable objects.

import { parseExactJson, stringifyExactJson } from "../core/base/text/exact-json.ts";
import { utf8Text } from "../core/base/text/utf8.ts";
import { misuse } from "./arguments/misuse.ts";

/** A key or value, or anything that has a value: a record, an item of a range, a put, a lock's holder. */
export type WithValue =
  Uint8Array | { readonly value: Uint8Array } | { readonly record: { readonly value: Uint8Array } };

/** Like `WithValue`, but the value may be absent, as in a get reply, a watch event or a missing record. */
export type MaybeWithValue =
  | WithValue
  | { readonly value: Uint8Array | undefined }
  | { readonly revision: number; readonly record?: { readonly value: Uint8Array } | undefined }
  | undefined;

/** The bytes or the value as text; undefined if there is no value. Throws `bad_request` unless they are UTF-8. */
export function text(source: WithValue): string;
export function text(source: MaybeWithValue): string | undefined;
export function text(source: MaybeWithValue): string | undefined {
  const bytes = bytesIn(source);
  if (bytes === undefined) return undefined;
  const decoded = utf8Text(bytes);
  if (decoded === undefined) throw misuse(`${nameOf(source)} is not valid UTF-8; use its bytes`);
  return decoded;
}

/**
 * Parses the value as JSON, or returns undefined if the key has none. Throws `bad_request` if the value is not JSON.
 * No number is rounded: an integer that a number cannot hold becomes a bigint, and such a fraction throws `bad_request`.
 * `Value` is not validated at runtime.
 */
export function json<Value = unknown>(source: WithValue): Value;
export function json<Value = unknown>(source: MaybeWithValue): Value | undefined;
export function json(source: MaybeWithValue): unknown {
  // Some editors begin a file with a byte order mark.
  const written = text(source)?.replace(/^\uFEFF/, "");
  try {
    return written === undefined ? undefined : parseExactJson(written);
  } catch (error) {
    const problem =
      error instanceof RangeError ? `cannot be parsed exactly: ${error.message}` : "is not JSON";
    // The parser's own message would quote the value, which may be a secret.
    throw misuse(`${nameOf(source)} ${problem}; read it as text`);
  }
}

/** Infers the `Symbol.toStringTag` of a value or its parts. A conditional type on the value would reject generic callers. */
export type Tagged<Tag> =
  { readonly [Symbol.toStringTag]: Tag } | TaggedPart<TaggedPart<TaggedPart<never, Tag>, Tag>, Tag>;
type TaggedPart<Deeper, Tag> =
  | { readonly [name: string]: { readonly [Symbol.toStringTag]: Tag } | Deeper }
  | readonly ({ readonly [Symbol.toStringTag]: Tag } | Deeper)[];

/** The tag of a Map, a Set or a promise has the type `string`. */
export type JsonCheck<Tag> = unknown extends Tag
  ? unknown
  : string extends Tag
    ? { readonly error: "JSON cannot represent a Map, a Set or a promise; convert or await the value" }
    : unknown;

/** Throws `bad_request` for values that JSON cannot represent. */
export function jsonTextOf(value: unknown): string {
  try {
    const written = stringifyExactJson(value);
    if (written !== undefined) return written;
  } catch (error) {
    throw misuse(`the value cannot be written as JSON: ${error}`);
  }
  throw misuse(`a value of type ${typeof value} cannot be written as JSON`);
}

function bytesIn(source: MaybeWithValue): Uint8Array | undefined {
  if (source === undefined || ArrayBuffer.isView(source)) return source;
  if (typeof source !== "object" || source === null || "then" in source)
    throw misuse(
      "text and json take bytes, a record, a reply or an event; await a call before you pass its result",
    );
  return "value" in source ? source.value : source.record?.value;
}

function nameOf(source: MaybeWithValue): string {
  const key = source !== undefined && "key" in source ? source.key : undefined;
  return key instanceof Uint8Array ? `the value of ${new TextDecoder().decode(key)}` : "the value";
}
