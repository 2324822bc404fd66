import t from "tap";
import { BRIEF_TTL_MS, Expiries } from "../../../src/core/kv/expiries.ts";
import { SIDE_ENTRIES_MAX, SideLog, type UnversionedRow } from "../../../src/core/kv/side-log.ts";

const ROW: UnversionedRow = { table: "leases", id: 1, lease: undefined };
const at = (revision: number) => ({ revision, wallMs: 1, timeMs: 1 });

t.test("the log begins with a mark, and keeps an entry until the next one is compacted", async (t) => {
  const log = new SideLog([], 0);
  t.same(log.closeSlot([ROW], at(1), 0), []);
  log.mark();
  log.closeSlot([], at(2), 0);
  log.closeSlot([ROW], at(5), 5);
  t.equal(log.page(1).entries.length, 2);
  t.same(log.closeSlot([], at(9), 9), [{ table: "side", id: 1, body: undefined }]);
  t.same([log.page(1).entries.length, log.page(0).first], [0, 2]);
});

t.test("the log and its pages are bounded", async (t) => {
  const log = new SideLog([], 0);
  log.mark();
  log.closeSlot([], at(1), 0);
  log.closeSlot(Array(SIDE_ENTRIES_MAX).fill(ROW), at(1), 0);
  t.equal(log.page(1).entries.length, 0);
  t.ok(log.page(2).entries.length > 1 && log.page(2).entries.length < 10_000);
});

t.test("only brief renewals stay out of the log", async (t) => {
  for (const [ttlMs, renewals] of [
    [BRIEF_TTL_MS, 0],
    [BRIEF_TTL_MS + 1, 2],
  ] as const) {
    const expiries = new Expiries({ leases: () => [], expiries: () => [] });
    const counts = [0, 10].map((timeMs) => {
      expiries.setLease(1, { ttlMs, expiresMs: timeMs + ttlMs });
      expiries.touch("key", timeMs + ttlMs, timeMs);
      return expiries.takeNotableRows().length;
    });
    t.same(counts, [2, renewals]);
  }
});
