import { deepStrictEqual } from "node:assert";
import t, { type Test } from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { PAGE_BYTES } from "../../../../src/node/storage/disk.ts";
import { eventKey, TAILS_TABLE } from "../../../../src/node/storage/format/schema.ts";
import { checkLmdbFile } from "../../../../src/node/storage/lmdb/lmdb-check.ts";
import { createEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { scratch } from "../../../framework/storage/scratch.ts";
import { pattern } from "../../../framework/storage/storage-fixture.ts";

/** Around each length at which a row gains or loses its tail. */
const LENGTHS = [1, 2, 3, 4, 5].flatMap((pages) =>
  [-1, 0, 1, 130, 1300, 1301].map((more) => pages * PAGE_BYTES - 24 + more),
);

const keyAt = (revision: number) => eventKey(ROOT_GROUP, revision, 0);
const rowsOf = (lengths: readonly number[], seed: number) =>
  lengths.map((length, at) => ({ table: "events", key: keyAt(at), value: pattern(length, seed + at) }));
const hex = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString("hex");

async function opened(t: Test) {
  const environment = await createEnvironment(scratch(t), ["events"]);
  t.teardown(() => environment.close());
  return environment;
}

t.test("every read gives whole rows, as of its own transaction, whatever has replaced them", async (t) => {
  const environment = await opened(t);
  const versions = [];
  for (const shift of [0, 1, 2, 3, 4, 5]) {
    const rows = rowsOf([...LENGTHS.slice(shift), ...LENGTHS.slice(0, shift)], shift);
    const operations = rows.map((row) => ({ ...row, isLast: shift === 0 }));
    if (shift % 2 === 0) await environment.commit(operations);
    else environment.commitNow(operations);
    versions.push({ rows, pinned: environment.pin("events", keyAt(0)) });
  }
  for (const { rows, pinned } of versions)
    for (const read of [
      rows.map(({ key }) => environment.get("events", key, pinned)),
      rows.map(({ key }) => environment.rowUpTo("events", key, pinned)?.value),
      Array.from(environment.range("events", {}, pinned), ({ value }) => value),
    ])
      deepStrictEqual(
        read.map(hex),
        rows.map(({ value }) => hex(value)),
      );
  t.equal(environment.rows("events"), LENGTHS.length);
});

t.test("a change of a 4 KiB value takes little more than one page, and its removal frees all", async (t) => {
  const environment = await opened(t);
  const rows = rowsOf(new Array(500).fill(4200), 0).map((row) => ({ ...row, isLast: true }));
  environment.commitNow(rows);
  const { branches, leaves, large } = environment.tableBytes("events");
  t.equal(branches + leaves + large, environment.bytes());
  t.ok(environment.bytes() > 500 * 4200 && environment.bytes() < 500 * 4400, `${environment.bytes()} bytes`);
  t.doesNotThrow(
    () => checkLmdbFile(environment.options.path, () => false),
    "a start takes no tail for a record",
  );
  await environment.commit(rows.map(({ table, key }) => ({ table, key, value: undefined })));
  t.equal(environment.bytes(), 0);
});

t.test("a row whose tail is lost or too long is read as its head, which fails the checksum", async (t) => {
  const environment = await opened(t);
  await environment.commit(rowsOf([4200, 4200], 0));
  await environment.commit([
    { table: TAILS_TABLE, key: keyAt(0), value: undefined },
    { table: TAILS_TABLE, key: keyAt(1), value: new Uint8Array(20_000) },
  ]);
  t.same(
    Array.from(environment.range("events", {}), ({ value }) => value.length),
    [4072, 4072],
  );
});

for (const table of ["keys", "replaced"])
  t.test(
    `rows of ${table} are cut only in a format that 0.5.0 refuses, and leave no tail behind`,
    async (t) => {
      const environment = await createEnvironment(scratch(t), ["events", table]);
      t.teardown(() => environment.close());
      const write = (format: number, lengths: readonly number[]): void => {
        // These keys are also those of the changes, which must keep their own tails.
        const rows = rowsOf(lengths, format).map((row) => ({ ...row, table }));
        environment.useFormat(format);
        environment.commitNow(rows);
        deepStrictEqual(
          Array.from(environment.range(table, {}), ({ value }) => hex(value)),
          rows.map(({ value }) => hex(value)),
        );
      };
      const changes = rowsOf([4200], 0);
      environment.commitNow(changes);
      write(21, LENGTHS);
      t.equal(environment.rows(TAILS_TABLE), 1);
      for (const shift of [0, 1, 2, 3]) write(22, [...LENGTHS.slice(shift), ...LENGTHS.slice(0, shift)]);
      t.equal(environment.rows(TAILS_TABLE), 1 + 4 * 3, "three lengths for each of up to four pages");
      write(21, LENGTHS);
      t.equal(environment.rows(TAILS_TABLE), 1);
      write(22, new Array(500).fill(4200));
      t.ok(environment.bytes() < 500 * 4500, `${environment.bytes()} bytes`);
      environment.commitNow(
        [...environment.range(table, {})].map(({ key }) => ({ table, key, value: undefined })),
      );
      t.equal(environment.rows(TAILS_TABLE), 1);
      t.equal(hex(environment.get("events", keyAt(0))), hex(changes[0]?.value));
    },
  );
