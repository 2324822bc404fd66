const STEPS = ["", "k", "m", "g", "t"];

/** The accepted forms, for error messages. */
export const SIZE_FORMS = "64MiB, 64M, 1G, 64MB (a million bytes each) or a plain number of bytes";

/**
 * Parses a size such as `64KiB`, `1.5G`, `64 MB` or `67108864` into bytes. Returns undefined for invalid input. As in
 * GNU tools, `M`, `Mi` and `MiB` are 1024 * 1024 bytes and `MB` is a million.
 */
export function sizeBytes(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s*([kmgt]?)(i?b?)$/i.exec(text.trim());
  if (match === null) return undefined;
  const [, amount, letter = "", ending = ""] = match;
  const step = STEPS.indexOf(letter.toLowerCase());
  if (step === 0 && (/i/i.test(ending) || amount?.includes("."))) return undefined;
  const base = ending.toLowerCase() === "b" ? 1_000 : 1_024;
  const bytes = Math.round(Number(amount) * base ** step);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}
