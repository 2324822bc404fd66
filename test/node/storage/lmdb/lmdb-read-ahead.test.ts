import { join } from "node:path";
import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { eventKey } from "../../../../src/node/storage/format/schema.ts";
import { createEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { readAhead } from "../../../../src/node/storage/lmdb/lmdb-read-ahead.ts";
import { scratch } from "../../../framework/storage/scratch.ts";

const keyAt = (revision: number) => eventKey(ROOT_GROUP, revision, 0);

t.test("reading ahead takes the pages of the first rows of a range, up to a bound", async (t) => {
  const path = join(scratch(t), "state");
  const environment = await createEnvironment(path, ["empty", "large", "small"]);
  t.teardown(() => environment.close());
  const rows = (table: string, length: number, bytes: number) =>
    Array.from({ length }, (_, at) => ({
      table,
      key: keyAt(at),
      value: new Uint8Array(bytes),
      isLast: true,
    }));
  await environment.commit([...rows("small", 2000, 1900), ...rows("large", 50, 10_000)]);
  const pages = (table: string, end: number, pagesMax = 5000, start = 0) =>
    readAhead(path, { table, start: keyAt(start), end: keyAt(end), pagesMax });
  t.equal(pages("small", 1200), 600, "two rows share a page");
  t.equal(pages("small", 1200, 400), 400);
  t.equal(pages("large", 10), 1 + 10 * 3, "one leaf, and three pages for each value");
  t.equal(pages("large", 10, 8), 8);
  t.equal(pages("small", 1200, 5000, 1001), 100, "from the page of row 1000 on");
  t.equal(pages("large", 10, 5000, 6), 1 + 4 * 3);
  t.equal(pages("empty", 10), 0);
  t.equal(
    readAhead(join(path, "missing"), { table: "small", start: keyAt(0), end: keyAt(9), pagesMax: 9 }),
    0,
  );
});
