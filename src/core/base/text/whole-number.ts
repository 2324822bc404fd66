/** Parses decimal digits, such as a revision, which can have 16. Undefined for other text, or above the safe integers. */
export function wholeNumberOf(text: string): number | undefined {
  const number = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  return Number.isSafeInteger(number) ? number : undefined;
}
