import Negotiator from "negotiator";
import { SLOT_KEYS_MAX, TXN_OPERATIONS_MAX, VALUE_BYTES_MAX } from "../../base/limits.ts";
import { nearestName } from "../../base/nearest.ts";
import { savedText, TextError, withoutInvisibleEnds } from "../../base/saved-text.ts";
import type { Json, JsonGuard, Member } from "../../kv/arguments/json-text.ts";
import { parseJson, printJson } from "../../kv/arguments/json-text.ts";
import { badRequest, HttpError } from "./http-error.ts";
import { base64Octets, textOctets } from "./octets.ts";
import type { Fields } from "./parameters.ts";
import { checkedDuration, checkedFlag } from "./parameters.ts";

/** The largest transaction, with one argument of the greatest size in which every second byte is a value. */
const JSON_VALUES_MAX = 16 * TXN_OPERATIONS_MAX + VALUE_BYTES_MAX / 2;

/** Parses a body as JSON. Throws a 400 when it is not JSON, or has a name twice. */
export function jsonBody(body: Uint8Array, guard?: JsonGuard): Json {
  if (body.length === 0) throw badRequest("the body is empty; a JSON document is needed");
  const text = withoutInvisibleEnds(bodyText(body));
  const json = parseJson(new TextEncoder().encode(text), "refused", guard);
  if (typeof json !== "string") return json;
  const isUnquoted = /^[\s'"]*[{[]\s*[^\s"'{}[\],]+\s*[:,}\]]/.test(text);
  const hint = isUnquoted
    ? "; a shell may have taken its quotes: send it as a file, by --data-binary @FILE"
    : "";
  throw badRequest(`the body is not JSON: ${json}${hint}`);
}

/**
 * Like `jsonBody`, for a body that is a list of operations, or has such lists as members. It counts while it reads,
 * because the node stands still meanwhile, and a parsed value takes a hundred times the memory of its text.
 */
export function listBody(body: Uint8Array, entriesMax: number): Json {
  let values = 0;
  return jsonBody(body, (depth, position) => {
    if (depth <= 2 && position > entriesMax) throw tooMany(entriesMax);
    if (++values > JSON_VALUES_MAX)
      throw badRequest(
        `the body has more than ${JSON_VALUES_MAX} JSON values; send large documents as strings`,
      );
  });
}

function tooMany(limit: number): HttpError {
  return badRequest(
    `the body has too many entries for one request; the limit is ${limit}: send them in several`,
  );
}

/** Reads a body as text, in whichever encoding an editor saved it. Throws a 400 for binary data. */
export function bodyText(body: Uint8Array): string {
  try {
    return savedText(body);
  } catch (error) {
    if (error instanceof TextError) throw badRequest(`line ${error.line} of the body is ${error.message}`);
    throw error;
  }
}

/**
 * The members of a JSON object, whose names are all known. All methods throw a 400 that says which member is
 * wrong, and why.
 */
export class JsonFields implements Fields {
  readonly #members: ReadonlyMap<string, Member>;
  /** Where the object is, to be put before a member's name in messages: `` or `compare[0].`. */
  readonly #where: string;

  /** `names` lists all members that there may be. A member that holds bytes may also end in `_b64`. */
  constructor(json: Json, names: readonly string[], where = "") {
    if (json.kind !== "object") throw badRequest(`${where === "" ? "the body" : where} is not a JSON object`);
    this.#where = where === "" ? "" : `${where}.`;
    this.#members = json.members;
    for (const name of json.members.keys()) {
      if (names.includes(name.replace(/_b64$/, ""))) continue;
      const nearest = nearestName(name.slice(0, 60), names);
      const hint = nearest === undefined ? `the fields are ${names.join(", ")}` : `did you mean ${nearest}?`;
      throw badRequest(`'${this.#where}${name.slice(0, 60)}' is not known; ${hint}`);
    }
  }

  has(name: string): boolean {
    return this.#members.has(name);
  }

  /** The member's value as it is. JSON null counts as absent. */
  json(name: string): Json | undefined {
    const value = this.#members.get(name)?.value;
    return value?.kind === "scalar" && value.text === "null" ? undefined : value;
  }

  /** A string as UTF-8, or the bytes of `NAME_b64`. */
  bytes(name: string): Uint8Array | undefined {
    const encoded = this.text(`${name}_b64`);
    const text = this.text(name);
    if (encoded !== undefined && text !== undefined)
      throw badRequest(`${this.#where}${name} and ${name}_b64 exclude each other; name one`);
    if (encoded !== undefined) return base64Octets(encoded, `${this.#where}${name}_b64`);
    return text === undefined ? undefined : textOctets(text, `${this.#where}${name}`);
  }

