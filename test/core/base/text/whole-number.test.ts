import t from "tap";
import { wholeNumberOf } from "../../../../src/core/base/text/whole-number.ts";

t.test("every safe integer is accepted, and nothing else", async (t) => {
  for (const number of [0, 7, 1_799_000_000_000_001, Number.MAX_SAFE_INTEGER])
    t.equal(wholeNumberOf(`${number}`), number);
  for (const text of ["", "9007199254740993", "-1", "1.0", "1e3", "0x1", " 1"])
    t.equal(wholeNumberOf(text), undefined, text);
});
