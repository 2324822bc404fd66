import { unreachable } from "../../core/base/assert.ts";
import { copyBytes } from "../../core/base/bytes.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import { nearestName } from "../../core/base/text/nearest.ts";

/**
 * The values that an option accepts. `flag`: a boolean; `timeout`: ms above 0; `wait`: ms from 0; `count`: a
 * positive integer; `signal`: an AbortSignal; `function`: a callback; `true`: checked where it is used.
 */
export type Rule = true | "flag" | "timeout" | "wait" | "count" | "signal" | "function";

/** A rule for each option. The compiler checks that the list is complete. */
export type Names<Options> = Readonly<Record<keyof Options, Rule>>;

/** The longest delay of a Node timer: 24.8 days. */
const MS_MAX = 2 ** 31 - 1;

/**
 * Throws `bad_request` for unknown names and invalid values. Ignoring a misspelled option could silently drop a
 * condition or a TTL. `undefined` counts as absent.
 */
export function validateOptions(what: string, given: unknown, names: Readonly<Record<string, Rule>>): void {
  const values = objectOf(given, what === "option" ? "options" : what.replace("part of ", ""));
  for (const name in values) {
    if (!Object.hasOwn(names, name)) throw misuse(unknownText(what, name, names));
    const [rule, value] = [names[name], values[name]];
    if (rule === true || rule === undefined || value === undefined) continue;
    const lack = lackOf(value, rule);
    if (lack !== undefined) throw misuse(`${name} is ${shown(value)}; expected ${lack}`);
  }
}

function unknownText(what: string, name: string, names: object): string {
  const nearest = nearestName(name.slice(0, 60), Object.keys(names));
  return `unknown ${what} ${name}${nearest === undefined ? "" : `; did you mean ${nearest}?`}`;
}

/** Describes the expected value if `value` breaks the rule. */
function lackOf(value: unknown, rule: Exclude<Rule, true>): string | undefined {
  switch (rule) {
    case "flag":
      return typeof value === "boolean" ? undefined : "true or false";
    case "timeout":
      return isMs(value) && value > 0 ? undefined : `a positive number of ms, at most ${MS_MAX}`;
    case "wait":
      return isMs(value) && value >= 0 ? undefined : `a number of ms from 0 to ${MS_MAX}`;
    case "count":
      return Number.isSafeInteger(value) && Number(value) > 0 ? undefined : "a positive integer";
    case "signal":
      return isSignal(value) ? undefined : "an AbortSignal";
    case "function":
      return typeof value === "function" ? undefined : "a function";
    default:
      return unreachable(rule);
  }
}

function isMs(value: unknown): value is number {
  return typeof value === "number" && value <= MS_MAX;
}

/** Avoids `instanceof`, which fails for a signal from another realm. */
function isSignal(value: unknown): boolean {
  return typeof value === "object" && value !== null && "aborted" in value && "addEventListener" in value;
}

/** Also true for an array from another realm, such as a test runner's sandbox. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && Reflect.get(value, Symbol.toStringTag) === "Uint8Array";
}

/** Throws `bad_request` unless `given` is an object other than an array. */
export function objectOf(given: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof given === "object" && given !== null && !Array.isArray(given))
    return given as Readonly<Record<string, unknown>>;
  throw misuse(`${what} must be an object; got ${shown(given)}`);
}

/** Throws `bad_request` unless the argument is an array. */
export function listOf<Item>(given: readonly Item[], what: string): readonly Item[] {
  if (Array.isArray(given)) return given;
  throw misuse(`${what} must be an array; got ${shown(given)}`);
}

/** Describes a value for an error message. */
export function shown(value: unknown): string {
  if (typeof value === "string") return `the text '${value.slice(0, 60)}'`;
  if (typeof value === "bigint") return `the bigint ${value}n`;
  if (Array.isArray(value)) return "an array";
  if (typeof value === "object" && value !== null) return "an object";
  return typeof value === "function" || typeof value === "symbol" ? `a ${typeof value}` : `${value}`;
}

/** Throws `bad_request` unless the argument is a non-negative integer. */
export function wholeNumber(value: number, name: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw misuse(`${name} is ${shown(value)}; expected a non-negative integer`);
}

/** Throws `bad_request` unless the argument is a valid revision. Revisions start at 1. */
export function positiveRevision(revision: number): number {
  if (wholeNumber(revision, "revision") > 0) return revision;
  throw misuse("revisions start at 1");
}

/** The validated `revision` option, ready to be spread into a request. */
export function revisionOf({ revision }: { readonly revision?: number }): { readonly revision?: number } {
  return revision === undefined ? {} : { revision: positiveRevision(revision) };
}

/** Throws `bad_request` unless the verifier is a Uint8Array. */
export function verifierOf(verifier: Uint8Array): Uint8Array {
  if (isBytes(verifier)) return copyBytes(verifier);
  throw misuse(`a verifier must be a Uint8Array; got ${shown(verifier)}`);
}

/**
 * Makes a class's methods throw `bad_request` for a callback, or for options after the last parameter, which JavaScript
 * would drop in silence. Wrapping covers every method, and leaves its signature alone. A method's `length` omits its
 * parameters with a default, so `defaults` counts those, unless there is one.
 */
export function refuseSurplusArguments(
  prototype: object,
  defaults: Readonly<Record<string, number>> = {},
): void {
  for (const [name, { value: method }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (typeof method !== "function" || name === "constructor") continue;
    const required = method.length;
    const argumentsMax = required + (defaults[name] ?? 1);
    function checked(this: unknown, ...args: unknown[]): unknown {
      const last = args.at(-1);
      if (args.length > required && typeof last === "function")
        throw misuse(`${name}() takes no callback; use its result, with await or for await`);
      if (args.length > argumentsMax && shown(last) === "an object")
        throw misuse(`${name}() takes all its options in one object, so its last argument would be ignored`);
      return method.apply(this, args);
    }
    Object.defineProperties(checked, { name: { value: name }, length: { value: required } });
    Object.defineProperty(prototype, name, { value: checked });
  }
}

/** The error for a call that is invalid, or that its node cannot serve. Nothing has changed. */
export function misuse(message: string): KvdError {
  return new KvdError(failure("bad_request", "not_applied", message));
}
