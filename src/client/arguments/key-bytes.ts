import { copyBytes, EMPTY_BYTES, prefixEnd } from "../../core/base/bytes.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { Bytes, IntervalOptions } from "../options.ts";
import { isBytes, misuse } from "./misuse.ts";

const encoder = new TextEncoder();

/** Encodes text as UTF-8 and copies bytes, which the caller may then reuse. Throws `bad_request` for any other type. */
export function bytesOf(bytes: Bytes | undefined): Uint8Array {
  if (isBytes(bytes)) return copyBytes(bytes);
  if (typeof bytes !== "string")
    throw misuse(`a key or value is ${kindOf(bytes)}; pass text or a Uint8Array`);
  if (!bytes.isWellFormed())
    throw misuse("a key or value has an unpaired surrogate, which UTF-8 cannot encode; pass bytes instead");
  return encoder.encode(bytes);
}

function kindOf(value: unknown): string {
  if (value === undefined || value === null) return `${value}`;
  return `of type ${typeof value}`;
}

/** The range given by a prefix or by bounds, never both. Defaults to all keys. */
export function intervalOf(options: IntervalOptions): KeyInterval {
  if (options.prefix !== undefined) {
    if (options.start !== undefined || options.end !== undefined)
      throw misuse("prefix cannot be combined with start or end");
    const prefix = bytesOf(options.prefix);
    return { start: prefix, end: prefixEnd(prefix) };
  }
  const start = options.start === undefined ? EMPTY_BYTES : bytesOf(options.start);
  return { start, end: options.end === undefined ? undefined : bytesOf(options.end) };
}
