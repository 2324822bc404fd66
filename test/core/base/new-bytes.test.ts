import t from "tap";
import { newBytes } from "../../../src/core/base/new-bytes.ts";

t.test("a record's buffer has the requested length, is zeroed, and overlaps no other", async (t) => {
  // Enough for several blocks, with lengths on both sides of what is shared.
  const records = Array.from({ length: 500 }, (_, index) => newBytes((index * 37) % 4200));
  for (const [index, record] of records.entries()) {
    if (record.length !== (index * 37) % 4200 || record.some((byte) => byte !== 0)) t.fail(`record ${index}`);
    record.fill(1 + (index % 255));
  }
  for (const [index, record] of records.entries())
    if (record.some((byte) => byte !== 1 + (index % 255))) t.fail(`record ${index} was written over`);
});
