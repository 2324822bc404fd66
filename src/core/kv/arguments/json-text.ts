import { type JsonTokens, jsonTokens, ROOT, type Token, type TwiceNamed } from "./json-tokens.ts";

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * A JSON value. Scalars keep their source text, so numbers of any size or precision round-trip exactly. The parts of an
 * array or object are built lazily.
 */
export type Json = JsonObject | JsonArray | { readonly kind: "scalar"; readonly text: string };

/** Parses a JSON document (RFC 8259), or returns the syntax error. */
export function parseJson(bytes: Uint8Array, twiceNamed?: TwiceNamed): Json | string {
  const tokens = jsonTokens(bytes, twiceNamed);
  return typeof tokens === "string" ? tokens : jsonOf(tokens);
}

export function jsonOf(tokens: JsonTokens, token = ROOT): Json {
  const kind = tokens.kindOf(token);
  if (kind === "scalar") return { kind, text: tokens.textOf(token) };
  return kind === "object" ? new JsonObject(tokens, token) : new JsonArray(tokens, token);
}

/** Serializes the value without whitespace into a new buffer. */
export function printJson(json: Json): Uint8Array {
  const bytes = new TextEncoder().encode(json.kind === "scalar" ? json.text : json.tokens.textOf(json.token));
  let length = 0;
  let isInString = false;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] as number;
    if (isInString || byte > SPACE) bytes[length++] = byte;
    if (byte === QUOTE) isInString = !isInString;
    else if (byte === BACKSLASH) bytes[length++] = bytes[++at] as number;
  }
  return length === bytes.length ? bytes : bytes.slice(0, length);
}

class Container {
  readonly tokens: JsonTokens;
  readonly token: Token;

  constructor(tokens: JsonTokens, token: Token) {
    this.tokens = tokens;
    this.token = token;
  }
}

class JsonObject extends Container {
  readonly kind = "object";
  #members: ReadonlyMap<string, { readonly value: Json }> | undefined;

  get members(): ReadonlyMap<string, { readonly value: Json }> {
    this.#members ??= new Map(
      Array.from(this.#nameTokens(), (name) => [
        this.tokens.nameOf(name),
        { value: jsonOf(this.tokens, name + 1) },
      ]),
    );
    return this.#members;
  }

  /** Yields names lazily in document order, including duplicates. */
  *names(): Iterable<string> {
    for (const name of this.#nameTokens()) yield this.tokens.nameOf(name);
  }

  *#nameTokens(): Iterable<Token> {
    const { tokens, token } = this;
    for (let name = token + 1; name < tokens.after(token); name = tokens.after(name + 1)) yield name;
  }
}

class JsonArray extends Container {
  readonly kind = "array";
  #items: readonly Json[] | undefined;

  get items(): readonly Json[] {
    this.#items ??= [...this];
    return this.#items;
  }

  /** Like `items`, for a caller that may stop early. */
  *[Symbol.iterator](): Iterator<Json> {
    const { tokens, token } = this;
    for (let item = token + 1; item < tokens.after(token); item = tokens.after(item))
      yield jsonOf(tokens, item);
  }
}
