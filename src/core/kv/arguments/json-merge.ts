import type { MustPause, Pausable } from "../pausable.ts";
import { type JsonTokens, ROOT, type Token } from "./json-tokens.ts";

/** Number of code units joined per chunk. Longer tokens get their own chunk. */
const PIECE_UNITS = 4096;
const LONG_TOKEN_UNITS = 64;
/** Number of values and names to process between pause checks. */
const STEP_TOKENS = 256;

const encoder = new TextEncoder();

/**
 * Applies a merge patch. `target` is undefined when no document exists yet. The result has no whitespace or duplicate names,
 * and its scalars and names keep their original text. Source: RFC 7386, section 2.
 */
export function* mergeJson(
  target: JsonTokens | undefined,
  patch: JsonTokens,
  mustPause: MustPause,
): Pausable<Uint8Array> {
  const merger = new Merger(target, patch, mustPause);
  yield* merger.merge(ROOT, ROOT);
  return merger.output.bytes();
}

class Merger {
  readonly output = new Output();
  readonly #target: JsonTokens | undefined;
  readonly #patch: JsonTokens;
  readonly #mustPause: MustPause;
  #tokens = 0;

  constructor(target: JsonTokens | undefined, patch: JsonTokens, mustPause: MustPause) {
    this.#target = target;
    this.#patch = patch;
    this.#mustPause = mustPause;
  }

  /** `old` is from the target and `change` is from the patch. */
  *merge(old: Token | undefined, change: Token): Pausable<void> {
    const { output } = this;
    const target = this.#target;
    if (this.#patch.kindOf(change) !== "object") return yield* this.#copy(this.#patch, change);
    const changes = yield* this.#namesOf(this.#patch, change);
    output.mark("{");
    if (old !== undefined && target?.kindOf(old) === "object") {
      for (const [key, oldName] of yield* this.#namesOf(target, old)) {
        const name = changes.get(key);
        if (name === undefined) yield* this.#copy(target, output.name(target, oldName));
        else yield* this.#mergeMember(oldName + 1, name);
        changes.delete(key);
      }
    }
    for (const name of changes.values()) yield* this.#mergeMember(undefined, name);
    output.mark("}");
  }

  *#mergeMember(old: Token | undefined, name: Token): Pausable<void> {
    const patch = this.#patch;
    if (this.#isPauseDue()) yield;
    const isNull = patch.text[patch.start(name + 1)] === "n";
    if (!isNull) yield* this.merge(old, this.output.name(patch, name));
  }

  *#copy(tokens: JsonTokens, value: Token): Pausable<void> {
    const { output } = this;
    if (this.#isPauseDue()) yield;
    const kind = tokens.kindOf(value);
    if (kind === "scalar") return output.token(tokens, value);
    output.mark(kind === "array" ? "[" : "{");
    if (kind === "object") {
      for (const name of (yield* this.#namesOf(tokens, value)).values())
        yield* this.#copy(tokens, output.name(tokens, name));
    } else {
      for (let item = value + 1; item < tokens.after(value); item = tokens.after(item)) {
        if (item > value + 1) output.mark(",");
        // A generator for each number would cost more than copying it.
        if (tokens.kindOf(item) === "scalar") output.token(tokens, item);
        else yield* this.#copy(tokens, item);
        if (this.#isPauseDue()) yield;
      }
    }
    output.mark(kind === "array" ? "]" : "}");
  }

  /** The name tokens of an object. A duplicate name keeps its first position but uses its last token. */
  *#namesOf(tokens: JsonTokens, object: Token): Pausable<Map<string, Token>> {
    const names = new Map<string, Token>();
    for (let name = object + 1; name < tokens.after(object); name = tokens.after(name + 1)) {
      names.set(tokens.nameOf(name), name);
      if (this.#isPauseDue()) yield;
    }
    return names;
  }

  #isPauseDue(): boolean {
    return ++this.#tokens % STEP_TOKENS === 0 && this.#mustPause();
  }
}

/** The output buffer. Joining a million short strings at the end would block for too long. */
class Output {
  #text = "";
  readonly #units: number[] = [];
  #count = 0;
  #lastMark = "";

  /** Begins a member of the open object, and returns the token of its value. */
  name(tokens: JsonTokens, name: Token): Token {
    if (this.#lastMark !== "{") this.mark(",");
    this.token(tokens, name);
    this.mark(":");
    return name + 1;
  }

  mark(mark: "{" | "}" | "[" | "]" | "," | ":"): void {
    if (this.#count >= PIECE_UNITS) this.#join();
    this.#units[this.#count++] = mark.charCodeAt(0);
    this.#lastMark = mark;
  }

  token(tokens: JsonTokens, token: Token): void {
    const start = tokens.start(token);
    const end = tokens.end(token);
    if (end - start < LONG_TOKEN_UNITS) {
      for (let at = start; at < end; at++) this.#units[this.#count++] = tokens.text.charCodeAt(at);
    } else {
      this.#join();
      this.#text += tokens.textOf(token);
    }
  }

  bytes(): Uint8Array {
    this.#join();
    return encoder.encode(this.#text);
  }

  #join(): void {
    this.#text += String.fromCharCode(...this.#units.slice(0, this.#count));
    this.#count = 0;
  }
}
