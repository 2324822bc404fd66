import { wrapped } from "../../shared/terminal/physical-lines.ts";

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

/** Switches to the alternate screen and hides the cursor. Source: ECMA-48; xterm's private modes 1049 and 25. */
export const ENTER_SCREEN = "\x1b[?1049h\x1b[?25l";
/** Restores the previous screen and the cursor. */
export const LEAVE_SCREEN = "\x1b[?25h\x1b[?1049l";

const HOME = "\x1b[H";
const ERASE_LINE_END = "\x1b[K";
const ERASE_BELOW = "\x1b[J";

/**
 * Returns the output that replaces the screen with `text`. To avoid flicker, each line overwrites the old one and
 * only the remainder is erased. Long lines wrap. `foot` is the last row; the row above it counts any lines that do
 * not fit.
 */
export function repainted(text: string, foot: string, size: ScreenSize): string {
  const above = fitting(folded(text, size.columns), size.rows - 1);
  const lines = [...above, foot].map((line) => line.slice(0, size.columns));
  // A full line needs no erasing, and terminals that defer wrapping would erase its last character.
  const written = lines.map((line) => (line.length < size.columns ? `${line}${ERASE_LINE_END}` : line));
  const below = lines.length < size.rows ? `\r\n${ERASE_BELOW}` : "";
  return `${HOME}${written.join("\r\n")}${below}`;
}

function folded(text: string, columns: number): readonly string[] {
  const pieces = new RegExp(`.{1,${columns}}`, "gu");
  return wrapped(text, columns)
    .replace(/\n$/, "")
    .split("\n")
    .flatMap((line) => line.match(pieces) ?? [""]);
}

function fitting(lines: readonly string[], rows: number): readonly string[] {
  if (lines.length <= rows) return lines;
  const shown = Math.max(0, rows - 1);
  return [...lines.slice(0, shown), `... ${lines.length - shown} more lines`].slice(0, Math.max(0, rows));
}
