import t from "tap";
import { escapedText, unescapedBytes } from "../../../../src/core/base/text/escaped-text.ts";
import { fc } from "../../../framework/fast-check.ts";

t.test("any bytes round-trip through escaped text, and UTF-8 is parsed normally", async (t) => {
  for (const hex of [
    "",
    "61",
    "636166e9",
    "c3a9ff",
    "efbbbf61",
    "edb280",
    "f09f9280",
    "f09f92",
    "ffe08080",
    "fff4908080",
    "fff0808080",
  ])
    t.equal(Buffer.from(unescapedBytes(escapedText(Buffer.from(hex, "hex")))).toString("hex"), hex);
  t.equal(escapedText(Buffer.from("żółć")), "żółć");
});

t.test("any bytes go through escaped text, and text is itself", async (t) => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      t.same(Buffer.from(unescapedBytes(escapedText(bytes))), Buffer.from(bytes));
    }),
  );
  await fc.assert(
    fc.property(fc.string({ unit: "grapheme" }), (text) => {
      t.equal(escapedText(Buffer.from(text, "utf8")), text);
      t.equal(Buffer.from(unescapedBytes(text)).toString("utf8"), text);
    }),
  );
});

t.test("UTF-8 between other bytes stays readable", async (t) => {
  const bytes = Buffer.concat([Buffer.from([0xff]), Buffer.from("é\u{1f600}"), Buffer.from([0xc3, 0x28])]);
  t.equal(escapedText(bytes), "\udcffé\u{1f600}\udcc3(");
});
