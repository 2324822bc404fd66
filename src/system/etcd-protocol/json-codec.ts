import { unreachable } from "../../core/base/assert.ts";
import { isBase64 } from "../../core/base/text/base64.ts";
import { parseExactJson } from "../../core/base/text/exact-json.ts";
import {
  choiceOf,
  DEPTH_MAX,
  decode,
  type Encoded,
  emptyMessage,
  encode,
  type Fields,
  isOmitted,
  type MessageField,
  type MessageName,
  type Parts,
  setField,
} from "./codec.ts";
import { type EtcdError, etcdError, invalid } from "./errors.ts";
import { FIELDS } from "./messages.generated.ts";

const NEEDED = {
  bool: "true or false",
  bytes: "a base64 string",
  string: "a string",
  number: "a 64-bit integer",
  bigint: "a 64-bit integer",
};

const DECIMAL = /^(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([+-]?\d{1,2}))?$/;

/** Parses JSON for `fromJson`. A long number keeps its digits in a symbol, which no other value can be mistaken for. Throws an `EtcdError`. */
export function parseExactly(text: string): unknown {
  try {
    return parseExactJson(text, (token) => Symbol(token));
  } catch (error) {
    throw invalid("the request is not valid JSON", { cause: error });
  }
}

/** Converts a message to etcd's JSON gateway format: integers as strings, bytes in base64, and defaults omitted. */
export function toJson(name: MessageName, message: Fields): Fields {
  if (message["encoded"] !== undefined)
    return toJson(name, decode(name, encode(name, message)) as unknown as Fields);
  const json: Fields = {};
  for (const field of FIELDS[name]) {
    const value = message[field.name];
    if (Array.isArray(value)) {
      if (value.length > 0) json[field.wireName] = value.map((item) => jsonValue(field, item));
    } else if (!isOmitted(field, value)) json[field.wireName] = jsonValue(field, value);
  }
  return json;
}

/** The text of `toJson` in parts, none much longer than a key with its value. It decodes one `encoded` page at a time. */
export function* jsonParts(name: MessageName, message: Fields): Generator<string, void> {
  const { encoded = [], ...plain } = message as Fields & Encoded;
  const hasLists = FIELDS[name].some(({ isRepeated }) => isRepeated);
  if (!hasLists && name !== "ResponseOp") return yield JSON.stringify(toJson(name, message));
  let separator = "";
  yield "{";
  for (const field of FIELDS[name]) {
    const value = plain[field.name];
    if (!field.isRepeated && isOmitted(field, value)) continue;
    let count = 0;
    for (const item of field.isRepeated ? itemsOf(name, field, value, encoded) : [value]) {
      yield count++ > 0 ? "," : `${separator}"${field.wireName}":${field.isRepeated ? "[" : ""}`;
      separator = ",";
      if (field.kind === "message") yield* jsonParts(field.type, item as Fields);
      else yield JSON.stringify(jsonValue(field, item));
    }
    if (field.isRepeated && count > 0) yield "]";
  }
  yield "}";
}

/** In a message with a list, the `encoded` fields continue that list. */
function* itemsOf(name: MessageName, field: MessageField, items: unknown, encoded: Parts): Iterable<unknown> {
  yield* (items ?? []) as unknown[];
  for (const page of encoded) yield* (decode(name, page) as unknown as Fields)[field.name] as unknown[];
}

function jsonValue(field: MessageField, value: unknown): unknown {
  if (field.kind === "message") return toJson(field.type, value as Fields);
  if (field.kind === "number" || field.kind === "bigint") return field.is32Bits ? value : String(value);
  if (!(value instanceof Uint8Array)) return value;
  return value.toBase64();
}

/** Like `decode`, for the result of `parseExactly`. Both spellings of a name are accepted, and unknown names are ignored, as in etcd. */
export function fromJson(name: MessageName, json: unknown, partsMax: number): Fields {
  let partsLeft = partsMax;
  const read = (type: MessageName, given: unknown, depth: number): Fields => {
    if (typeof given !== "object" || given === null || Array.isArray(given)) throw unfit(type, "an object");
    const message = emptyMessage(type);
    for (const field of FIELDS[type]) {
      const value = (given as Fields)[field.wireName] ?? (given as Fields)[field.name];
      if (value === undefined || value === null) continue;
      if (field.isRepeated && !Array.isArray(value)) throw unfit(field.wireName, "a list");
      const items: unknown[] = field.isRepeated ? (value as unknown[]) : [value];
      if (field.isRepeated) partsLeft -= items.length;
      if (partsLeft < 0 || depth > DEPTH_MAX) throw etcdError("tooManyOps");
      for (const item of items) {
        const part = field.kind === "message" ? read(field.type, item, depth + 1) : scalarOf(field, item);
        setField(type, message, field, part);
      }
    }
    return message;
  };
  return read(name, json, 0);
}

function scalarOf(field: Exclude<MessageField, { kind: "message" }>, given: unknown): unknown {
  switch (field.kind) {
    case "enum":
      return choiceOf(field, given);
    case "bool":
      if (typeof given === "boolean") return given;
      break;
    case "string":
      if (typeof given === "string") return given;
      break;
    case "bytes":
      if (typeof given === "string" && isBytes(given)) return Buffer.from(given, "base64");
      break;
    case "number":
    case "bigint": {
      const integer = integerOf(given, field.isSigned);
      if (integer !== undefined) return field.kind === "number" ? Number(integer) : integer;
      break;
    }
    default:
      return unreachable(field);
  }
  throw unfit(field.wireName, NEEDED[field.kind]);
}

/** As in etcd, either alphabet and line breaks are allowed, but the padding is required. */
function isBytes(text: string): boolean {
  const joined = text.replaceAll(/[\r\n]/g, "");
  return joined.length % 4 === 0 && isBase64(joined, "lenient");
}

/** Accepts a number or a string. As in etcd, a fraction or exponent is allowed if the value is an integer. */
function integerOf(given: unknown, isSigned: boolean): bigint | undefined {
  const written = typeof given === "symbol" ? given.description : given;
  if (typeof written !== "string" && typeof written !== "number") return undefined;
  const [, whole, fraction = "", exponent = "0"] = DECIMAL.exec(`${written}`) ?? [];
  if (whole === undefined) return undefined;
  const digits = BigInt(whole + fraction);
  const shift = Number(exponent) - fraction.length;
  const scale = 10n ** BigInt(Math.abs(shift));
  if (shift < 0 && digits % scale !== 0n) return undefined;
  const integer = shift < 0 ? digits / scale : digits * scale;
  return integer === (isSigned ? BigInt.asIntN(64, integer) : BigInt.asUintN(64, integer))
    ? integer
    : undefined;
}

function unfit(name: string, needed: string): EtcdError {
  return invalid(`${name} must be ${needed}`);
}
