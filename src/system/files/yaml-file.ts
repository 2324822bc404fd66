import type { Document, Scalar, YAMLError } from "yaml";
import { isScalar, LineCounter, parseDocument, visit } from "yaml";
import type { z } from "zod";
import { usageError } from "../../core/base/program-error.ts";

/** An error with a 1-based line number. */
export interface LineProblem {
  readonly line: number;
  readonly reason: string;
}

export interface YamlText {
  readonly document: Document.Parsed;
  /** Returns the line number of a character offset. */
  readonly lineOf: (offset: number) => number;
  /** Syntax errors; empty for valid YAML. */
  readonly problems: readonly LineProblem[];
}

/** No-break spaces from web pages and word processors, in the indentation or after a colon. */
const FOREIGN_BLANK = /[\u00a0\u202f]/g;
const LEADING_BLANKS = /(?:^|:)[^\S\n]+/gm;
/** Report at most this many problems: more would not help, and explaining each one parses the text again. */
export const PROBLEMS_MAX = 20;

/** Parses YAML, and explains syntax errors without the parser's jargon. */
export function readYaml(saved: string): YamlText {
  const text = saved.replaceAll(LEADING_BLANKS, (blanks) => blanks.replaceAll(FOREIGN_BLANK, " "));
  const lines = new LineCounter();
  // The parser's own duplicate key check takes quadratic time.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const lineOf = (offset: number): number => lines.linePos(offset).line;
  // The parser often reports one mistake several times.
  const tabs = document.errors.filter(({ code }) => code === "TAB_AS_INDENT");
  const errors = tabs.length > 0 ? tabs : document.errors;
  const first = new Map(errors.toReversed().map((error) => [lineOf(error.pos[0]), error]));
  const flaws = [...first.values()].reverse().slice(0, PROBLEMS_MAX);
  if (flaws.length > 0)
    return { document, lineOf, problems: flaws.map((flaw) => explain(flaw, text, lineOf)) };
  const repeats = repeatedKeys(document).map((offset) => ({ line: lineOf(offset), reason: REPEATED }));
  return { document, lineOf, problems: [...repeats, ...marksFor(text)].slice(0, PROBLEMS_MAX) };
}

/** The offsets of duplicate keys. */
function repeatedKeys(document: Document.Parsed): readonly number[] {
  const offsets: number[] = [];
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items.filter((item) => isScalar(item.key))) {
        const { value, range } = key as Scalar;
        if (seen.has(value)) offsets.push(range?.[0] ?? 0);
        seen.add(value);
      }
    },
  });
  return offsets;
}

/** Finds values that YAML would silently read as a tag, an unused anchor or an unknown alias. */
function marksFor(text: string): readonly LineProblem[] {
  const marks = new Set(text.match(/[*&][^\s!,[\]{}]+/g));
  return text.split("\n").flatMap((line, index) => {
    const [, sign = "", rest = ""] = /^\s*[\w.-]+:\s+([*&]|!(?!!))([^\s!]*)/.exec(line) ?? [];
    const counterpart = { "*": `&${rest}`, "&": `*${rest}` }[sign];
    const isMeant = sign === "" || (rest !== "" && counterpart !== undefined && marks.has(counterpart));
    return isMeant ? [] : [{ line: index + 1, reason: badStart(sign) }];
  });
}

const REPEATED = "this setting appears twice: remove one";
const NO_VALUE =
  "a setting is missing its colon or the following space: write NAME: VALUE; or the file is truncated here";
const OUT_OF_LINE =
  "this line is indented differently from its neighbors: remove the indentation, or uncomment the section that it belongs to";

const MISPLACED = "missing or extra quote, bracket or comma: put the whole value in quotes";

