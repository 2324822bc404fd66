import { decode } from "cborg";
import type { Fields, Tree } from "./tree.ts";

/** The self-described CBOR tag, with which Kubernetes prefixes every CBOR value. */
const CBOR = [0xd9, 0xd9, 0xf7];
/** Marks a string that represents a large integer. No object has a lone surrogate, because Go writes only UTF-8. */
const EXACT = "\ud800";
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function isCbor(value: Uint8Array): boolean {
  return CBOR.every((byte, index) => value[index] === byte);
}

/** The text of a value in JSON or CBOR. Throws if the CBOR is damaged. */
export function jsonTextOf(value: Uint8Array): string {
  return isCbor(value)
    ? asJson(decode(value.subarray(CBOR.length), { useMaps: true }))
    : decoder.decode(value);
}

/** Kubernetes encodes all strings as byte strings. */
function asJson(item: unknown): string {
  if (item instanceof Uint8Array) return JSON.stringify(decoder.decode(item));
  if (item instanceof Map) return `{${[...item].map(([name, inner]) => `${asJson(name)}:${asJson(inner)}`)}}`;
  if (Array.isArray(item)) return `[${item.map(asJson)}]`;
  return typeof item === "bigint" ? `${item}` : JSON.stringify(item);
}

/** Like `JSON.parse`, but an integer that a number would round becomes a string for `exactInteger` and `exactJson`. */
export function parseExactly(text: string): Fields {
  const isRounded = (token: string): boolean => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
  return JSON.parse(
    text.replace(STRING_OR_NUMBER, (token) => (isRounded(token) ? `"${EXACT}${token}"` : token)),
  );
}

export function exactInteger(text: string): bigint | undefined {
  return /^\ud800-?\d+$/.test(text) ? BigInt(text.slice(EXACT.length)) : undefined;
}

export function exactJson(object: Tree): string {
  return JSON.stringify(object).replace(STRING_OR_NUMBER, (token) =>
    token.replace(/^"\\ud800(-?\d+)"$/, "$1"),
  );
}
