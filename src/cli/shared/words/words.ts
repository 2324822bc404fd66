import { usageError } from "../../../core/base/program-error.ts";
import { escapedByte, escapedText, unescapedBytes } from "../../../core/base/text/escaped-text.ts";

/** One word of a line, with its position and quoting. */
export interface Token {
  /** The unquoted word; `unescapedBytes` gives its bytes. */
  readonly word: string;
  /** A half-open range of character offsets. */
  readonly start: number;
  readonly end: number;
  /** True if it has no quotes or backslashes. */
  readonly isBare: boolean;
  /** The unclosed quote, if any. */
  readonly open: "'" | '"' | undefined;
}

/** An unescaped quote before the first closing bracket: `{"a":1`, `[{"a"`, `{'a':1}`, `{a:"b"}`. */
const QUOTE_IN_BRACKETS = /^[{[]\s*"|^[^}\]\\\s"']*["']/;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" };

/**
 * Splits a line into words, as a shell does. Single quotes are literal. Elsewhere \n, \r, \t and \xHH are
 * escapes, and a backslash protects punctuation. `#` at the start of a word begins a comment. Throws a usage
 * error with the position.
 */
export function wordsOf(line: string): readonly string[] {
  const tokens = tokensOf(line);
  const last = tokens.at(-1);
  if (last?.open !== undefined) throw usageError(`a ${last.open} is missing at the end of the line`);
  return tokens.map(({ word }) => word);
}

/** Like `wordsOf`, but with positions, and an unclosed quote is not an error. */
export function tokensOf(line: string): readonly Token[] {
  const tokens: Token[] = [];
  for (let at = 0; ;) {
    while (at < line.length && isBlank(line[at])) at++;
    if (at >= line.length || line[at] === "#") return tokens;
    const token = tokenAt(line, at);
    tokens.push(token);
    at = token.end;
  }
}

/** Strips a trailing comment from the line. */
export function withoutComment(line: string): string {
  return line.slice(0, tokensOf(line).at(-1)?.end ?? 0);
}

function tokenAt(line: string, start: number): Token {
  let word = "";
  let at = start;
  let isBare = true;
  let open: Token["open"];
  while (at < line.length && (open !== undefined || !isBlank(line[at]))) {
    const character = line[at] as string;
    if (open === undefined && /[{[]/.test(character) && /(?:^|=)$/.test(word)) {
      const end = jsonEndAt(line, at);
      if (end !== undefined) {
        word += line.slice(at, end);
        isBare &&= !line.slice(at, end).includes('"');
        at = end;
        continue;
      }
    }
    if (character === "\\" && open !== "'") {
      const escaped = escapeAt(line, at);
      word += escaped.text;
      at += escaped.length;
      isBare = false;
      continue;
    }
    at++;
    if (character === open) open = undefined;
    else if (open === undefined && (character === "'" || character === '"')) open = character;
    else word += character;
    if (character === "'" || character === '"') isBare = false;
  }
  return { word, start, end: at, isBare, open };
}

/** The end offset of a word's trailing JSON. Throws for malformed JSON, which would lose its quotes. */
function jsonEndAt(line: string, start: number): number | undefined {
  const end = jsonEnd(line, start);
  if (end !== undefined && (end === line.length || isBlank(line[end]))) return end;
  if (!QUOTE_IN_BRACKETS.test(line.slice(start))) return undefined;
  throw usageError(
    `character ${start + 1}: this is not valid JSON; to store it unchanged, put it in single quotes: '{"a":1}'`,
  );
}

interface Escape {
  readonly text: string;
  /** Length in characters, including the backslash. */
  readonly length: number;
}

function escapeAt(line: string, at: number): Escape {
  const hex = /^x([0-9a-fA-F]{2})/.exec(line.slice(at + 1, at + 4))?.[1];
  if (hex !== undefined) return { text: escapedByte(Number.parseInt(hex, 16)), length: 4 };
  const character = String.fromCodePoint(line.codePointAt(at + 1) ?? 0);
  const simple = ESCAPES[character];
  if (simple !== undefined) return { text: simple, length: 2 };
  if (at + 1 < line.length && !/[\p{L}\p{N}]/u.test(character)) {
    return { text: character, length: 1 + character.length };
  }
  throw usageError(`character ${at + 1}: a backslash must be followed by xHH, n, r, t or punctuation`);
}

function isBlank(character: string | undefined): boolean {
  return character !== undefined && /^[ \t\r\u00a0\u202f]$/.test(character);
}

/** Double-quotes and escapes bytes so that `wordsOf` reads them back. */
export function quoteBytes(bytes: Uint8Array): string {
  return `"${escapedText(bytes).replace(/[\p{C}\p{Zl}\p{Zp}"\\]/gu, escapeOf)}"`;
}

/** Like `quoteBytes`, but escapes instead of quoting, so that a typed prefix stays a prefix for completion. */
export function escapeBare(bytes: Uint8Array): string {
  return escapedText(bytes)
    .replace(/[\p{C}\p{Z}"'\\]/gu, escapeOf)
    .replace(/^#/, "\\#");
}

function escapeOf(character: string): string {
  if (/^["'\\ ]$/.test(character)) return `\\${character}`;
  const letter = Object.keys(ESCAPES).find((name) => ESCAPES[name] === character);
  if (letter !== undefined) return `\\${letter}`;
  return [...unescapedBytes(character)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
}

/**
 * The index just past the JSON object or array at `start`; undefined if there is no valid one. Callers treat
 * it as one literal word, because shell quoting would strip its quotes.
 */
export function jsonEnd(text: string, start: number): number | undefined {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at++) {
    const character = text[at] as string;
    if (isInString && character === "\\") at++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && "{[".includes(character)) depth++;
    else if (!isInString && "}]".includes(character) && --depth === 0)
      return isJson(text.slice(start, at + 1)) ? at + 1 : undefined;
  }
  return undefined;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
