import protobuf from "protobufjs/minimal.js";
import { MESSAGES } from "./schema.generated.ts";
import { at, type Fields, type Tree, textAt } from "./tree.ts";

const WIRE = { varint: 0, delimited: 2 } as const;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The table writes a field as `NUMBER NAME TYPE [SHAPE]`. */
interface Field {
  /** With `...`, its own fields belong to the message around it. With `=`, it stands for that whole message. */
  readonly name: string;
  readonly type: string;
  /** `list`, `map`, or `nonzero` for a field that JSON leaves out if it is 0, false or empty. */
  readonly shape?: string | undefined;
}

/** A number, or the bytes of any other field. */
type Encoded = bigint | Uint8Array;

/** The messages that are no objects in JSON. */
const JSON_FORMS: Readonly<Record<string, (fields: ReadonlyMap<number, Encoded>) => Tree | undefined>> = {
  Time: (fields) => timeOf(fields.get(1), ""),
  MicroTime: (fields) => timeOf(fields.get(1), `.${`${fields.get(2) ?? 0}`.padStart(9, "0").slice(0, 6)}`),
  Quantity: (fields) => decoded("string", fields.get(1)),
  IntOrString: (fields) => (fields.get(1) ? decoded("string", fields.get(3)) : decoded("int", fields.get(2))),
  FieldsV1: (fields) => embeddedJson(fields.get(1)),
  RawExtension: (fields) => embeddedJson(fields.get(1)),
};

/** Every kind begins so, also one that is newer than the table. */
const UNKNOWN_KIND = "1 metadata ObjectMeta";
const layouts = new Map<string, ReadonlyMap<number, Field>>();

/** Turns Kubernetes' envelope, without its magic bytes, into the JSON that an API server shows. Throws if it is damaged. */
export function decodeEnvelope(bytes: Uint8Array): Fields {
  const envelope = new Map(split(bytes));
  const type = decoded("TypeMeta", envelope.get(1));
  const [apiVersion, kind] = [textAt(type, "apiVersion"), textAt(type, "kind")];
  if (!apiVersion || !kind) throw new TypeError("the envelope names no kind");
  return { apiVersion, kind, ...messageOf(`${apiVersion}.${kind}`, bytesOf(envelope.get(2))) };
}

function split(bytes: Uint8Array): readonly (readonly [number, Encoded])[] {
  const reader = new protobuf.Reader(bytes);
  const fields: [number, Encoded][] = [];
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const [number, wire, start] = [tag >>> 3, tag & 7, reader.pos];
    if (number === 0) throw new RangeError("no field has the number 0");
    const content =
      wire === WIRE.delimited ? reader.bytes() : bytes.subarray(start, reader.skipType(wire).pos);
    fields.push([number, wire === WIRE.varint ? integerOf(content) : content]);
  }
  return fields;
}

/** The programs are bundled without the library's support for 64 bits. */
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
  return encoded === undefined ? undefined : JSON.parse(decoder.decode(bytesOf(encoded)) || "null");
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
