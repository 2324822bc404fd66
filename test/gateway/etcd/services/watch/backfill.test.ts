import t from "tap";
import { BOUNDS } from "../../../../../src/core/base/bounds.ts";
import { failure, KvdError } from "../../../../../src/core/base/errors.ts";
import { Backfill } from "../../../../../src/gateway/etcd/services/watch/backfill.ts";
import { RecentChanges } from "../../../../../src/gateway/etcd/services/watch/recent-changes.ts";
import type { Followed, NodePort } from "../../../../../src/gateway/port/node-port.ts";

const OLDEST = 10_000;

/** No watched key has changed, and each page passes one revision. */
function quietHistory() {
  const pages: number[] = [];
  const portWith = ({ signal }: { signal?: AbortSignal }) => ({
    bounds: BOUNDS,
    with: portWith,
    async follow({ from }: Followed) {
      if (signal?.aborted) throw new KvdError(failure("timeout", "not_applied", "aborted"));
      pages.push(from);
      return { changes: [], next: from + 1, skip: 0 };
    },
  });
  const recent = new RecentChanges(OLDEST);
  const scope = { start: new Uint8Array(), end: undefined, previous: false };
  return { pages, recent, backfill: new Backfill(portWith({}) as unknown as NodePort, scope, recent) };
}

t.test("a long read is given up although it finds no changes, and a shorter one follows", async (t) => {
  const { pages, recent, backfill } = quietHistory();
  await Promise.all([1, 2, OLDEST - 10].map((revision) => backfill.reach(revision)));
  t.ok(pages.length < 300, `${pages.length} pages`);
  t.equal(recent.oldest, OLDEST - 10);
});

t.test("a watch does not wait for a later read that it does not need", async (t) => {
  const { recent, backfill } = quietHistory();
  const reached = [10, 100, 200].map((back) =>
    backfill.reach(OLDEST - back).then(() => OLDEST - recent.oldest),
  );
  t.same(await Promise.all(reached), [10, 200, 200]);
});

t.test("closing ends the read", async (t) => {
  const { pages, backfill } = quietHistory();
  const reached = backfill.reach(OLDEST - 100);
  backfill.close();
  await reached;
  t.equal(pages.length, 1);
});
