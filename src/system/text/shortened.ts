const DOTS = "...";

/** Truncates the text to at most `characters`, with an ellipsis. */
export function shortened(text: string, characters: number): string {
  if (text.length <= characters) return text;
  // Do not split a surrogate pair.
  return text.slice(0, Math.max(0, characters - DOTS.length)).replace(/[\ud800-\udbff]$/, "") + DOTS;
}
