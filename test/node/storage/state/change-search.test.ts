import t from "tap";
import { compareBytes } from "../../../../src/core/base/bytes.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { cutEvents } from "../../../../src/core/kv/history/event-rows.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { ChangeSearch } from "../../../../src/node/storage/state/change-search.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { crypto, pattern } from "../../../framework/storage/storage-fixture.ts";

const record = (seed: number) => ({
  value: pattern(900, seed),
  createRevision: 5,
  modRevision: 5,
  version: 1,
  leaseId: 0,
});

/** A search in one revision that wrote 2,000 keys. */
function searchOf(compacted = 0) {
  const events = Array.from({ length: 2000 }, (_, key) => ({
    key: text(`k${key}`),
    revision: 5,
    previousRevision: 0,
    record: record(key),
  }));
  const rows = cutEvents(events).map((row) => {
    const { key, value = text("") } = stateOperation(crypto, ROOT_GROUP, row);
    return { key, value };
  });
  const read = { rows: 0 };
  const search = new ChangeSearch(
    crypto,
    function* ({ start }) {
      for (const row of rows) {
        if (compareBytes(row.key, start) < 0) continue;
        read.rows++;
        yield row;
      }
    },
    compacted,
  );
  const finds = (key: number, seed = key) => {
    const row = stateOperation(crypto, ROOT_GROUP, {
      table: "keys",
      key: text(`k${key}`),
      record: record(seed),
    });
    return search.referenceFor(row.key, row.value ?? text("")) !== undefined;
  };
  return { finds, read };
}

t.test("keys in the order of their changes are all found, and each row is read once", async (t) => {
  const { finds, read } = searchOf();
  t.ok(Array.from({ length: 2000 }, (_, key) => finds(key)).every(Boolean));
  t.ok(read.rows <= 2000, `${read.rows} rows`);
});

t.test("keys in another order are found until the search has read its share", async (t) => {
  const { finds, read } = searchOf();
  const found = Array.from({ length: 500 }, (_, at) => finds(1999 - 2 * at));
  t.same([found[0], found[1], found[499]], [true, true, false]);
  t.ok(read.rows < 500 * 60, `${read.rows} rows, of 750,000 without a bound`);
});

t.test("a change with another value, or one that is forgotten, gives no reference", async (t) => {
  t.same([searchOf().finds(3), searchOf().finds(3, 4), searchOf(5).finds(3)], [true, false, false]);
});
