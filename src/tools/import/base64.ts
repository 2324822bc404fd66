// etcdctl writes keys and values in base64, and Consul only values. Once a dump is reduced to keys and values, nothing
// tells it from data that is meant to stay base64. It is therefore refused until the user names the format.
import type { ImportEntry } from "./entry.ts";

/** Whether `value` is canonical, padded base64. */
export function isBase64(value: unknown): value is string {
  return typeof value === "string" && Buffer.from(value, "base64").toString("base64") === value;
}

/** Words such as `true` and numbers such as `1401` are also valid base64, but do not count. */
export function looksEncoded(value: unknown): boolean {
  if (!isBase64(value) || /^\d*$/.test(value)) return false;
  return value.endsWith("=") || !/\ufffd|(?!\s)\p{Cc}/u.test(Buffer.from(value, "base64").toString());
}

/** Whether this base64 is padded, or decodes to UTF-8, possibly with control characters. */
export function mayBeEncoded(base64: string): boolean {
  return base64.endsWith("=") || /^[^\ufffd]+$/.test(Buffer.from(base64, "base64").toString());
}

/** A value of this length that is neither a word nor encoded text is probably a binary secret. */
const SECRET_CHARACTERS_MIN = 16;

/** Decides for a file that may be a reduced dump. docs/reference/input-formats.md states the rule. */
export function encodingOf(fields: readonly unknown[]): "base64" | "text" | "mixed" {
  if (!fields.every(isBase64)) return "text";
  const kinds = fields.filter((field) => field !== "").map(kindOf);
  if (kinds.length === 0) return "base64";
  if (!kinds.includes("encoded")) return "text";
  return kinds.filter((kind) => kind === "word").length < kinds.length / 2 ? "base64" : "mixed";
}

/** A word may also be a number, a path or a hexadecimal hash. */
function kindOf(base64: string): "encoded" | "word" | "unclear" {
  if (/^\d+$/.test(base64)) return "word";
  // Short words such as `User` decode to letters of other scripts by chance, but never to a single character.
  const text = base64.length > 4 ? /^[\p{L}\p{M} -~\t\r\n]+$/u : /^(?:[ -~\t\r\n]+|[^\ufffd])$/;
  // `AA` is how a small binary number begins.
  if (/^AA|=$/.test(base64) || text.test(Buffer.from(base64, "base64").toString())) return "encoded";
  if (!/[a-z]/.test(base64) || !/[A-Z](?![a-z]{2})/.test(base64)) return "word";
  const isEncoded = base64.length >= SECRET_CHARACTERS_MIN || mayBeEncoded(base64);
  return isEncoded ? "encoded" : "unclear";
}

/** Guesses whether entries are still in base64, without retaining them. */
export class Base64Detector {
  readonly #keys = new Column();
  readonly #values = new Column();

  add([key, value]: ImportEntry): void {
    this.#keys.add(key);
    this.#values.add(value);
  }

  /** The store whose encoding the entries so far appear to have. */
  get origin(): "etcd" | "consul" | undefined {
    if (this.#keys.isEncoded && this.#values.isValid) return "etcd";
    return this.#values.isEncoded ? "consul" : undefined;
  }
}

class Column {
  isValid = true;
  #count = 0;
  #encoded = 0;

  add(bytes: Uint8Array): void {
    if (!this.isValid || bytes.length === 0) return;
    const text = Buffer.from(bytes).toString();
    this.isValid = isBase64(text);
    this.#count++;
    if (looksEncoded(text)) this.#encoded++;
  }

  /** Some words look encoded by chance, and some binary data does not, so half is enough. */
  get isEncoded(): boolean {
    return this.isValid && this.#encoded > 0 && this.#encoded >= this.#count / 2;
  }
}
