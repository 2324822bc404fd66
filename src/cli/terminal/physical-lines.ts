/** Counts the terminal rows that newline-terminated text takes when long lines wrap at `columns`. */
export function physicalLines(text: string, columns: number): number {
  return text
    .split("\n")
    .slice(0, -1)
    .reduce((count, line) => count + Math.max(1, Math.ceil(line.length / columns)), 0);
}
