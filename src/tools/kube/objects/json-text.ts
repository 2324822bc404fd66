import { decode } from "cborg";

/** The self-described CBOR tag, with which Kubernetes prefixes every CBOR value. */
const CBOR = [0xd9, 0xd9, 0xf7];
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
