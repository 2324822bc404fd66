import { utf8Text } from "../../base/text/utf8.ts";
import { type MustPause, NEVER, type Pausable, runToEnd } from "../pausable.ts";
import * as grammar from "./json-grammar.ts";

const { TRANSITIONS, ROW, STATE_MASK, ENDS, BEGINS_VALUE, BEGINS_NAME, IS_MARK, DEPTH_MAX } = grammar;
const { BEFORE_VALUE, BEFORE_NAME, AFTER_VALUE } = grammar;

/** How to handle duplicate names in an object. */
export type TwiceNamed = "last counts" | "refused";

/**
 * Called as each value begins, with its depth and its position from 1 in its array or object. It may throw, so that
 * a document is refused before all of it is read.
 */
export type JsonGuard = (depth: number, position: number) => void;

/** The index of a value or name. Tokens are numbered from 0 in document order, so a member's value follows its name. */
export type Token = number;

export const ROOT: Token = 0;

/** An array or object that is being read. */
interface Open {
  readonly token: Token;
  readonly isObject: boolean;
  position: number;
  /** Tracked only if names must be unique, starting with the second name. */
  names: Set<string> | undefined;
}

class JsonError extends Error {
  override readonly name = "JsonError";
}

/** Reading this many characters takes about ten milliseconds at worst. */
const STEP_UNITS = 65_536;
const SPACE = 0x20;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** Tokenizes a JSON document, or returns the syntax error. */
export function* readJson(
  bytes: Uint8Array,
  mustPause: MustPause,
  twiceNamed: TwiceNamed = "last counts",
): Pausable<JsonTokens | string> {
  const text = utf8Text(bytes);
  if (text === undefined) return "it is not UTF-8";
  const tokens = new JsonTokens(text, twiceNamed);
  for (;;) {
    const isComplete = tokens.step();
    if (isComplete !== false) return isComplete === true ? tokens : isComplete;
    if (mustPause()) yield;
  }
}

export function jsonTokens(bytes: Uint8Array, twiceNamed?: TwiceNamed): JsonTokens | string {
  return runToEnd(readJson(bytes, NEVER, twiceNamed));
}

/** Returns the JSON syntax error, if any. Request validation cannot yield, and this is much faster than indexing. */
export function invalidJsonReason(bytes: Uint8Array): string | undefined {
  if (utf8Text(bytes) !== undefined && isJson(bytes)) return undefined;
  const tokens = jsonTokens(bytes);
  return typeof tokens === "string" ? tokens : undefined;
}

function isJson(bytes: Uint8Array): boolean {
  const isObject = [false];
  let depth = 0;
  let state = BEFORE_VALUE;
  for (let at = 0; at <= bytes.length && state !== 0; at++) {
    const unit = at < bytes.length ? (bytes[at] as number) : SPACE;
    const transition = TRANSITIONS[state * ROW + (unit < ROW ? unit : ROW - 1)] as number;
    if (transition < IS_MARK) state = transition & STATE_MASK;
    else if (unit === OPEN_ARRAY || unit === OPEN_OBJECT) {
      isObject[++depth] = unit === OPEN_OBJECT;
      state = stateInside(unit === OPEN_OBJECT, depth);
    } else if (depth === 0) return false;
    else if (unit === COMMA) state = isObject[depth] ? BEFORE_NAME : BEFORE_VALUE;
    else if (unit === COLON) state = depth > DEPTH_MAX ? 0 : BEFORE_VALUE;
    else state = isObject[depth--] === (unit === CLOSE_OBJECT) ? AFTER_VALUE : 0;
  }
  return state === AFTER_VALUE && depth === 0;
}

function stateInside(isObject: boolean, depth: number): number {
  if (isObject) return grammar.BEFORE_FIRST_NAME;
  return depth > DEPTH_MAX ? grammar.IN_DEEPEST_ARRAY : grammar.BEFORE_FIRST_ITEM;
}

/**
 * A JSON text with a flat index of its values and names. A 1.5 MiB value can hold 800,000 of them, and parsing blocks
 * heartbeats. The parser is therefore incremental and allocates no objects for scalars.
 */
export class JsonTokens {
  readonly text: string;
  readonly #twiceNamed: TwiceNamed;
  readonly #guard: JsonGuard | undefined;
  /** Three numbers per token: its start offset, its end offset, and the next token after its children. */
  #index = new Int32Array(0);
  #count = 0;
  #at = 0;
  #state = BEFORE_VALUE;
  #top: Open | undefined;
  readonly #below: (Open | undefined)[] = [];

  constructor(text: string, twiceNamed: TwiceNamed, guard?: JsonGuard) {
    this.text = text;
    this.#twiceNamed = twiceNamed;
    this.#guard = guard;
  }

