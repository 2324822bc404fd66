import { Document, Scalar, visit } from "yaml";
import type { Tree } from "./tree.ts";

/** Words, paths and quantities. YAML parsers disagree on numbers, dates and whitespace, so the rest is quoted. */
const PLAIN = /^(?:[A-Za-z(/](?:[\w./@()=,-]|[: ](?=[\w/(]))*|\d+(?:m|[KMGT]i))$/;
const KEYWORD = /^(?:y|n|yes|no|on|off|true|false|null)$/i;
/** Printable ASCII lines with no trailing spaces and an unindented first line. */
const BLOCK = /^[!-~][ -~\n]*$/;
/** JSON allows these, but YAML forbids them or treats them as line breaks. */
const UNPRINTABLE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** YAML that kubectl reads as the same data, without a final newline. */
export function yamlText(tree: Tree): string {
  const document = new Document(tree, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar(role, node) {
      if (typeof node.value === "string") node.type = styleOf(node.value, role === "key");
    },
  });
  return document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true })
    .replace(UNPRINTABLE, escapeOf)
    .slice(0, -1);
}

function styleOf(text: string, isKey: boolean): Scalar.Type {
  if (text.length < 1000 && PLAIN.test(text) && !KEYWORD.test(text)) return Scalar.PLAIN;
  const isBlock = !isKey && text.includes("\n") && BLOCK.test(text) && !/ \n| $|\n\n$/.test(text);
  return isBlock ? Scalar.BLOCK_LITERAL : Scalar.QUOTE_DOUBLE;
}

export function escapeOf(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
