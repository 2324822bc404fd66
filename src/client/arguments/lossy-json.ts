/** Matches strings too, in order to skip the digits in them. */
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.e+-]*/gi;

/** Describes what `JSON.stringify` would lose of this part of a value, if anything. */
export function lossOf(part: unknown): string | undefined {
  if (typeof part === "number" && !Number.isFinite(part)) return `${part} would become null`;
  if (part instanceof Map || part instanceof Set || part instanceof Promise)
    return `a ${part[Symbol.toStringTag]} would become {}; convert or await it`;
  return undefined;
}

/**
 * Like `lossOf`, for a whole value whose JSON text is `written`. A replacer would double the cost of `JSON.stringify`, and
 * lower the nesting that it can handle.
 */
export function lossIn(value: unknown, written: string): string | undefined {
  if (!written.includes("null") && !written.includes("{}")) return undefined;
  const parts: unknown[] = [];
  const visit = (part: unknown): void => {
    if (typeof part === "object" ? part !== null : typeof part === "number" && !Number.isFinite(part))
      parts.push(part);
  };
  for (visit(value); parts.length > 0; ) {
    const part = parts.pop() as Record<string, unknown>;
    // Such an object chooses its own representation, and may have cycles.
    if (typeof part["toJSON"] === "function") continue;
    const loss = part.constructor === Object ? undefined : lossOf(part);
    if (loss !== undefined) return loss;
    if (Array.isArray(part)) part.forEach(visit);
    else for (const name in part) if (Object.hasOwn(part, name)) visit(part[name]);
  }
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
