/** A double holds any number of up to 15 digits, unless its exponent is extreme. */
const MAY_BE_ROUNDED = /[\d.]{16}|\de[+-]?\d{3}/i;
/** The most that `toExponential` prints. */
const DIGITS_MAX = 101;

/** Like `JSON.parse`, but no number is rounded: `convert` gets the text of each that might be. */
export function parseExactJson(text: string, convert: (token: string) => unknown = exactNumber): unknown {
  // A reviver makes parsing several times slower.
  if (!MAY_BE_ROUNDED.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, part: unknown, { source = "" }) =>
    typeof part === "number" && MAY_BE_ROUNDED.test(source) ? convert(source) : part,
  );
}

/** An integer that a number cannot hold becomes a bigint, and any other such number throws a RangeError. */
function exactNumber(token: string): number | bigint {
  const number = Number(token);
  if (`${number}` === token) return number;
  if (/^-?\d+$/.test(token)) return BigInt(token);
  if (fitsDouble(token)) return number;
  throw new RangeError("a number has more digits than JavaScript can hold");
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
  return JSON.stringify(value, function (this: object, name, part: unknown) {
    const loss = lossOf(part, this, name);
    if (loss !== undefined) throw new TypeError(loss);
    return typeof part === "bigint" ? JSON.rawJSON(`${part}`) : part;
  });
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
