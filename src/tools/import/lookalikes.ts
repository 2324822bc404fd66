// Format detection can mistake these formats for an environment file or a table.

import type { Hint } from "../../core/base/program-error.ts";

interface Lookalike {
  readonly advice: string;
  readonly hint?: Hint;
}

const UNSUPPORTED: readonly (readonly [name: string, firstLine: RegExp])[] = [
  ["YAML", /^(?:---$|%YAML|- |["']?[\w./-]+["']?:(?: |$))/],
  ["XML", /^<[?!a-z]/i],
  ["INI or TOML", /^\[\[?[a-z][\w. -]*\]\]?$/i],
];
const PROPERTIES_SIGNS = [
  /^!/,
  // An escape in the key, or an escape or line continuation in an unquoted value.
  /^[\w./-]+\\[ :=u]/,
  /^[\w./-]+\s*[=:]\s*(?![\s"'`]).*\\(?:[:=#! \\tnrf]|u[0-9a-fA-F]{4}|$)/,
  // Shell variables have no dots. Java keeps the quotes and comments that dotenv drops, and has more separators.
  /^[\w-]+\.[\w.-]+(?:\s*=(?:\s*["'`]|.*#)|:| +[^\s=,;|])/,
];

/** Returns the format that `text` resembles, among those that are never auto-detected. */
export function lookalikeOf(text: string): Lookalike | undefined {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));
  const [first = ""] = lines;
  const [name] = UNSUPPORTED.find(([, firstLine]) => firstLine.test(first)) ?? [];
  const isProperties = lines.some((line) => PROPERTIES_SIGNS.some((sign) => sign.test(line)));
  if (name !== undefined) {
    const advice = `the input looks like ${name}, which is not supported: convert it to a flat JSON object`;
    if (!isProperties) return { advice };
    return { advice: `${advice}. It may also be a Java properties file`, hint: "properties" };
  }
  if (!isProperties || /^[{[]|^[^=:!]*[,;\t|]/.test(first)) return undefined;
  return {
    advice: "the input looks like a Java properties file",
    hint: "properties",
  };
}