  /** Like `bytes`, but also accepts a number, an object or an array, as its JSON text. */
  document(name: string): Uint8Array | undefined {
    const value = this.json(name);
    return value === undefined || isString(value) ? this.bytes(name) : printJson(value);
  }

  text(name: string): string | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    if (isString(value)) return JSON.parse(value.text) as string;
    throw badRequest(`${this.#where}${name} is not a string`);
  }

  flag(name: string): boolean | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    if (value.kind !== "scalar") throw badRequest(`${this.#where}${name} is neither true nor false`);
    const { text } = value;
    return checkedFlag(text.startsWith('"') ? (JSON.parse(text) as string) : text, `${this.#where}${name}`);
  }

  /** A whole number written with digits only; `1e2` is refused. */
  integer(name: string, min: number, max: number): number | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    const isWhole = value.kind === "scalar" && /^\d{1,16}$/.test(value.text);
    const number = isWhole ? Number(value.text) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw badRequest(`${this.#where}${name} is not a whole number from ${min} to ${max}`);
  }

  duration(name: string, msMax: number, msMin = 1): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : checkedDuration(text, `${this.#where}${name}`, msMax, msMin);
  }

  /** The items of an array. */
  items(name: string): readonly Json[] | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    if (value.kind === "array") return value.items;
    throw badRequest(`${this.#where}${name} is not an array`);
  }

  /** Throws a 400 when the member is missing. */
  need<Value>(value: Value | undefined, name: string): Value {
    if (value !== undefined) return value;
    throw badRequest(`${this.#where}${name} is missing`);
  }
}

export function isString(json: Json): json is Extract<Json, { kind: "scalar" }> {
  return json.kind === "scalar" && json.text.startsWith('"');
}

/** The offered type that an Accept header prefers. The first one also serves a request that accepts none of them. */
export function preferredType(
  accept: string | undefined,
  ...offered: readonly [string, ...string[]]
): string {
  if (accept === undefined) return offered[0];
  // Drop all parameters except the weight: negotiator would require them to match, and they change no answer here.
  const headers = { accept: accept.replaceAll(/;(?!\s*q=)[^;,]*/gi, "") };
  return new Negotiator({ headers }).mediaType(offered) ?? offered[0];
}

export const JSON_MEDIA_TYPE = "application/json";

/** Media types whose body may be JSON. Forms are included, because `curl -d` labels every body as one. */
const JSON_TYPES = /^(?:application\/(?:[\w.-]+\+)?json|application\/x-www-form-urlencoded)?$/;
export const FORM_TYPE = "application/x-www-form-urlencoded";

/** The media type without its parameters, lower case; empty when there is none. */
export function mediaType(contentType: string | undefined): string {
  return (contentType ?? "").split(";")[0]?.trim().toLowerCase() ?? "";
}

/**
 * Whether a body is a form: it has that content type, and does not begin like JSON. `curl -d '{...}'` labels JSON as a
 * form, while a real form escapes its braces. Throws a 415 for other types.
 */
export function isForm(type: string, body: Uint8Array): boolean {
  if (!JSON_TYPES.test(type))
    throw new HttpError(
      415,
      "unsupported_media_type",
      `'${type}' is not supported here; send application/json`,
    );
  return type === FORM_TYPE && !/^\s*['"]?[{[]/.test(bodyText(body));
}

/** The text of a form, still percent-encoded. Throws a 400 if it has too many fields, or is only labelled as a form. */
export function formText(body: Uint8Array): string {
  const text = bodyText(body).replaceAll(/^\n+|(?<!\n)\n+$/g, "");
  // A form has its line ends percent-encoded. A body with bare ones is another kind of file.
  if (text.includes("\n"))
    throw badRequest(
      "the body has several lines, so it is not a form; send JSON, or write a line end as %0A; kvcli import reads CSV and other files",
    );
  let count = 0;
  for (const [part] of text.matchAll(/[^&]+/g)) {
    if (++count > SLOT_KEYS_MAX) throw tooMany(SLOT_KEYS_MAX);
    if (!part.includes("="))
      throw badRequest(`'${part.slice(0, 60)}' in the form has no value; write NAME=VALUE, or send JSON`);
  }
  return Buffer.from(text, "utf8").toString("latin1");
}
