import Negotiator from "negotiator";
import { nearestName } from "../../../core/base/text/nearest.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { type Json, printJson } from "../../../core/kv/arguments/json-text.ts";
import type { LeaseIds } from "../../../core/kv/lease-id.ts";
import { badRequest } from "./http-error.ts";
import { noteNullSafeguard } from "./null-safeguards.ts";
import { base64Octets, textOctets } from "./octets.ts";
import type { Fields } from "./parameters.ts";
import { checkedDuration, checkedFlag, checkedLease } from "./parameters.ts";

/**
 * Typed access to a JSON object with known field names. All methods throw a 400 that identifies the invalid field and
 * the reason.
 */
export class JsonFields implements Fields {
  readonly #members: ReadonlyMap<string, { readonly value: Json }>;
  /** The object's path, prepended to field names in errors: `` or `compare[0].`. */
  readonly #where: string;

  /** `names` lists the allowed fields. Byte fields also accept a `_b64` suffix. */
  constructor(json: Json, names: readonly string[], where = "") {
    if (json.kind !== "object")
      throw badRequest(`${where === "" ? "the body" : where} must be a JSON object`);
    this.#where = where === "" ? "" : `${where}.`;
    // Check this first, because an object with unknown fields may be huge.
    for (const name of json.names()) {
      if (names.includes(name.replace(/_b64$/, ""))) continue;
      const nearest = nearestName(name.slice(0, 60), names);
      const hint =
        nearest === undefined
          ? `valid fields are ${[...new Set(names)].join(", ")}`
          : `did you mean ${nearest}?`;
      throw badRequest(`'${this.#where}${name.slice(0, 60)}' is not known; ${hint}`);
    }
    this.#members = json.members;
    noteNullSafeguard(json.tokens, this);
  }

  has(name: string): boolean {
    return this.#members.has(name);
  }

  /** The member's raw value. JSON null is treated as absent. */
  json(name: string): Json | undefined {
    const value = this.#members.get(name)?.value;
    return value?.kind === "scalar" && value.text === "null" ? undefined : value;
  }

  /** A string as UTF-8, or the bytes of `NAME_b64`. */
  bytes(name: string): Uint8Array | undefined {
    const encoded = this.text(`${name}_b64`);
    const text = this.text(name);
    if (encoded !== undefined && text !== undefined)
      throw badRequest(`${this.#where}${name} and ${name}_b64 are mutually exclusive; specify one`);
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
    throw badRequest(`${this.#where}${name} must be a string`);
  }

  flag(name: string): boolean | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    if (value.kind !== "scalar") throw badRequest(`${this.#where}${name} must be true or false`);
    const { text } = value;
    return checkedFlag(text.startsWith('"') ? (JSON.parse(text) as string) : text, `${this.#where}${name}`);
  }

  /** An integer written with digits only; `1e2` is refused. */
  integer(name: string, min: number, max: number): number | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    const number = value.kind === "scalar" ? wholeNumberOf(value.text) : undefined;
    if (number !== undefined && number >= min && number <= max) return number;
    const found = isString(value) ? ", not a string" : "";
    throw badRequest(`${this.#where}${name} must be an integer from ${min} to ${max}${found}`);
  }

  lease(name: string): number | undefined {
    return this.leaseIds(name, 1)?.leaseId;
  }

  /** The id may also be a string, because many JSON encoders would round it. */
  leaseIds(name: string, min: number): LeaseIds | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    const text = value.kind === "scalar" ? value.text.replace(/^"(.*)"$/, "$1") : "";
    return checkedLease(text, `${this.#where}${name}`, min);
  }

  duration(name: string, msMax: number, msMin = 1): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : checkedDuration(text, `${this.#where}${name}`, msMax, msMin);
  }

  /** The items of an array. */
  items(name: string): Iterable<Json> | undefined {
    const value = this.json(name);
    if (value === undefined) return undefined;
    if (value.kind === "array") return value;
    throw badRequest(`${this.#where}${name} must be an array`);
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

/** Selects a media type using the Accept header, falling back to the first one offered. */
export function preferredType(
  accept: string | undefined,
  ...offered: readonly [string, ...string[]]
): string {
  if (accept === undefined) return offered[0];
  // Drop all parameters except the weight. They are irrelevant here, but negotiator would require a match.
  const headers = { accept: accept.replaceAll(/;(?!\s*q=)[^;,]*/gi, "") };
  return new Negotiator({ headers }).mediaType(offered) ?? offered[0];
}

export const JSON_MEDIA_TYPE = "application/json";
