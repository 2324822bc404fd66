import { isDeepStrictEqual } from "node:util";
import t from "tap";
import { HEADER, PAGE_KIND } from "../../../../src/tools/migration/bolt/bolt-layout.ts";
import { newRow } from "../../../../src/tools/migration/bolt/bolt-writer.ts";
import { revisionKey } from "../../../../src/tools/migration/snapshot/buckets.ts";
import { readerOf, snapshotOf } from "../../../framework/etcd/bolt-files.ts";

const rowsOf = (length: number, valueBytes: number) =>
  Array.from({ length }, (_, at) => newRow(revisionKey(at), Buffer.alloc(valueBytes, at)));

t.test("a tree of any size has all its rows, and no branch with a single child", async (t) => {
  for (const leaves of [0, 1, 2, 120, 121, 122, 241, 242]) {
    const rows = rowsOf(leaves, 4000);
    const file = await snapshotOf({ key: rows, empty: [] });
    const found = Array.from(readerOf(file).bucket("key") ?? [], ({ key, value }) => [key, value]);
    t.ok(
      isDeepStrictEqual(
        found,
        rows.map(({ key }, at) => [key, Buffer.alloc(4000, at)]),
      ),
      `${leaves} leaves`,
    );
    for (let at = 0; at + 4096 < file.length; at += 4096)
      if (file[at + HEADER.kind] === PAGE_KIND.branch) t.not(file[at + HEADER.count], 1);
  }
});

t.test("values that are a little larger than a page do not double the file", async (t) => {
  t.ok((await snapshotOf({ key: rowsOf(200, 4200) })).length < 1.2 * 200 * 4200);
});
