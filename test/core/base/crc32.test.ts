import { strictEqual } from "node:assert/strict";
import { crc32 } from "node:zlib";
import t from "tap";
import { crc32Within } from "../../../src/core/base/crc32.ts";
import { fc } from "../../framework/fast-check.ts";

t.test("the checksum of a byte range matches zlib's", async () => {
  await fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 8, maxLength: 200 }),
      fc.nat(4),
      fc.nat(4),
      (bytes, start, rest) => {
        const end = bytes.length - rest;
        strictEqual(crc32Within(new DataView(bytes.buffer), start, end), crc32(bytes.subarray(start, end)));
      },
    ),
  );
});
