import protobuf from "protobufjs/minimal.js";
import { MESSAGES } from "./schema.generated.ts";
import { at, type Fields, parseTree, type Tree, textAt } from "./tree.ts";

const MAGIC = Uint8Array.of(0x6b, 0x38, 0x73, 0);
const ENVELOPE = { type: 1, content: 2 } as const;
const METADATA = { number: 1, generation: 7, annotations: 12, finalizers: 14 } as const;
const WIRE = { varint: 0, delimited: 2 } as const;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The table writes a field as `NUMBER NAME TYPE [SHAPE]`. */
interface Field {
  /** `...` inlines its fields into the enclosing message. `=` makes it represent that entire message. */
  readonly name: string;
  readonly type: string;
  /** `list`, `map`, or `nonzero` for a field omitted from JSON when 0, false or empty. */
  readonly shape?: string | undefined;
}

/** A number, or the bytes of any other field. */
type Encoded = bigint | Uint8Array;
type Numbered = readonly [number, Encoded];

/** Messages that are not represented as objects in JSON. */
const JSON_FORMS: Readonly<Record<string, (fields: ReadonlyMap<number, Encoded>) => Tree | undefined>> = {
  Time: (fields) => timeOf(fields.get(1), ""),
  MicroTime: (fields) => timeOf(fields.get(1), `.${`${fields.get(2) ?? 0}`.padStart(9, "0").slice(0, 6)}`),
  Quantity: (fields) => decoded("string", fields.get(1)),
  IntOrString: (fields) => (fields.get(1) ? decoded("string", fields.get(3)) : decoded("int", fields.get(2))),
  FieldsV1: (fields) => embeddedJson(fields.get(1)),
  RawExtension: (fields) => embeddedJson(fields.get(1)),
};

/** Every kind starts with these fields, including kinds newer than the table. */
const UNKNOWN_KIND = "1 metadata ObjectMeta";
const layouts = new Map<string, ReadonlyMap<number, Field>>();

/** The changes that an update makes to an object. */
export interface Edit {
  readonly generation?: number;
  /** A stored value whose status replaces the object's status. */
  readonly statusFrom?: Uint8Array;
  /** A replacement status with string fields only. */
  readonly status?: Readonly<Record<string, string>>;
  /** These are added. */
  readonly finalizers?: readonly string[];
  readonly annotation?: readonly [name: string, text: string];
}

export function isEnvelope(value: Uint8Array): boolean {
  return MAGIC.every((byte, index) => value[index] === byte);
}

/** Decodes the Kubernetes protobuf envelope into the API server's JSON form. Throws if it is malformed. */
export function decodeEnvelope(value: Uint8Array): Fields {
  const { apiVersion, kind, content } = opened(value);
  return { apiVersion, kind, ...messageOf(`${apiVersion}.${kind}`, content) };
}

function opened(value: Uint8Array) {
  const fields = split(value.subarray(MAGIC.length));
  const envelope = new Map(fields);
  const type = decoded("TypeMeta", envelope.get(ENVELOPE.type));
  const [apiVersion, kind] = [textAt(type, "apiVersion"), textAt(type, "kind")];
  if (!apiVersion || !kind) throw new TypeError("the envelope has no kind");
  return { fields, apiVersion, kind, content: bytesOf(envelope.get(ENVELOPE.content)) };
}

/** Preserves all other fields byte for byte, including unknown ones. */
export function editedEnvelope(value: Uint8Array, edit: Edit): Uint8Array {
  const { fields, apiVersion, kind, content } = opened(value);
  const layout = layoutOf(MESSAGES[`${apiVersion}.${kind}`] ?? UNKNOWN_KIND);
  const isStatus = ([number]: Numbered): boolean => layout.get(number)?.name === "status";
  const source = edit.statusFrom && isEnvelope(edit.statusFrom) ? opened(edit.statusFrom).content : content;
  const status = edit.status ? encodedStatus(layout, edit.status) : split(source).filter(isStatus);
  const parts = [...split(content).filter((part) => !isStatus(part)), ...status];
  const object = joined(replaced(parts, METADATA.number, (metadata) => editedMetadata(metadata, edit)));
  return joined(
    replaced(fields, ENVELOPE.content, () => object),
    MAGIC,
  );
}

const text = (number: number, words: string): Numbered => [number, new TextEncoder().encode(words)];

function encodedStatus(layout: ReadonlyMap<number, Field>, status: NonNullable<Edit["status"]>): Numbered[] {
  const fieldsOf = (type: string) =>
    [...layoutOf(MESSAGES[type] ?? "")].flatMap(([number, { name }]) =>
      status[name] === undefined ? [] : [text(number, status[name])],
    );
  return [...layout]
    .filter(([, { name }]) => name === "status")
    .map(([number, { type }]) => [number, joined(fieldsOf(type))]);
}

function editedMetadata(bytes: Uint8Array, { generation, finalizers = [], annotation }: Edit): Uint8Array {
  const isReplaced = ([number, encoded]: Numbered): boolean =>
    number === METADATA.annotations
      ? decoded("string", new Map(split(bytesOf(encoded))).get(1)) === annotation?.[0]
      : number === METADATA.generation && generation !== undefined;
  const fields = split(bytes).filter((field) => !isReplaced(field));
  if (generation !== undefined) fields.push([METADATA.generation, BigInt(generation)]);
  if (annotation)
    fields.push([METADATA.annotations, joined(annotation.map((part, index) => text(index + 1, part)))]);
  return joined([...fields, ...finalizers.map((name) => text(METADATA.finalizers, name))]);
}

