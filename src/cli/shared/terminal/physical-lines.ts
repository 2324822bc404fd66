/** Counts the terminal rows that newline-terminated text takes when long lines wrap at `columns`. */
export function physicalLines(text: string, columns: number): number {
  return text
    .split("\n")
    .slice(0, -1)
    .reduce((count, line) => count + Math.max(1, Math.ceil(line.length / columns)), 0);
}

/**
 * Word-wraps long lines, without splitting words that exceed the line width. Continuation rows are indented by the
 * width that `head` matches, by default the line's own indentation.
 */
export function wrapped(text: string, columns: number, head = /^ */): string {
  return text.replace(/^.*$/gm, (line) => {
    if (line.length <= columns) return line;
    const indent = " ".repeat(Math.min(head.exec(line)?.[0].length ?? 0, Math.floor(columns / 2)));
    const rows = [""];
    for (const word of line.match(/ *[^ ]+/g) ?? []) {
      const row = rows.at(-1) ?? "";
      if (row === "" || row.length + word.length <= columns) rows[rows.length - 1] = row + word;
      else rows.push(indent + word.trimStart());
    }
    return rows.join("\n");
  });
}
