/** Matches strings too, in order to skip the digits in them. */
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.e+-]*/gi;

/** Describes what `JSON.stringify` would lose of this part of a value, if anything. */
export function lossOf(part: unknown): string | undefined {
  if (typeof part === "number" && !Number.isFinite(part)) return `${part} would become null`;
  if (part instanceof Map || part instanceof Set || part instanceof Promise)
    return `a ${part[Symbol.toStringTag]} would become {}; convert or await it`;
  return undefined;
}

/** Whether the JSON text `after` contains a rounded copy of an integer in `before`. */
export function hasRoundedInteger(before: string, after: string): boolean {
  if (!/\d{16}/.test(before)) return false;
  const written = new Set(after.match(STRING_OR_NUMBER));
  return (before.match(STRING_OR_NUMBER) ?? []).some(
    (token) => /^\d{16,}$/.test(token) && `${Number(token)}` !== token && written.has(`${Number(token)}`),
  );
}
