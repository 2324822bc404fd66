import t from "tap";
import { escapedText, unescapedBytes } from "../../../../src/core/base/text/escaped-text.ts";

t.test("any bytes round-trip through escaped text, and UTF-8 is parsed normally", async (t) => {
  for (const hex of ["", "61", "636166e9", "c3a9ff", "efbbbf61", "edb280", "f09f9280", "f09f92"])
    t.equal(Buffer.from(unescapedBytes(escapedText(Buffer.from(hex, "hex")))).toString("hex"), hex);
  t.equal(escapedText(Buffer.from("żółć")), "żółć");
});
