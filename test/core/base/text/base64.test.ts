import t from "tap";
import { isBase64 } from "../../../../src/core/base/text/base64.ts";
import { fc } from "../../../framework/fast-check.ts";

t.test("strict base64 is exactly what an encoder writes", async (t) => {
  const texts = fc.string({ unit: fc.constantFrom(..."AQRE4/+-_== "), maxLength: 8 });
  const isWritten = (text: string) => Buffer.from(text, "base64").toString("base64") === text;
  await fc.assert(fc.property(texts, (text) => isBase64(text, "strict") === isWritten(text)));
  await fc.assert(fc.property(fc.base64String(), (text) => isBase64(text, "strict") === isWritten(text)));
  t.same([isBase64("_w", "strict"), isBase64("_w", "lenient")], [false, true]);
});
