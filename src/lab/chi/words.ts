import type { ScriptProblem } from "./script.ts";

/** One word of a line. */
export interface Word {
  readonly text: string;
  /** The 1-based start column. */
  readonly column: number;
  /** Whether any part of it was quoted. A quoted word is literal text, never a keyword. */
  readonly isQuoted: boolean;
}

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", t: "\t", "\\": "\\", '"': '"' };

/**
 * Splits a line into words. A `#` at the start of a word begins a comment. Quotes preserve spaces. Double quotes
 * support the escapes \\, \", \n and \t; single quotes support none.
 */
export function splitWords(line: string): readonly Word[] | Omit<ScriptProblem, "line"> {
  const words: Word[] = [];
  let at = 0;
  for (;;) {
    while (isSpace(line[at])) at++;
    if (at >= line.length || line[at] === "#") return words;
    const word = readWord(line, at);
    if ("message" in word) return word;
    words.push(word.word);
    at = word.end;
  }
}

function readWord(
  line: string,
  start: number,
): { readonly word: Word; readonly end: number } | Omit<ScriptProblem, "line"> {
  let text = "";
  let isQuoted = false;
  let at = start;
  while (at < line.length && !isSpace(line[at])) {
    const character = line[at] as string;
    if (character === '"' || character === "'") {
      isQuoted = true;
      const quoted = readQuoted(line, at);
      if ("message" in quoted) return quoted;
      text += quoted.text;
      at = quoted.end;
    } else {
      text += character;
      at++;
    }
  }
  return { word: { text, column: start + 1, isQuoted }, end: at };
}

/** Reads the text between the quote at `start` and its matching quote. */
function readQuoted(
  line: string,
  start: number,
): { readonly text: string; readonly end: number } | Omit<ScriptProblem, "line"> {
  const quote = line[start];
  let text = "";
  for (let at = start + 1; at < line.length; at++) {
    const character = line[at] as string;
    if (character === quote) return { text, end: at + 1 };
    if (character !== "\\" || quote === "'") {
      text += character;
      continue;
    }
    at++;
    const escaped = ESCAPES[line[at] ?? ""];
    if (escaped === undefined) {
      return { column: at, message: 'a backslash must be followed by n, t, " or another backslash' };
    }
    text += escaped;
  }
  return { column: start + 1, message: `the quote ${quote} is not closed on this line` };
}

function isSpace(character: string | undefined): boolean {
  return character === " " || character === "\t";
}
