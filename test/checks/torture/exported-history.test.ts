import t from "tap";
import { unexplainedKeys } from "./exported-history.ts";

const put = (t0: number, t1: number, v: string, version?: number) => ({
  op: "put",
  t0,
  t1,
  v,
  out: { version },
});
const get = (t0: number, t1: number, tag: string, version: number) => ({
  op: "get",
  t0,
  t1,
  out: { record: { tag, version } },
});
const remove = (t0: number, t1: number, deleted: boolean) => ({ op: "delete", t0, t1, out: { deleted } });
/** Each history begins with an acknowledged put of `a`. */
const isExplained = (...requests: { t1: number }[]): boolean =>
  unexplainedKeys(
    [put(1, 2, "a", 1), ...requests].map((one) =>
      JSON.stringify({ ...one, k: "k", ok: one.t1 < 0 ? null : true }),
    ),
  ).length === 0;

t.test(
  "an effect may lie anywhere within its request, and an unknown one anywhere later or nowhere",
  async (t) => {
    t.ok(isExplained(put(3, 8, "b", 2), get(4, 5, "a", 1), get(6, 7, "b", 2)));
    t.ok(isExplained(put(3, -1, "b"), remove(4, 5, true), get(6, 7, "b", 1)));
    t.ok(isExplained(put(3, -1, "b"), put(4, 5, "c", 2)));
  },
);

t.test("doctored histories are rejected", async (t) => {
  t.notOk(isExplained(put(3, 4, "b", 2), get(5, 6, "a", 1)), "a stale read");
  t.notOk(isExplained(put(3, 8, "b", 2), get(4, 5, "b", 2), get(6, 7, "a", 1)), "a read that goes back");
  t.notOk(isExplained(get(3, 4, "b", 2), put(5, 6, "b", 2)), "a read from the future");
  t.notOk(isExplained(put(3, -1, "b"), put(4, 5, "c", 4)), "a put that was executed twice");
  t.notOk(isExplained(remove(3, 4, false)), "a lost put");
});