  /** Parses the next chunk. Returns a syntax error, or whether the document is complete, as all other methods require. */
  step(): boolean | string {
    const { length } = this.text;
    try {
      // A virtual trailing space terminates a final number.
      this.#readTo(Math.min(this.#at + STEP_UNITS, length + 1));
      if (this.#at <= length) return false;
      if (this.#state === grammar.IN_STRING || this.#state === grammar.IN_NAME)
        fail("a string is not closed", length);
      if (this.#state !== AFTER_VALUE || this.#top !== undefined) this.#failIn(this.#state, length);
      return true;
    } catch (error) {
      if (error instanceof JsonError) return error.message;
      throw error;
    }
  }

  kindOf(token: Token): "object" | "array" | "scalar" {
    const first = this.text.charCodeAt(this.start(token));
    return first === OPEN_OBJECT ? "object" : first === OPEN_ARRAY ? "array" : "scalar";
  }

  start(token: Token): number {
    return this.#index[3 * token] as number;
  }

  end(token: Token): number {
    return this.#index[3 * token + 1] as number;
  }

  /** The next token after this one and its children. */
  after(token: Token): Token {
    return this.#index[3 * token + 2] as number;
  }

  /** The token's source text. */
  textOf(token: Token): string {
    return this.text.slice(this.start(token), this.end(token));
  }

  /** The decoded string of a name token. */
  nameOf(name: Token): string {
    const written = this.text.slice(this.start(name) + 1, this.end(name) - 1);
    return written.includes("\\") ? (JSON.parse(this.textOf(name)) as string) : written;
  }

  #readTo(end: number): void {
    const { text } = this;
    const index = this.#grownBy(end - this.#at);
    let state = this.#state;
    for (let at = this.#at; at < end; at++) {
      const unit = at < text.length ? text.charCodeAt(at) : SPACE;
      const transition = TRANSITIONS[state * ROW + (unit < ROW ? unit : ROW - 1)] as number;
      if (transition === 0) this.#failIn(state, at);
      state = transition & STATE_MASK;
      if (transition === state) continue;
      if (transition & ENDS) index[3 * this.#count - 2] = at;
      if (transition & (BEGINS_VALUE | BEGINS_NAME)) {
        if (transition & BEGINS_VALUE) this.#guard?.(this.#below.length, this.#top?.position ?? 1);
        const token = this.#count++;
        index[3 * token] = at;
        index[3 * token + 2] = token + 1;
      }
      if (transition & IS_MARK) state = this.#stateAfter(unit, at);
    }
    this.#state = state;
    this.#at = end;
  }

  #grownBy(tokens: number): Int32Array {
    const needed = 3 * (this.#count + tokens);
    if (needed <= this.#index.length) return this.#index;
    const grown = new Int32Array(Math.max(needed, 2 * this.#index.length));
    grown.set(this.#index.subarray(0, 3 * this.#count));
    this.#index = grown;
    return grown;
  }

  #stateAfter(mark: number, at: number): number {
    const top = this.#top;
    if (mark === OPEN_ARRAY || mark === OPEN_OBJECT) return this.#open(mark === OPEN_OBJECT);
    if (top === undefined) return this.#failIn(AFTER_VALUE, at);
    if (mark === COMMA) {
      top.position++;
      return top.isObject ? BEFORE_NAME : BEFORE_VALUE;
    }
    if (mark === COLON) {
      if (this.#twiceNamed === "refused" && top.position > 1) this.#refuseRepeat(top, at + 1);
      if (this.#below.length > DEPTH_MAX) fail(grammar.TOO_DEEP, at + 1);
      return BEFORE_VALUE;
    }
    if (top.isObject !== (mark === CLOSE_OBJECT)) this.#failIn(AFTER_VALUE, at);
    this.#index[3 * top.token + 1] = at + 1;
    this.#index[3 * top.token + 2] = this.#count;
    this.#top = this.#below.pop();
    return AFTER_VALUE;
  }

  #open(isObject: boolean): number {
    const depth = this.#below.push(this.#top);
    this.#top = { token: this.#count - 1, isObject, position: 1, names: undefined };
    return stateInside(isObject, depth);
  }

  #refuseRepeat(object: Open, at: number): void {
    const name = this.#count - 1;
    object.names ??= new Set<string>().add(this.nameOf(object.token + 1));
    if (object.names.add(this.nameOf(name)).size < object.position)
      fail(`the name ${this.textOf(name)} is given twice`, at);
  }

  #failIn(state: number, at: number): never {
    const { reason, back = 0 } = grammar.FAULTS[state] ?? {};
    const top = this.#top;
    const afterValue =
      top === undefined
        ? "extra text follows the document"
        : `an ${top.isObject ? "object" : "array"} is not closed`;
    return fail(reason ?? afterValue, at - back);
  }
}

function fail(reason: string, at: number): never {
  throw new JsonError(`${reason}, at character ${at + 1}`);
}
