const DOTS = "...";

/** The text in at most so many characters; three dots stand for what is left out at its end. */
export function shortened(text: string, characters: number): string {
  if (text.length <= characters) return text;
  // Half of a surrogate pair is no character.
  return text.slice(0, Math.max(0, characters - DOTS.length)).replace(/[\ud800-\udbff]$/, "") + DOTS;
}
