import { deepStrictEqual, throws } from "node:assert/strict";
import t from "tap";
import { FieldReader, FieldWriter, LayoutError } from "../../../src/core/base/layout.ts";
import { readResult, writeResult } from "../../../src/core/kv/result-layout.ts";
import { fc } from "../../framework/fast-check.ts";
import { result } from "../../framework/fixtures/arbitraries.ts";

t.test("every result round-trips, and a truncated row is detected", async () => {
  await fc.assert(
    fc.property(result, fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), (made, share) => {
      const writer = new FieldWriter();
      writeResult(writer, made);
      const row = writer.finish();
      const reader = new FieldReader(row);
      deepStrictEqual(readResult(reader), made);
      reader.finish();
      const cut = new FieldReader(row.subarray(0, Math.floor(row.length * share)));
      throws(() => readResult(cut), LayoutError);
    }),
    { numRuns: 300 },
  );
});
