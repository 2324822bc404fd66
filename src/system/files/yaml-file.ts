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

/** Report at most this many problems: more would not help. */
export const PROBLEMS_MAX = 20;

/** Parses YAML, and reports each problem with its line. */
export function readYaml(text: string): YamlText {
  const lines = new LineCounter();
  // The parser's own duplicate key check takes quadratic time.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const lineOf = (offset: number): number => lines.linePos(offset).line;
  // The parser often reports one mistake several times, so only its first error is reliable.
  const [error] = document.errors;
  if (error !== undefined) return { document, lineOf, problems: [problemOf(error, text, lineOf)] };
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

function problemOf({ message, pos }: YAMLError, text: string, lineOf: YamlText["lineOf"]): LineProblem {
  const line = lineOf(pos[0]);
  // The parser's advice after a semicolon is for programmers.
  const [reason = message] = message.split("; ");
  const hasNoBreakSpace = text.split("\n", line)[line - 1]?.includes("\u00a0") === true;
  const advice = hasNoBreakSpace
    ? "replace the no-break space"
    : "expected NAME: VALUE; check the indentation and quotes of this line and its neighbors";
  return { line, reason: `${reason}; ${advice}` };
}

function badStart(sign: string): string {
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
  // Compiling a schema takes longer than checking one small file.
  const parsed = schema.safeParse(document.toJS(), { jitless: true });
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
