import protobuf from "protobufjs/minimal.js";
import { unreachable } from "../../core/base/assert.ts";
import { escapedText, unescapedBytes } from "../../core/base/text/escaped-text.ts";
import { writeBigint } from "../../core/wire/clients/etcd-page.ts";
import { GatheringWriter } from "../../core/wire/gathering-writer.ts";
import { EtcdError, etcdError, invalid } from "./errors.ts";
import { FIELDS, type Messages } from "./messages.generated.ts";
import type { Field, Sparse } from "./schema.ts";

export type MessageName = keyof Messages;
export type MessageField = Field<MessageName>;
/** A message whose type is known only at run time. */
export type Fields = Record<string, unknown>;
/** The bytes of a response, as consecutive buffers. */
export type Parts = readonly Uint8Array[];

/** Pre-encoded response fields, including tags. They are appended verbatim after the other fields. */
export interface Encoded {
  readonly encoded?: Parts;
}

const [VARINT, DELIMITED] = [0, 2];
/** Transactions nest, and the decoders recurse. */
export const DEPTH_MAX = 64;
const NO_BYTES = new Uint8Array(0);
/** gRPC prefixes each message with a compression flag and a 32-bit length. */
export const PREFIX_BYTES = 5;
/** Copying this many bytes is cheaper than a separate write. */
const COPIED_BYTES_MAX = 16 * 1024;
const EMPTY_PREFIX = new Uint8Array(PREFIX_BYTES);

/** The default for an absent field; undefined for messages and oneof fields. */
export function defaultOf(field: MessageField): unknown {
  if (field.oneof !== undefined || field.kind === "message") return undefined;
  if (field.kind === "enum") return field.names[0];
  return { bool: false, bytes: NO_BYTES, string: "", number: 0, bigint: 0n }[field.kind];
}

interface Layout {
  /** Indexed by the field's number. */
  readonly fields: readonly (MessageField | undefined)[];
  readonly defaults: Fields;
  readonly lists: readonly string[];
}

const LAYOUTS = Object.fromEntries(
  Object.entries(FIELDS).map(([name, list]): [string, Layout] => {
    const fields: MessageField[] = [];
    for (const field of list) fields[field.id] = field;
    const defaults = Object.fromEntries(list.map((field) => [field.name, defaultOf(field)]));
    const lists = list.filter((field) => field.isRepeated).map((field) => field.name);
    return [name, { fields, defaults, lists }];
  }),
) as Record<MessageName, Layout>;

/** A message in which every field has its default. */
export function emptyMessage(name: MessageName): Fields {
  const { defaults, lists } = LAYOUTS[name];
  const message = { ...defaults };
  for (const list of lists) message[list] = [];
  return message;
}

/** Sets a field, or appends to it. Setting a oneof field clears the others. */
export function setField(name: MessageName, message: Fields, field: MessageField, value: unknown): void {
  if (field.oneof !== undefined)
    for (const other of FIELDS[name]) if (other.oneof === field.oneof) message[other.name] = undefined;
  if (field.isRepeated) (message[field.name] as unknown[]).push(value);
  else message[field.name] = value;
}

/** Whether a singular field is omitted, on the wire and in JSON. */
export function isOmitted(field: MessageField, value: unknown): boolean {
  if (value === undefined) return true;
  if (field.oneof !== undefined) return false;
  if (field.kind === "enum") return value === field.names[0];
  return field.kind === "bytes" ? (value as Uint8Array).length === 0 : !value;
}

const wireTypeOf = ({ kind }: MessageField): number =>
  kind === "bytes" || kind === "string" || kind === "message" ? DELIMITED : VARINT;

class Decoder {
  readonly #reader: protobuf.Reader;
  #partsLeft: number;

  constructor(bytes: Uint8Array, partsMax: number) {
    this.#reader = protobuf.Reader.create(bytes);
    this.#partsLeft = partsMax;
  }

