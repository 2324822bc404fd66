import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { putU32 } from "../../../../src/core/base/layout.ts";
import { cutEntry, type EntryRow, joinEntry } from "../../../../src/node/storage/format/entry-rows.ts";
import {
  checksumOf,
  makeRecord,
  RECORD_TYPE,
  sealRecord,
} from "../../../../src/node/storage/format/record.ts";
import { entryKey } from "../../../../src/node/storage/format/schema.ts";
import { crypto, entryAt, pattern } from "../../../framework/storage/storage-fixture.ts";

/** The bytes of the value in the first row, in a short one and in a long one. */
const [HEAD, SHORT, LONG] = [1973, 1991, 16_351];
const REMAINDER_CHECKSUM_OFFSET = 23;

function cut(bytes: number) {
  const [entry, rows] = [entryAt(1, pattern(bytes, 1)), [] as EntryRow[]];
  cutEntry(crypto, ROOT_GROUP, entry, rows);
  return { entry, rows };
}

t.test("an entry takes the long rows that it fills, and is damaged without any one row", async (t) => {
  for (const [bytes, count] of [
    [HEAD + LONG - 1, 10],
    [HEAD + LONG, 2],
    [HEAD + 2 * LONG + 1, 4],
  ] as const) {
    const { entry, rows } = cut(bytes);
    t.equal(rows.length, count);
    deepStrictEqual(joinEntry(crypto, slot(1), rows)?.entry, entry);
    t.ok(rows.every((_, lost) => joinEntry(crypto, slot(1), rows.toSpliced(lost, 1)) === undefined));
  }
});

t.test("a large entry of the formats before 21, which has only short rows, is read", async () => {
  const { entry, rows } = cut(HEAD + 20 * SHORT);
  const checksums = new Uint8Array(20 * 4);
  const short = Array.from({ length: 20 }, (_, index) => {
    const key = entryKey(ROOT_GROUP, slot(1), index + 1);
    const part = entry.value.bytes.subarray(HEAD + index * SHORT, HEAD + (index + 1) * SHORT);
    const value = makeRecord(crypto, RECORD_TYPE.entryRemainder, key, part);
    putU32(checksums, index * 4, checksumOf(value));
    return { key, value };
  });
  const head = present(rows[0], "an entry has a first row");
  putU32(head.value, REMAINDER_CHECKSUM_OFFSET, crypto.crc32(checksums));
  sealRecord(crypto, RECORD_TYPE.entryHead, head.key, head.value);
  deepStrictEqual(joinEntry(crypto, slot(1), [head, ...short])?.entry, entry);
});
