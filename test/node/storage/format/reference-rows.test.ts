import { deepStrictEqual, throws } from "node:assert/strict";
import t from "tap";
import { LayoutError } from "../../../../src/core/base/layout.ts";
import { decodeReference, encodeReference } from "../../../../src/node/storage/format/reference-rows.ts";
import { fc } from "../../../framework/fast-check.ts";

t.test("a reference is read as it was written, and a part of one is refused", async () => {
  const number = fc.oneof(fc.nat(300), fc.maxSafeNat());
  const property = fc.property(fc.array(number, { minLength: 6, maxLength: 6 }), (numbers) => {
    const [createRevision = 0, version = 0, part = 0, offset = 0, ...two] = numbers;
    const head = { createRevision, modRevision: Math.min(...two), version };
    const place = { revision: Math.max(...two), part, offset };
    const record = encodeReference(head, place);
    deepStrictEqual(decodeReference(record), { ...head, ...place });
    throws(() => decodeReference(record.subarray(0, -1)), LayoutError);
  });
  await fc.assert(property, { numRuns: 500 });
});

t.test("the bytes of a reference are those of format 18", async (t) => {
  const record = encodeReference(
    { createRevision: 1, modRevision: 300, version: 2 },
    { revision: 304, part: 5, offset: 128 },
  );
  t.same([...record], [0, 0, 0, 0, 0, 0, 0, 17, 23, 1, 0xac, 2, 2, 4, 5, 0x80, 1]);
});
