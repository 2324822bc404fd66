import { isUnfitValue, KvdError } from "../core/base/errors.ts";
import type { Client } from "./client.ts";

const SHOWN_BYTES = 60;

/** Rethrows a modification's error. If the stored value caused it, adds the current value to the message. */
export async function withStoredValue(client: Client, key: Uint8Array, error: unknown): Promise<never> {
  if (!(error instanceof KvdError) || !isUnfitValue(error.failure)) throw error;
  const { record } = await client.get(key).catch(() => ({ record: undefined }));
  if (record === undefined) throw error;
  const message = `${error.message}: it is '${shown(record.value)}'`;
  throw new KvdError({ ...error.failure, message }, error.requestId);
}

/** Escapes unprintable bytes, such as a trailing newline, as `\xHH`. */
function shown(value: Uint8Array): string {
  const text = Array.from(value.subarray(0, SHOWN_BYTES), (byte) =>
    byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, "0")}`,
  ).join("");
  return value.length > SHOWN_BYTES ? `${text}...` : text;
}
