/** The width of the timestamp (ms with three decimals) plus a space. */
const MARGIN = 12;
const WORLD_MIN = 14;
const WORLD_MAX = 26;
const NODE_MAX = 64;
/** The minimum readable column width. */
const NODE_MIN = 21;
/** The extra indentation of continuation lines. */
const HANGING = 2;

/** Text rows with a timestamp margin and a column for each of `names`. The last name is for non-node events. */
export interface Layout {
  /** Returns the column headings. */
  header(): readonly string[];
  /** The rows for `lines` of the name at `index`, wrapped to its place. `time` precedes the first row. */
  rows(index: number, lines: readonly string[], time: string): readonly string[];
  /** Formats a line that spans all columns. */
  across(text: string): string;
}

/**
 * Each name gets a column when `width` is enough for them, else a lane of two characters with the text beside
 * all lanes.
 */
export function layoutOf(names: readonly string[], width: number): Layout {
  const nodes = Math.max(1, names.length - 1);
  const available = width - MARGIN - nodes;
  const world = Math.min(WORLD_MAX, Math.max(WORLD_MIN, Math.floor(available * 0.16)));
  const node = Math.min(NODE_MAX, Math.floor((available - world) / nodes));
  return node >= NODE_MIN ? columns(names, [...Array<number>(nodes).fill(node), world]) : lanes(names, width);
}

function columns(names: readonly string[], widths: readonly number[]): Layout {
  const row = (time: string, cells: readonly string[]): string =>
    `${time.padStart(MARGIN - 1)} ${cells.map((cell, index) => cell.padEnd(widths[index] ?? 0)).join("│")}`.trimEnd();
  return {
    header: () => [
      row("ms", names),
      row(
        "",
        widths.map((width) => "─".repeat(width)),
      ),
    ],
    rows: (index, lines, time) =>
      lines
        .flatMap((line) => wrap(line, (widths[index] ?? 1) - 1))
        .map((text, at) =>
          row(
            at === 0 ? time : "",
            names.map((_, other) => (other === index ? text : "")),
          ),
        ),
    across: (text) => `${" ".repeat(MARGIN)}${text}`,
  };
}

function lanes(names: readonly string[], width: number): Layout {
  const nameColumns = Math.max(...names.map((name) => name.length));
  const available = Math.max(20, width - MARGIN - 2 * names.length - nameColumns - 2);
  const row = (time: string, marks: string, text: string): string =>
    `${time.padStart(MARGIN - 1)} ${marks} ${text}`.trimEnd();
  return {
    header: () => [row("ms", names.map(() => "│ ").join(""), names.join(" "))],
    rows: (index, lines, time) =>
      lines
        .flatMap((line) => wrap(line, available))
        .map((text, at) => {
          const marks = names.map((_, other) => (other === index && at === 0 ? "● " : "│ ")).join("");
          const name = at === 0 ? (names[index] ?? "") : "";
          return row(at === 0 ? time : "", marks, `${name.padEnd(nameColumns)} ${text}`);
        }),
    across: (text) => `${" ".repeat(MARGIN)}${text}`,
  };
}

/** Wraps a line to `width`, at spaces where possible. Continuation lines are indented. */
function wrap(line: string, width: number): readonly string[] {
  const indent = line.length - line.trimStart().length;
  const hanging = " ".repeat(Math.min(indent + HANGING, Math.floor(width / 2)));
  const pieces: string[] = [];
  let rest = line;
  while (rest.length > width) {
    const blank = rest.lastIndexOf(" ", width);
    const cut = blank > hanging.length && rest.slice(0, blank).trim() !== "" ? blank : width;
    pieces.push(rest.slice(0, cut).trimEnd());
    rest = `${hanging}${rest.slice(cut).trimStart()}`;
  }
  return [...pieces, rest];
}
