import { choiceOf } from "../../../core/base/text/choice.ts";
import { DURATION_FORMS, durationMs } from "../../../core/base/text/duration.ts";
import { nearestName } from "../../../core/base/text/nearest.ts";
import { pointInTimeOf, TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { YES_NO_FORMS, yesOrNo } from "../../../core/base/text/yes-no.ts";
import { type LeaseIds, leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { badRequest } from "./http-error.ts";
import { base64Octets, percentDecoded } from "./octets.ts";

const LEASE_ID_MAX = 2n ** 63n - 1n;
/** Far more than any duration needs. A body could hold millions of parts such as `0s`. */
const DURATION_CHARACTERS_MAX = 1000;

/** The type of a query parameter. `bytes` come as UTF-8 under the name, or as base64 under `NAME_b64`. */
export type ParameterKind =
  | { readonly kind: "bytes" | "text" | "flag" | "duration" }
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  | { readonly kind: "choice"; readonly values: readonly string[] };

/** A route's query parameter definition. */
export type Parameter = ParameterKind & {
  readonly name: string;
  readonly describe: string;
  /** Whether it may be specified more than once. The last value counts. */
  readonly mayRepeat?: boolean;
};

/** Request fields from the query or body. */
export interface Fields {
  /** The bytes under `name`, or in base64 under `NAME_b64`. */
  bytes(name: string): Uint8Array | undefined;
  text(name: string): string | undefined;
}

/**
 * The parameters of a query or form. Duplicate and unknown ones are rejected. All methods throw a 400 that says
 * which parameter is wrong, and why.
 */
export class Parameters implements Fields {
  readonly #values: ReadonlyMap<string, Uint8Array>;

  /**
   * `encoded` excludes the question mark. `declared` lists the allowed parameters. Values are inherited from `others`.
   */
  constructor(encoded: string, declared: readonly Parameter[], others?: Parameters) {
    const allowed = declared.flatMap(({ name, kind }) => (kind === "bytes" ? [name, `${name}_b64`] : [name]));
    const values = new Map<string, Uint8Array>(others === undefined ? [] : others.#values);
    for (const [name, value] of pairsOf(encoded)) {
      if (!allowed.includes(name)) throw badRequest(unknownReason(name, allowed));
      if (values.has(name) && !declared.some((one) => one.name === name && one.mayRepeat))
        throw badRequest(`the parameter ${name} must not be specified more than once`);
      values.set(name, value);
    }
    this.#values = values;
  }

  get names(): readonly string[] {
    return [...this.#values.keys()];
  }

  bytes(name: string): Uint8Array | undefined {
    const encoded = this.text(`${name}_b64`);
    const unencoded = this.#values.get(name);
    if (encoded === undefined) {
      if (unencoded !== undefined && utf8Text(unencoded) === undefined)
        throw badRequest(
          `the parameter ${name} is not valid UTF-8; pass binary data as ${name}_b64, in base64`,
        );
      return unencoded;
    }
    if (unencoded !== undefined)
      throw badRequest(`${name} and ${name}_b64 are mutually exclusive; specify one`);
    return base64Octets(encoded, `the parameter ${name}_b64`);
  }

  text(name: string): string | undefined {
    const bytes = this.#values.get(name);
    if (bytes === undefined) return undefined;
    const text = utf8Text(bytes);
    if (text === undefined) throw badRequest(`the parameter ${name} is not valid UTF-8`);
    return text;
  }

  /** True if the parameter is present with no value or with an affirmative one. */
  flag(name: string): boolean {
    const text = this.text(name);
    if (text === undefined) return false;
    return text === "" || checkedFlag(text, name);
  }

  integer(name: string, min: number, max: number): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const number = wholeNumberOf(text);
    if (number !== undefined && number >= min && number <= max) return number;
    throw badRequest(`${name}=${text}: expected an integer from ${min} to ${max}`);
  }

  lease(name: string): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : checkedLease(text, name).leaseId;
  }

  /** In ms, from `msMin` to `msMax`. */
  duration(name: string, msMax: number, msMin = 1): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : checkedDuration(text, name, msMax, msMin);
  }

  pointInTime(name: string, now: Date): Date | undefined {
    const text = this.text(name);
    const pointInTime = text === undefined ? undefined : pointInTimeOf(text, now);
    if (text !== undefined && pointInTime === undefined)
      throw badRequest(
        `${name}=${text.slice(0, 40)}: a time is required, such as ${TIME_FORMS}; write + as %2B`,
      );
    return pointInTime;
  }

  choice<Value extends string>(name: string, values: readonly Value[]): Value | undefined {
    const text = this.text(name);
    const value = text === undefined ? undefined : choiceOf(text, values);
    if (text !== undefined && value === undefined)
      throw badRequest(`${name}=${text}: expected one of ${values.join(", ")}`);
    return value;
  }
}

/** Parses a kvd lease id, or the 64-bit id that etcd clients see. Throws a 400 that names `where`. */
export function checkedLease(text: string, where: string, min = 1): LeaseIds {
  const id = /^\d{1,19}$/.test(text) ? BigInt(text) : -1n;
  if (id >= min && id <= LEASE_ID_MAX) return leaseIdsOf(id);
  throw badRequest(`${where} must be an integer from ${min} to ${LEASE_ID_MAX}`);
}

/** Throws a 400 that names `where` when the text is not a boolean. */
export function checkedFlag(text: string, where: string): boolean {
  const flag = yesOrNo(text);
  if (flag === undefined) throw badRequest(`${where}=${text.slice(0, 40)}: ${YES_NO_FORMS} is required`);
  return flag;
}

/**
 * Parses a duration such as `30s` into ms. Throws a 400 that names `where` if it is malformed or out of
 * range.
 */
export function checkedDuration(text: string, where: string, msMax: number, msMin: number): number {
  const ms = text.length > DURATION_CHARACTERS_MAX ? undefined : durationMs(text);
  if (ms !== undefined && ms >= msMin && ms <= msMax) return ms;
  const bounds = `from ${msMin}ms to ${msMax}ms`;
  throw badRequest(
    `${where}=${text.slice(0, 40)}: a duration ${bounds} is required, such as ${DURATION_FORMS}`,
  );
}

/** The pairs of a query or form, in order; a name without `=` has the empty value. */
export function pairsOf(encoded: string): readonly (readonly [name: string, value: Uint8Array])[] {
  return (encoded.match(/[^&]+/g) ?? []).map((part) => {
    const equals = part.indexOf("=");
    const name = percentDecoded(equals === -1 ? part : part.slice(0, equals), " ");
    const value = percentDecoded(equals === -1 ? "" : part.slice(equals + 1), " ");
    if (name === undefined || value === undefined)
      throw badRequest(`'${part.slice(0, 60)}': a % must be followed by two hexadecimal digits`);
    const text = utf8Text(name);
    if (text === undefined) throw badRequest("a parameter name is not valid UTF-8");
    return [text, value] as const;
  });
}

function unknownReason(name: string, allowed: readonly string[]): string {
  const shown = name.slice(0, 60);
  const nearest = nearestName(shown, allowed);
  const known =
    allowed.length === 0 ? "this route has no parameters" : `valid parameters are ${allowed.join(", ")}`;
  return `'${shown}' is not a parameter; ${nearest === undefined ? known : `did you mean ${nearest}?`}`;
}
