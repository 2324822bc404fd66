import { readFileSync } from "node:fs";
import protobuf from "protobufjs";
import t from "tap";
import {
  decode,
  emptyMessage,
  encode,
  type Fields,
  type MessageField,
  type MessageName,
  setField,
} from "../../../src/system/etcd-protocol/codec.ts";
import { EtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import { fromJson, parseExactly, toJson } from "../../../src/system/etcd-protocol/json-codec.ts";
import { FIELDS, type TxnRequest } from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../src/system/etcd-protocol/schema.ts";
import { fc } from "../../framework/fast-check.ts";

const NAMES = Object.keys(FIELDS) as MessageName[];
const { root } = protobuf.parse(readFileSync("src/system/etcd-protocol/etcd.proto", "utf8"), {
  keepCase: true,
});

function drawOf(field: MessageField, depth: number): fc.Arbitrary<unknown> {
  switch (field.kind) {
    case "bool":
      return fc.boolean();
    case "bytes":
      return fc.uint8Array().map((bytes) => Buffer.from(bytes));
    case "string":
      return fc.string({ unit: "grapheme" });
    case "number":
      if (field.is32Bits) return fc.integer({ min: 0, max: 2 ** 32 - 1 });
      return field.isSigned ? fc.maxSafeInteger() : fc.maxSafeNat();
    case "bigint":
      return field.isSigned ? fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) : fc.bigInt(0n, 2n ** 64n - 1n);
    case "enum":
      return fc.constantFrom(...field.names);
    case "message":
      return messageOf(field.type, depth + 1);
  }
}

function messageOf(name: MessageName, depth = 0): fc.Arbitrary<Fields> {
  const fields = FIELDS[name].filter(({ kind }) => kind !== "message" || depth < 3);
  const values = fields.map((field) => fc.array(drawOf(field, depth), { maxLength: 2 }));
  return fc.tuple(...values).map((drawn) => {
    const message = emptyMessage(name);
    for (const [index, field] of fields.entries())
      for (const value of drawn[index]!) setField(name, message, field, value);
    return message;
  });
}

t.test("every message survives both codecs, and protobufjs reads the same from its bytes", async (t) => {
  for (const name of NAMES) {
    const type = root.lookupType(name);
    const property = fc.property(messageOf(name), (message) => {
      const bytes = encode(name, message);
      const read = type.decode(bytes);
      const theirJson = type.toObject(read, { longs: String, enums: String, bytes: String });
      return [
        decode(name, bytes),
        decode(name, type.encode(read).finish()),
        fromJson(name, JSON.parse(JSON.stringify(toJson(name, message))), 1000),
        fromJson(name, theirJson, 1000),
      ].every((copy) => encode(name, copy).equals(bytes));
    });
    await t.resolves(fc.assert(property, { numRuns: 10 }), name);
  }
});

t.test("damaged bytes are decoded, or refused as an invalid argument", async (t) => {
  const property = fc.property(messageOf("TxnRequest"), fc.nat(), fc.nat(255), (message, place, byte) => {
    const bytes = encode("TxnRequest", message);
    bytes[place % (bytes.length || 1)] = byte;
    try {
      return Array.isArray(decode("TxnRequest", bytes).compare);
    } catch (error) {
      return error instanceof EtcdError && error.code === "InvalidArgument";
    }
  });
  await t.resolves(fc.assert(property));
});

t.test("a transaction with too many parts or levels is refused", async (t) => {
  const wide = { compare: Array.from({ length: 11 }, () => ({})) };
  let deep: Sparse<TxnRequest> = {};
  for (let level = 0; level < 40; level++) deep = { success: [{ requestTxn: deep }] };
  const tooMany = { message: "etcdserver: too many operations in txn request" };
  t.equal(decode("TxnRequest", encode("TxnRequest", wide), 11).compare.length, 11);
  t.throws(() => decode("TxnRequest", encode("TxnRequest", wide), 10), tooMany);
  t.throws(() => decode("TxnRequest", encode("TxnRequest", deep)), tooMany);
  t.throws(() => fromJson("TxnRequest", wide, 10), tooMany);
  t.throws(() => fromJson("TxnRequest", deep, 1000), tooMany);
});

t.test("JSON may use either spelling and numbers, but never text in place of base64", async (t) => {
  const given = { key: "YQ==", rangeEnd: "Yg==", limit: 2 ** 52, sort_order: 2, sortTarget: "MOD", other: 1 };
  t.match(fromJson("RangeRequest", given, 1), {
    rangeEnd: Buffer.from("b"),
    limit: 2 ** 52,
    sortOrder: "DESCEND",
    sortTarget: "MOD",
  });
  for (const [json, message] of [
    [{ key: "hello" }, "kvd: key must be a base64 string"],
    [{ limit: "1.5" }, "kvd: limit must be a 64-bit integer"],
    [{ limit: "9223372036854775808" }, "kvd: limit must be a 64-bit integer"],
    [{ keys_only: "yes" }, "kvd: keys_only must be true or false"],
    [{ sort_order: 7 }, "etcdserver: invalid sort option"],
  ] as const)
    t.throws(() => fromJson("RangeRequest", json, 1), { code: "InvalidArgument", message });
});

t.test("a JSON number keeps all its 64 bits, however it is written", async (t) => {
  const read = (name: MessageName, text: string) => fromJson(name, parseExactly(text), 9);
  for (const [written, id] of [
    ["7587891234567890123", 7587891234567890123n],
    ["9007199254740993", 2n ** 53n + 1n],
    ["9223372036854775807", 2n ** 63n - 1n],
    ["-9223372036854775808", -(2n ** 63n)],
    ["7.587891234567890123e+18", 7587891234567890123n],
    ["9007199254740993.0", 2n ** 53n + 1n],
    ["1200E-2", 12n],
  ] as const)
    for (const form of [written, `"${written}"`])
      t.equal(read("LeaseRevokeRequest", `{"x": "\\":1e1", "ID" : ${form}}`)["ID"], id, form);
  t.equal(read("MoveLeaderRequest", '{"targetID":18446744073709551615}')["targetID"], 2n ** 64n - 1n);
  t.equal(read("RangeRequest", '{"sort_order":2.0}')["sortOrder"], "DESCEND");
  for (const form of ["9223372036854775808", "1.0000000000000000001", "1e400", "1e-400", '["1"]', '""'])
    t.throws(
      () => read("LeaseRevokeRequest", `{"ID":${form}}`),
      { message: /must be a 64-bit integer/ },
      form,
    );
  t.throws(() => read("RangeRequest", '{"key":1234567890123456}'), { message: /must be a base64 string/ });
});