function explain(
  { code, message, pos }: YAMLError,
  text: string,
  lineOf: (offset: number) => number,
): LineProblem {
  // The parser's position may point at comments before the faulty line.
  const at = pos[0] + (/^(?:\s|#.*)*/.exec(text.slice(pos[0]))?.[0].length ?? 0);
  const here = { line: lineOf(pos[0]) };
  const content = { line: lineOf(Math.min(at, Math.max(0, text.trimEnd().length - 1))) };
  if (/^(?:<{7}|={7}|>{7})/m.test(lineAt(text, pos[0])))
    return { ...here, reason: "this is a merge conflict marker: choose one side" };
  switch (code) {
    case "BLOCK_AS_IMPLICIT_KEY": {
      // The parser read the value as a key, which ends at the next colon.
      const line = lineOf(pos[0] + text.slice(pos[0]).search(/:(?!\S)/));
      if (line > here.line) return { line, reason: OUT_OF_LINE };
      return { ...here, reason: "the value contains a colon and a space: put it in quotes" };
    }
    case "MULTILINE_IMPLICIT_KEY":
      return { ...here, reason: NO_VALUE };
    case "MISSING_CHAR":
      if (/quote/.test(message)) return { ...content, reason: "unclosed quote on or before this line" };
      return { ...here, reason: NO_VALUE };
    case "BAD_INDENT":
      if (/^Flow/.test(message)) return { ...content, reason: "unclosed bracket on or before this line" };
      return { ...content, reason: OUT_OF_LINE };
    case "TAB_AS_INDENT":
      return { ...here, reason: "this line is indented with a tab: use spaces" };
    case "BAD_DQ_ESCAPE":
      return { ...here, reason: "in double quotes a backslash begins an escape: use single quotes" };
    case "BAD_SCALAR_START":
    case "BAD_ALIAS":
    case "ALIAS_PROPS":
    case "BAD_PROP_ORDER":
    case "MULTIPLE_ANCHORS":
    case "MULTIPLE_TAGS":
    case "TAG_RESOLVE_FAILED":
      return { ...here, reason: badStart(text[pos[0]]) };
    case "MULTIPLE_DOCS":
      return { ...here, reason: "--- begins a second document: remove it" };
    default: {
      // An error at the start of a line means that its indentation fits no section.
      const isLineStart = text.slice(text.lastIndexOf("\n", at - 1) + 1, at).trim() === "";
      return isLineStart ? { ...content, reason: OUT_OF_LINE } : { ...here, reason: MISPLACED };
    }
  }
}

/** The full line that contains a character. */
function lineAt(text: string, offset: number): string {
  const start = text.lastIndexOf("\n", offset - 1) + 1;
  const end = text.indexOf("\n", start);
  return text.slice(start, end === -1 ? text.length : end);
}

function badStart(sign = "this character"): string {
  return `a value cannot begin with ${sign}: put it in quotes`;
}

/**
 * Parses YAML and validates it against `schema`, or throws an Error. `what` describes the expected file, and
 * `formats` lists the supported values of its `format` field.
 */
export function parseYaml<Schema extends z.ZodType>(
  text: string,
  schema: Schema,
  what: string,
  formats?: readonly number[],
): z.infer<Schema> {
  const { document, problems } = readYaml(text);
  const [broken] = problems;
  if (broken !== undefined) throw usageError(`line ${broken.line}: not YAML: ${broken.reason}`);
  // Checked first, because another format may also have other fields.
  const format = document.get("format");
  if (formats !== undefined && typeof format === "number" && !formats.includes(format))
    throw unknownFormat(format, Math.max(...formats));
  const parsed = schema.safeParse(document.toJS());
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  const reason =
    issue?.code === "invalid_type"
      ? `${/^[aeiou]/.test(issue.expected) ? "an" : "a"} ${issue.expected} is required`
      : issue?.message;
  throw new Error(`${issue?.path.join(".") || "the file"}: ${reason ?? `not ${what}`}`);
}

export function unknownFormat(format: number, newest: number): Error {
  const advice = format > newest ? ": a newer kvd wrote the file; install that version here" : "";
  return new Error(
    `format ${format} is not supported for this file type (this kvd reads formats up to ${newest})${advice}`,
  );
}
