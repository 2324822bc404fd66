import t from "tap";
import { json, jsonTextOf, text } from "../../src/client/text.ts";

t.test("text stays as it was stored, and JSON may begin with a byte order mark", async (t) => {
  const value = Buffer.from('\uFEFF"é"\r\n');
  t.equal(text({ record: { value } }), '\uFEFF"é"\r\n');
  t.equal(json({ value }), "é");
  t.strictSame([text(new Uint8Array(0)), json({ revision: 1 }), text(undefined)], ["", undefined, undefined]);
});

t.test("what cannot be converted is refused by its key, without its content", async (t) => {
  const item = { key: Buffer.from("a"), value: Buffer.from("secret") };
  t.throws(() => json(item), /^the value of a is not JSON; read it as text$/);
  t.throws(() => json(new Uint8Array(0)), /not JSON/);
  t.throws(() => text(Uint8Array.of(255)), /UTF-8/);
  t.throws(() => text(Promise.resolve() as never), /await/);
  for (const value of [undefined, NaN]) t.throws(() => jsonTextOf(value), /cannot be written as JSON/);
});
