import { diffArrays } from "diff";
import { valueText } from "./bytes-text.ts";
import { indentedJson } from "./indented-json.ts";

const CONTEXT_LINES = 3;
/** The search takes quadratic time. Values that differ by more lines are shown as replaced. */
const EDITS_MAX = 500;

/** Consecutive lines with the same kind of change. `skipped` replaces unchanged lines with their count. */
export interface Stretch {
  readonly kind: "same" | "removed" | "added" | "skipped";
  readonly text: string;
}

/** Compares two values line by line. Undefined means the key does not exist. */
export function difference(
  before: Uint8Array | undefined,
  after: Uint8Array | undefined,
): readonly Stretch[] {
  // Both sides need the same notation, or different bytes could look alike.
  const isEscaped = [before, after].some((value) => value && valueText(value).isEscaped);
  const texts = [before, after].map((value) => value && valueText(value, isEscaped).text);
  const indented = texts.map((text) => text && indentedJson(text));
  // Indenting would hide a change that affects only whitespace.
  const compared = indented[0] === indented[1] ? texts : indented;
  const [old = [], next = []] = compared.map((text) => text?.split("\n"));
  const parts = diffArrays(old, next, { maxEditLength: EDITS_MAX }) ?? [
    { value: old, added: false, removed: true },
    { value: next, added: true, removed: false },
  ];
  return parts.flatMap(({ value, added, removed }) =>
    added || removed ? stretch(added ? "added" : "removed", value) : unchanged(value),
  );
}

function unchanged(lines: readonly string[]): readonly Stretch[] {
  const skipped = lines.length - 2 * CONTEXT_LINES;
  if (skipped < 2) return stretch("same", lines);
  return [
    ...stretch("same", lines.slice(0, CONTEXT_LINES)),
    { kind: "skipped", text: `${skipped} unchanged lines` },
    ...stretch("same", lines.slice(-CONTEXT_LINES)),
  ];
}

function stretch(kind: Stretch["kind"], lines: readonly string[]): readonly Stretch[] {
  return lines.length === 0 ? [] : [{ kind, text: lines.join("\n") }];
}
