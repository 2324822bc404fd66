/** Matches strings too, in order to skip what is in them. */
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/.source;
const STRING_OR_NUMBER = new RegExp(`${STRING}|-?\\d[\\d.e+-]*`, "gi");
const STRING_OR_NULL = new RegExp(`${STRING}|null`, "g");
/** A double holds any number of up to 15 digits, unless its exponent is extreme. */
const MAY_BE_ROUNDED = /[\d.]{16}|\de[+-]?\d{3}/i;
/** The most that `toExponential` prints. */
const DIGITS_MAX = 101;

/**
 * Like `JSON.parse`, but no number is rounded. An integer that a number cannot hold becomes a bigint, and any other such
 * number throws a RangeError.
 */
export function parseExactJson(text: string): unknown {
  const parsed: unknown = JSON.parse(text);
  if (!MAY_BE_ROUNDED.test(text)) return parsed;
  // A reviver sees no digits before Node 22. An array that begins with Infinity can carry them, because the text has no other.
  const marked = text.replace(STRING_OR_NUMBER, (token) => {
    if (token.startsWith('"') || !MAY_BE_ROUNDED.test(token) || `${Number(token)}` === token) return token;
    if (/^-?\d+$/.test(token)) return `[1e999,"${token}"]`;
    if (fitsDouble(token)) return token;
    throw new RangeError("a number has more digits than JavaScript can hold");
  });
  if (marked === text) return parsed;
  return JSON.parse(marked, (_, part: unknown) =>
    Array.isArray(part) && part[0] === Number.POSITIVE_INFINITY ? BigInt(part[1]) : part,
  );
}

/** Whether the nearest double has the same digits, as it has for every double that another program has printed. */
function fitsDouble(token: string): boolean {
  const digits = significantDigits(token);
  const printed = Number(token).toExponential(Math.min(Math.max(digits.length, 1), DIGITS_MAX) - 1);
  return Number.isFinite(Number(token)) && significantDigits(printed) === digits;
}

function significantDigits(number: string): string {
  const digits = number.replace(/e.*|\D/gi, "");
  return /[1-9](?:\d*[1-9])?/.exec(digits)?.[0] ?? "";
}

/** Like `JSON.stringify`, but it writes a bigint as an integer, and throws a TypeError instead of writing other data. */
export function stringifyExactJson(value: unknown): string | undefined {
  // A replacer cannot write digits before Node 22, so a bigint takes the place of a null. These are all nulls, in order.
  const nulls: (bigint | null)[] = [];
  const text: string | undefined = JSON.stringify(value, function (this: object, name, part: unknown) {
    const loss = lossOf(part, this, name);
    if (loss !== undefined) throw new TypeError(loss);
    if (part !== null && typeof part !== "bigint") return part;
    nulls.push(part);
    return null;
  });
  if (nulls.every((part) => part === null)) return text;
  let at = 0;
  return text.replace(STRING_OR_NULL, (token) => (token === "null" ? `${nulls[at++]}` : token));
}

/** `part` is `holder[name]`, after its `toJSON`. A property without a value is simply absent, and so is a method. */
function lossOf(part: unknown, holder: object, name: string): string | undefined {
  if (typeof part === "number") return Number.isFinite(part) ? undefined : `${part} would become null`;
  if (part === undefined || typeof part === "function" || typeof part === "symbol")
    return Array.isArray(holder) ? `an array item of type ${typeof part} would become null` : undefined;
  if (typeof part !== "object") return undefined;
  if (part === null)
    return classOf(Reflect.get(holder, name)) === "Date" ? "an invalid Date would become null" : undefined;
  const kind = classOf(part);
  return ["Object", "Array", "Module"].includes(kind)
    ? undefined
    : `JSON has no ${kind}; convert or await it`;
}

/** Avoids `instanceof`, which fails for a value from another realm. */
function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
