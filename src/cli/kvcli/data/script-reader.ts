import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { type LeaseIds, parseLeaseId } from "../../../core/kv/lease-id.ts";
import { jsonEnd } from "../../shared/words/words.ts";

const ESCAPES: Readonly<Record<string, number>> = { n: 10, r: 13, t: 9, "\\": 92, '"': 34 };

/**
 * The scanner for transactions. Words are unquoted, single-quoted (literal), or double-quoted with the
 * escapes \n, \r, \t, \\, \" and \xHH. `complain` turns a message into the error to throw.
 */
export class ScriptReader {
  readonly #text: string;
  readonly #complain: (message: string) => Error;
  #at = 0;

  constructor(text: string, complain: (message: string) => Error) {
    this.#text = text;
    this.#complain = complain;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  /** Whether an operation may end here. */
  get isAtBreak(): boolean {
    this.skipSpaces();
    return this.isAtEnd || this.#text[this.#at] === ";" || this.#text[this.#at] === "\n";
  }

  /** Whether the next word on this line is an unquoted option. */
  get isAtOption(): boolean {
    this.skipSpaces();
    return /^--[a-z]/.test(this.#text.slice(this.#at, this.#at + 3));
  }

  /** Whether the next word on this line is a bare `-` or `@FILE`. */
  get isAtSource(): boolean {
    this.skipSpaces();
    return /^(?:@|-(?:[\s;]|$))/.test(this.#text.slice(this.#at, this.#at + 2));
  }

  /** Whether the remaining input matches `pattern`, which must start with `^`. */
  isAt(pattern: RegExp): boolean {
    return pattern.test(this.#text.slice(this.#at));
  }

  /** Skips whitespace, comments and the `marks`. */
  skipBlanks(marks = ""): void {
    for (;;) {
      const character = this.#text[this.#at];
      if (character === undefined) return;
      if (character === "#") this.#skipComment();
      else if (/\s/.test(character) || marks.includes(character)) this.#at++;
      else return;
    }
  }

  isAtKeyword(keyword: string): boolean {
    const after = this.#text[this.#at + keyword.length];
    return (
      this.#text.slice(this.#at, this.#at + keyword.length).toLowerCase() === keyword &&
      (after === undefined || /[\s;]/.test(after))
    );
  }

  takeKeyword(keyword: string): boolean {
    const isThere = this.isAtKeyword(keyword);
    if (isThere) this.#at += keyword.length;
    return isThere;
  }

  takeMark(mark: string): boolean {
    const isThere = this.#text.startsWith(mark, this.#at);
    if (isThere) this.#at += mark.length;
    return isThere;
  }

  /** Consumes zero or more letters and returns them in lowercase. */
  takeName(): string {
    const name = /^[a-z]*/i.exec(this.#text.slice(this.#at))?.[0] ?? "";
    this.#at += name.length;
    return name.toLowerCase();
  }

  takeNumber(): number {
    const word = /^[^\s;&]*/.exec(this.#text.slice(this.#at))?.[0] ?? "";
    const number = wholeNumberOf(word);
    if (number === undefined) throw this.error("expected an integer");
    this.#at += word.length;
    return number;
  }

  takeLeaseIds(): LeaseIds {
    const word = /^[^\s;&]*/.exec(this.#text.slice(this.#at))?.[0] ?? "";
    const ids = parseLeaseId(word);
    if (ids === undefined) throw this.error("expected an integer, or a lease id as etcdctl prints it");
    this.#at += word.length;
    return ids;
  }

  takeFlag(flag: string): boolean {
    this.skipSpaces();
    return this.takeKeyword(flag);
  }

  /** The next word on this line. */
  takeArgument(what: string): Uint8Array {
    if (this.isAtBreak) throw this.error(`expected ${what}`);
    return this.takeWord();
  }

  /** Consumes a quoted word, or text up to a space, a semicolon or one of `stops`. */
  takeWord(stops = ""): Uint8Array {
    const first = this.#text[this.#at];
    if (first === "'" || first === '"') return this.#quoted(first);
    const start = this.#at;
    const end = first === "{" || first === "[" ? jsonEnd(this.#text, start) : undefined;
    if (end !== undefined && /^(?:[\s;]|$)/.test(this.#text.slice(end, end + 1))) this.#at = end;
    for (;;) {
      const character = this.#text[this.#at];
      if (character === undefined || /[\s;]/.test(character) || stops.includes(character)) break;
      this.#at++;
    }
    if (this.#at === start) throw this.error("expected a word");
    return unescapedBytes(this.#text.slice(start, this.#at));
  }

  error(message: string): Error {
    const lines = this.#text.slice(0, this.#at).split("\n");
    return this.#complain(`line ${lines.length}, character ${(lines.at(-1)?.length ?? 0) + 1}: ${message}`);
  }

  #quoted(quote: string): Uint8Array {
    const parts: Uint8Array[] = [];
    for (this.#at++; !this.isAtEnd;) {
      const character = String.fromCodePoint(this.#text.codePointAt(this.#at) ?? 0);
      this.#at += character.length;
      if (character === quote) return Buffer.concat(parts);
      if (character === "\\" && quote === '"') parts.push(this.#escape());
      else parts.push(unescapedBytes(character));
    }
    throw this.error(`a ${quote} is missing`);
  }

  #escape(): Buffer {
    const hex = /^x([0-9a-fA-F]{2})/.exec(this.#text.slice(this.#at, this.#at + 3))?.[1];
    if (hex !== undefined) {
      this.#at += 3;
      return Buffer.from(hex, "hex");
    }
    const byte = ESCAPES[this.#text[this.#at] ?? ""];
    if (byte === undefined) throw this.error('a backslash must be followed by n, r, t, \\, " or xHH');
    this.#at++;
    return Buffer.of(byte);
  }

  /** Skips spaces, but not line breaks. */
  skipSpaces(): void {
    while (/^[ \t\u00a0\u202f]$/.test(this.#text[this.#at] ?? "")) this.#at++;
  }

  #skipComment(): void {
    while (!this.isAtEnd && this.#text[this.#at] !== "\n") this.#at++;
  }
}