  message(name: MessageName, end: number, depth: number): Fields {
    if (depth > DEPTH_MAX) throw etcdError("tooManyOps");
    const reader = this.#reader;
    const { fields } = LAYOUTS[name];
    const message = emptyMessage(name);
    while (reader.pos < end) {
      const tag = reader.uint32();
      const field = fields[tag >>> 3];
      if (field === undefined) reader.skipType(tag & 7);
      else if ((tag & 7) === wireTypeOf(field)) setField(name, message, field, this.#value(field, depth));
      else if ((tag & 7) === DELIMITED && field.isRepeated) {
        const packedEnd = this.#end();
        while (reader.pos < packedEnd) setField(name, message, field, this.#value(field, depth));
      } else throw new Error(`${field.wireName} has the wrong wire type`);
    }
    if (reader.pos > end) throw new Error(`a field runs past the end of ${name}`);
    return message;
  }

  /** Reads a length, and returns the position at which that many bytes end. */
  #end(): number {
    const length = this.#reader.uint32();
    return this.#reader.pos + length;
  }

  #value(field: MessageField, depth: number): unknown {
    if (field.isRepeated && --this.#partsLeft < 0) throw etcdError("tooManyOps");
    const reader = this.#reader;
    switch (field.kind) {
      case "bool":
        return reader.bool();
      case "bytes":
        return reader.bytes();
      case "string":
        return escapedText(reader.bytes());
      case "number":
        return Number(this.#integer(field.isSigned));
      case "bigint":
        return BigInt(this.#integer(field.isSigned));
      case "enum":
        return choiceOf(field, reader.int32());
      case "message":
        return this.message(field.type, this.#end(), depth + 1);
      default:
        return unreachable(field);
    }
  }

  /** protobufjs would round to 53 bits, because the bundles omit its `long` dependency. */
  #integer(isSigned: boolean): number | bigint {
    const { buf, pos: start } = this.#reader;
    this.#reader.skip();
    const end = this.#reader.pos;
    if (end - start <= 7) {
      let small = 0;
      for (let at = end - 1; at >= start; at--) small = small * 128 + ((buf[at] ?? 0) & 127);
      return small;
    }
    if (end - start > 10) throw new Error("an integer has more than 64 bits");
    let large = 0n;
    for (let at = end - 1; at >= start; at--) large = (large << 7n) | BigInt((buf[at] ?? 0) & 127);
    return isSigned ? BigInt.asIntN(64, large) : BigInt.asUintN(64, large);
  }
}

/** Resolves an enum value's number or name to its name. */
export function choiceOf(field: MessageField & { kind: "enum" }, given: unknown): string {
  const choice = field.names.find((name, number) => name === given || number === given);
  if (choice !== undefined) return choice;
  if (field.wireName.startsWith("sort_")) throw etcdError("invalidSortOption");
  throw invalid(`${field.wireName} must be one of ${field.names.join(", ")}`);
}

/**
 * Byte fields are views of `bytes`. `partsMax` bounds the elements of all lists together, because two bytes on the wire
 * can become a whole object. Throws an `EtcdError`.
 */
export function decode<Name extends MessageName>(
  name: Name,
  bytes: Uint8Array,
  partsMax = Number.POSITIVE_INFINITY,
): Messages[Name] {
  try {
    return new Decoder(bytes, partsMax).message(name, bytes.length, 0) as unknown as Messages[Name];
  } catch (cause) {
    throw cause instanceof EtcdError ? cause : invalid(`the message is not a valid ${name}`);
  }
}

function writeValue(writer: protobuf.Writer, field: MessageField, value: unknown): protobuf.Writer {
  writer.uint32((field.id << 3) | wireTypeOf(field));
  switch (field.kind) {
    case "bool":
      return writer.bool(value as boolean);
    case "bytes":
      return writer.bytes(value as Uint8Array);
    case "string":
      return writer.bytes(unescapedBytes(value as string));
    case "number":
      return writer.int64(value as number);
    case "bigint":
      return writeBigint(writer, value as bigint);
    case "enum":
      return writer.uint32(field.names.indexOf(value as string));
    case "message":
      writeMessage(writer.fork(), field.type, value as Fields);
      for (const part of (value as Encoded).encoded ?? []) writer.raw(part);
      return writer.ldelim();
    default:
      return unreachable(field);
  }
}

function writeMessage(writer: protobuf.Writer, name: MessageName, message: Fields): protobuf.Writer {
  for (const field of FIELDS[name]) {
    const value = message[field.name];
    if (value === undefined) continue;
    if (field.isRepeated) for (const item of value as unknown[]) writeValue(writer, field, item);
    else if (!isOmitted(field, value)) writeValue(writer, field, value);
  }
  return writer;
}

/** The message with gRPC's prefix. Its own long `encoded` fields are not copied, nor are lent ones at any depth. */
export function encodeParts<Name extends MessageName>(name: Name, message: Sparse<Messages[Name]>): Parts {
  const { encoded = [] } = message as Encoded;
  const writer = new GatheringWriter();
  writeMessage(writer.raw(EMPTY_PREFIX), name, message as Fields);
  const isCopied = lengthOf(encoded) <= COPIED_BYTES_MAX;
  if (isCopied) for (const part of encoded) writer.raw(part);
  const parts = writer.finishInParts();
  if (!isCopied) parts.push(...encoded);
  const [bytes = NO_BYTES] = parts;
  Buffer.from(bytes.buffer, bytes.byteOffset, PREFIX_BYTES).writeUInt32BE(lengthOf(parts) - PREFIX_BYTES, 1);
  return parts;
}

/** Like `encodeParts`, but returns one buffer. This copies only messages with long `encoded` fields. */
export function encodeFrame<Name extends MessageName>(name: Name, message: Sparse<Messages[Name]>): Buffer {
  const parts = encodeParts(name, message);
  const [first = NO_BYTES] = parts;
  return parts.length > 1 ? Buffer.concat(parts) : Buffer.from(first.buffer, first.byteOffset, first.length);
}

/** The message without gRPC's prefix. */
export function encode<Name extends MessageName>(name: Name, message: Sparse<Messages[Name]>): Buffer {
  return encodeFrame(name, message).subarray(PREFIX_BYTES);
}

export function lengthOf(parts: Parts): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
