const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;
/** The length of the longest number, including its sign. */
const CHARACTERS_MAX = 20;
const DECIMAL = /^(?:0|-?[1-9][0-9]*)$/;

const encoder = new TextEncoder();

/** Parses a signed 64-bit integer without a plus, leading zeros or blanks. Undefined for any other text. */
export function parseDecimal(text: Uint8Array): bigint | undefined {
  if (text.length > CHARACTERS_MAX) return undefined;
  const characters = String.fromCharCode(...text);
  if (!DECIMAL.test(characters)) return undefined;
  return within64Bits(BigInt(characters));
}

/** Returns the number, or undefined if it overflows a signed 64-bit integer. */
export function within64Bits(number: bigint): bigint | undefined {
  return number >= INT64_MIN && number <= INT64_MAX ? number : undefined;
}

export function decimalText(number: bigint): Uint8Array {
  return encoder.encode(number.toString());
}
