import { unreachable } from "../../../core/base/assert.ts";
import {
  choiceOf,
  DEPTH_MAX,
  decode,
  emptyMessage,
  encode,
  type Fields,
  isOmitted,
  type MessageField,
  type MessageName,
  setField,
} from "./codec.ts";
import { type EtcdError, etcdError, invalid } from "./errors.ts";
import { FIELDS } from "./messages.generated.ts";

const NEEDED = {
  bool: "true or false",
  bytes: "a string in base64",
  string: "a string",
  number: "a 64-bit integer",
  bigint: "a 64-bit integer",
};

/** A message as etcd's JSON gateway writes it: integers as strings, bytes in base64, and no defaults. */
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

function jsonValue(field: MessageField, value: unknown): unknown {
  if (field.kind === "message") return toJson(field.type, value as Fields);
  if (field.kind === "number" || field.kind === "bigint") return field.is32Bits ? value : String(value);
  if (!(value instanceof Uint8Array)) return value;
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString("base64");
}

/** Like `decode`, for parsed JSON. Both spellings of a name are accepted, and unknown names are ignored, as in etcd. */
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
      if (typeof given === "string" && isBase64(given)) return Buffer.from(given, "base64");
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

/** Node's decoder skips what it does not know, so a key in plain text would silently become another key. */
function isBase64(text: string): boolean {
  const joined = text.replaceAll(/[\r\n]/g, "");
  return joined.length % 4 === 0 && /^[\w+/-]*={0,2}$/.test(joined);
}

function integerOf(given: unknown, isSigned: boolean): bigint | undefined {
  // JSON.parse has rounded a large number, and the largest 64-bit integer becomes 2^63.
  if (given === 2 ** 63) return 2n ** 63n - 1n;
  const isWhole = typeof given === "string" ? /^-?\d{1,20}$/.test(given) : Number.isInteger(given);
  if (!isWhole) return undefined;
  const integer = BigInt(given as string | number);
  return integer === (isSigned ? BigInt.asIntN(64, integer) : BigInt.asUintN(64, integer))
    ? integer
    : undefined;
}

function unfit(name: string, needed: string): EtcdError {
  return invalid(`${name} must be ${needed}`);
}
