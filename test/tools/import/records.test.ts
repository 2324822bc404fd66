import t from "tap";
import type { LifetimeOptions } from "../../../src/client/options.ts";
import { FOREIGN_LEASE, lineOfEntry } from "../../../src/tools/import/entry.ts";
import type { RecordFormat } from "../../../src/tools/import/format.ts";
import { entryOfLine } from "../../../src/tools/import/records.ts";
import { fc } from "../../framework/fast-check.ts";

const read = (text: string, format: RecordFormat = "jsonl") =>
  text.split("\n").flatMap((line, index) => {
    const found = entryOfLine({ text: line, number: index + 1 }, { format, isNamed: true, warn: () => {} });
    return found === undefined ? [] : [found.entry];
  });

t.test("each line is an entry, as text or as bytes", async (t) => {
  const lines = [
    '{"key":"a","value":"é"}',
    "",
    '{"key_b64":"AP8=","value":""}',
    '{"key":"c","value_b64":"gA=="}\r',
  ];
  t.same(read(lines.join("\n")), [
    [Buffer.from("a"), Buffer.from("é"), {}],
    [Buffer.from([0, 255]), Buffer.from(""), {}],
    [Buffer.from("c"), Buffer.from([128]), {}],
  ]);
  t.same(read("\n \n"), []);
});

t.test("an invalid line is refused with its number, and nothing is guessed", async (t) => {
  for (const [line, flaw] of [
    ["{", "is not JSON"],
    ['{"key":"a","value":"b"},', "is not JSON: extra text follows the document, at character 24"],
    ["[]", "is not a JSON object"],
    ["null", "is not a JSON object"],
    ['{"key":"a"}', "needs value or value_b64"],
    ['{"key":1,"value":"b"}', "has a key that is not text"],
    [
      '{"key":"a","value":"b","ttl":5}',
      "has an unknown field 'ttl'; the fields are key, key_b64, value, value_b64, ttl_ms, lease",
    ],
    ['{"key":"a","key_b64":"YQ==","value":"b"}', "needs key or key_b64, not both"],
    ['{"key_b64":"?","value":"b"}', "has a key_b64 that is not base64"],
    ['{"key_b64":"AP8","value":"b"}', "has a key_b64 that is not base64"],
    ['{"key":"\\ud800","value":"b"}', "has a key that is not text"],
    ['{"key":"a","value":"b","ttl_ms":-1}', "has a ttl_ms that is not a non-negative integer in ms"],
  ] as const)
    t.throws(() => read(`{"key":"a","value":"b"}\n${line}`), { message: `line 2 ${flaw}` }, line);
});

t.test("records printed by other interfaces and programs are read too", async (t) => {
  const told = '"revision":5,"create_revision":5,"version":1';
  for (const [line, key, value, lives, format] of [
    [`{"key":"a","value":"1",${told},"lease":null,"ttl_ms":null}`, "a", "1", {}],
    [`{"key":"a","value":"1",${told},"lease":7,"ttl_ms":900}`, "a", "1", { leaseId: 7 }],
    [
      '{"kind":"record","v":1,"key":"a","value":"1","mod_revision":2,"create_revision":2,"version":1}',
      "a",
      "1",
      {},
    ],
    ['{"key":"a","value":12345678901234567890.10}', "a", "12345678901234567890.10", {}],
    ['{"key":"a","value":{"b": [true]}}', "a", '{"b":[true]}', {}],
    [
      '{"Key":"a","Flags":0,"Value":"MQ==","Session":"4c-a1"}',
      "a",
      "1",
      { leaseId: FOREIGN_LEASE },
      "consul",
    ],
    ['{"key":"app/a","flags":0,"value":"MQ=="}', "app/a", "1", {}, "consul"],
    [
      '{"Key":"a","Flags":0,"Value":null,"LockIndex":0,"CreateIndex":1,"ModifyIndex":1}',
      "a",
      "",
      {},
      "consul",
    ],
    ['{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="}', "a", "1", {}, "etcd"],
    [
      '{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"lease":7587848943239472601}',
      "a",
      "",
      { leaseId: FOREIGN_LEASE },
      "etcd",
    ],
    [' {"key":"a","value":"1"}\u00a0', "a", "1", {}],
  ] as const)
    t.same(read(line, format), [[Buffer.from(key), Buffer.from(value), lives]], line);
  t.throws(
    () => read('{"key":"a","flags":0,"value":"no base64"}', "consul"),
    /has a value that is not base64, so consul/,
  );
  t.throws(() => read('{"key":"a","value":null}'), /has a null value/);
});

t.test("any entry comes back from its line", async (t) => {
  const lifetime = fc.oneof(
    fc.constant<LifetimeOptions>({}),
    fc.integer({ min: 100, max: 1e9 }).map((ttlMs): LifetimeOptions => ({ ttlMs })),
    fc.integer({ min: 1 }).map((leaseId): LifetimeOptions => ({ leaseId })),
  );
  await fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), lifetime, (key, value, lives) => {
      const line = lineOfEntry([key, value, lives]);
      const entry = read(line)[0];
      t.same(entry, [Buffer.from(key), Buffer.from(value), lives]);
    }),
  );
  const short = '{"key":"a","value":"","ttl_ms":0}';
  t.same(read(short)[0]?.[2], { ttlMs: 100 }, "nothing shorter can be asked for");
});