function replaced(fields: readonly Numbered[], wanted: number, edit: (bytes: Uint8Array) => Uint8Array) {
  return fields.map(
    ([number, encoded]): Numbered => [number, number === wanted ? edit(bytesOf(encoded)) : encoded],
  );
}

/** The inverse of `split`, for messages without fixed-width numbers. The Kubernetes messages edited here have none. */
function joined(fields: readonly Numbered[], start = new Uint8Array()): Uint8Array {
  const pieces = fields
    .toSorted(([left], [right]) => left - right)
    .flatMap(([number, encoded]) =>
      typeof encoded === "bigint"
        ? [varintOf(number * 8 + WIRE.varint), varintOf(encoded)]
        : [varintOf(number * 8 + WIRE.delimited), varintOf(encoded.length), encoded],
    );
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, start.length));
  let offset = 0;
  for (const piece of [start, ...pieces]) {
    bytes.set(piece, offset);
    offset += piece.length;
  }
  return bytes;
}

function varintOf(integer: number | bigint): Uint8Array {
  const bytes: number[] = [];
  let left = BigInt.asUintN(64, BigInt(integer));
  for (; left > 0x7fn; left >>= 7n) bytes.push(Number(left & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(left));
}

/** Reads a string field from any message type. Throws if the message is malformed. */
export function textField(message: Uint8Array, number: number): string {
  return decoder.decode(bytesOf(new Map(split(message)).get(number)));
}

function split(bytes: Uint8Array): readonly Numbered[] {
  const reader = new protobuf.Reader(bytes);
  const fields: Numbered[] = [];
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const [number, wire, start] = [tag >>> 3, tag & 7, reader.pos];
    if (number === 0) throw new RangeError("invalid field number 0");
    const content =
      wire === WIRE.delimited ? reader.bytes() : bytes.subarray(start, reader.skipType(wire).pos);
    fields.push([number, wire === WIRE.varint ? integerOf(content) : content]);
  }
  return fields;
}

/** The programs are bundled without the library's 64-bit integer support. */
function integerOf(varint: Uint8Array): bigint {
  return varint.reduceRight((sum, byte) => BigInt.asIntN(64, (sum << 7n) | BigInt(byte & 0x7f)), 0n);
}

function messageOf(type: string, bytes: Uint8Array): Fields {
  const layout = layoutOf(MESSAGES[type] ?? UNKNOWN_KIND);
  const occurrences = new Map<number, Encoded[]>();
  for (const [number, encoded] of split(bytes))
    if (!occurrences.get(number)?.push(encoded)) occurrences.set(number, [encoded]);
  const message: Record<string, Tree> = {};
  for (const [number, all] of occurrences) {
    const field = layout.get(number) ?? {
      name: `#${number}`,
      type: "unknown",
      shape: all.length > 1 ? "list" : "nonzero",
    };
    const value = fieldValue(field, all);
    if (field.name === "...") Object.assign(message, value);
    else if (value !== undefined) message[field.name] = value;
  }
  return message;
}

function fieldValue({ type, shape }: Field, all: readonly Encoded[]): Tree | undefined {
  if (shape === "list") return all.map((encoded) => decoded(type, encoded) ?? null);
  if (shape === "map") {
    const entries = all.map((entry) => new Map(split(bytesOf(entry))));
    return Object.fromEntries(
      entries.map((entry) => [decoded("string", entry.get(1)), decoded(type, entry.get(2)) ?? null]),
    );
  }
  const value = decoded(type, all.at(-1));
  return shape === "nonzero" && !value ? undefined : value;
}

function decoded(type: string, encoded: Encoded | undefined): Tree | undefined {
  if (encoded === undefined) return undefined;
  if (type === "unknown") return decoded(likelyType(encoded), encoded);
  if (type === "bool" || type === "int") {
    if (typeof encoded !== "bigint") throw new TypeError("a field lacks its number");
    if (type === "bool") return encoded !== 0n;
    return Number.isSafeInteger(Number(encoded)) ? Number(encoded) : `${encoded}`;
  }
  const bytes = bytesOf(encoded);
  if (type === "string") return decoder.decode(bytes);
  if (type === "bytes") return protobuf.util.base64.encode(bytes, 0, bytes.length);
  const form = JSON_FORMS[type];
  if (form !== undefined) return form(new Map(split(bytes)));
  const message = messageOf(type, bytes);
  return at(message, "=") ?? message;
}

function likelyType(encoded: Encoded): string {
  if (typeof encoded === "bigint") return "int";
  return /[\p{Cc}\ufffd]/u.test(decoder.decode(encoded)) ? "bytes" : "string";
}

function bytesOf(encoded: Encoded | undefined): Uint8Array {
  if (typeof encoded !== "object") throw new TypeError("a field lacks its bytes");
  return encoded;
}

function timeOf(seconds: Encoded | undefined, fraction: string): string | undefined {
  if (seconds === undefined) return undefined;
  return new Date(Number(seconds) * 1_000).toISOString().replace(".000", fraction);
}

function embeddedJson(encoded: Encoded | undefined): Tree | undefined {
  return encoded === undefined ? undefined : parseTree(decoder.decode(bytesOf(encoded)) || "null");
}

function layoutOf(row: string): ReadonlyMap<number, Field> {
  const known = layouts.get(row);
  if (known !== undefined) return known;
  const fields = row.split(",").map((field) => field.split(" "));
  const layout = new Map(
    fields.map(([number, name = "", type = "", shape]) => [Number(number), { name, type, shape }]),
  );
  layouts.set(row, layout);
  return layout;
}
