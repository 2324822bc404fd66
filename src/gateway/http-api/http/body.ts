import { SLOT_KEYS_MAX, TXN_OPERATIONS_MAX, VALUE_BYTES_MAX } from "../../../core/base/limits.ts";
import { decoderFor, NOT_TEXT } from "../../../core/base/text/saved-text.ts";
import { type Json, jsonOf } from "../../../core/kv/arguments/json-text.ts";
import { type JsonGuard, JsonTokens } from "../../../core/kv/arguments/json-tokens.ts";
import { badRequest, HttpError } from "./http-error.ts";
import { nullWarningOf } from "./null-safeguards.ts";

/** The largest transaction, with one argument of the greatest size in which every second byte is a value. */
const JSON_VALUES_MAX = 16 * TXN_OPERATIONS_MAX + VALUE_BYTES_MAX / 2;

/** Media types whose body may be JSON. Forms are included, because `curl -d` labels every body as one. */
const JSON_TYPES = /^(?:application\/(?:[\w.-]+\+)?json|application\/x-www-form-urlencoded)?$/;
export const FORM_TYPE = "application/x-www-form-urlencoded";

/** A request body. It is processed in steps, because each step blocks the event loop. */
export class Body {
  readonly bytes: Uint8Array;
  /** The media type without its parameters, lower case; empty when there is none. */
  readonly type: string;
  /** Resolves when the next processing step may start. */
  readonly pause: () => Promise<void>;
  #tokens: JsonTokens | undefined;
  #text: string | undefined;

  constructor(bytes: Uint8Array, contentType: string | undefined, pause: () => Promise<void>) {
    this.bytes = bytes;
    this.type = (contentType ?? "").split(";")[0]?.trim().toLowerCase() ?? "";
    this.pause = pause;
  }

  /** A likely mistake in the JSON fields that have been read. */
  get warning(): string | undefined {
    return this.#tokens && nullWarningOf(this.#tokens);
  }

  /** Throws a 400 for invalid text. */
  text(): string {
    try {
      this.#text ??= decoderFor(this.bytes).decode(this.bytes);
    } catch {
      // biome-ignore lint/style/useErrorCause: the decoder's error says nothing more.
      throw badRequest(`the body is ${NOT_TEXT}`);
    }
    return this.#text;
  }

  /**
   * Whether it is a form: it has that content type, and does not begin like JSON. `curl -d '{...}'` labels JSON as a
   * form, while a real form escapes its braces. Throws a 415 for other types.
   */
  isForm(): boolean {
    if (!JSON_TYPES.test(this.type))
      throw new HttpError(
        415,
        "unsupported_media_type",
        `'${this.type}' is not supported here; send application/json`,
      );
    return this.type === FORM_TYPE && !/^\s*[{[]/.test(this.text());
  }

  /** The text of a form, still percent-encoded. Rejects with a 400 if it has too many fields, or is only labeled as a form. */
  async form(): Promise<string> {
    const text = this.text().replaceAll(/^[\r\n]+|(?<![\r\n])[\r\n]+$/g, "");
    // Forms percent-encode line breaks, so a body with raw ones is not a form.
    if (/[\r\n]/.test(text))
      throw badRequest(
        "the body has multiple lines, so it is not a form; send JSON, or write a newline as %0A; kvcli import reads CSV and other files",
      );
    await this.pause();
    let count = 0;
    for (const [part] of text.matchAll(/[^&]+/g)) {
      if (++count > SLOT_KEYS_MAX) throw tooMany(SLOT_KEYS_MAX);
      if (!part.includes("="))
        throw badRequest(`'${part.slice(0, 60)}' in the form has no value; write NAME=VALUE, or send JSON`);
    }
    await this.pause();
    return Buffer.from(text, "utf8").toString("latin1");
  }

  /** Rejects with a 400 when it is not JSON, or has a duplicate member name. */
  async json(guard?: JsonGuard): Promise<Json> {
    if (this.isForm()) throw badRequest("the body is not JSON");
    if (this.bytes.length === 0) throw badRequest("the body is empty; a JSON document is required");
    const tokens = new JsonTokens(this.text(), "refused", guard);
    for (let isComplete: boolean | string = false; !isComplete; await this.pause()) {
      isComplete = tokens.step();
      if (typeof isComplete === "string") throw badRequest(`the body is not JSON: ${isComplete}`);
    }
    this.#tokens = tokens;
    return jsonOf(tokens);
  }

  /** Like `json`, for a list of operations, or an object that has such lists as members. It counts while it reads. */
  list(entriesMax: number): Promise<Json> {
    let values = 0;
    return this.json((depth, position) => {
      if (depth <= 2 && position > entriesMax) throw tooMany(entriesMax);
      if (++values > JSON_VALUES_MAX)
        throw badRequest(
          `the body has more than ${JSON_VALUES_MAX} JSON values; send large documents as strings`,
        );
    });
  }
}

export function tooMany(limit: number): HttpError {
  return badRequest(
    `the body has too many entries for one request; the limit is ${limit}: split them across requests`,
  );
}
