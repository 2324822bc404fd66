import t from "tap";
import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { eventBytes, eventItem } from "../../../../src/node/runtime/reads/event-items.ts";
import { WatchPage } from "../../../../src/node/runtime/watches/watch-page.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

function event(key: string, revision: number): ChangeRecord {
  return { key: text(key), revision, record: undefined, previousRevision: 0 };
}

function shown(page: WatchPage): string {
  const answer = page.answer();
  if (answer.kind !== "events") return answer.kind;
  const keys = answer.events.map((one) => `${Buffer.from(one.key)}${one.revision}`);
  return `${keys.join(" ")} >${answer.next}+${answer.skip}`;
}

const itemOf: ConstructorParameters<typeof WatchPage>[2] = (change, previous) =>
  eventItem(change, previous, () => undefined);

t.test("the next page starts after the last event of this one", async (t) => {
  const page = new WatchPage({ from: 3, skip: 1, limit: 3, bytesMax: 10_000 }, BOUNDS, itemOf);
  t.ok(page.offer(event("a", 2), undefined), "too early");
  t.ok(page.offer(event("a", 3), undefined), "had before");
  t.ok(page.isEmpty);
  t.ok(page.offer(event("b", 3), undefined));
  page.passed(2);
  t.ok(page.offer(event("a", 6), undefined));
  t.ok(page.offer(event("b", 6), undefined));
  t.notOk(page.offer(event("c", 6), undefined), "full");
  t.equal(shown(page), "b3 a6 b6 >6+2");
});

t.test("a page that is not full ends at a revision boundary", async (t) => {
  const pageOf = (...revisions: number[]) => {
    const page = new WatchPage({ from: 3, skip: 1, limit: 10, bytesMax: 10_000 }, BOUNDS, itemOf);
    for (const revision of revisions) page.offer(event("a", revision), undefined);
    return page;
  };
  t.equal(shown(pageOf(3, 3, 3)), " >3+1");
  t.equal(shown(pageOf(3, 3, 6, 6)), "a3 >6+0");
  const page = pageOf(3, 3);
  page.passed(3);
  t.equal(shown(page), "a3 >4+0");
});

t.test("a page that fills up at a revision boundary resumes at the next event's revision", async (t) => {
  const page = new WatchPage({ from: 1, skip: 0, limit: 1, bytesMax: 10_000 }, BOUNDS, itemOf);
  t.ok(page.offer(event("a", 1), undefined));
  t.notOk(page.offer(event("a", 5), undefined));
  t.equal(shown(page), "a1 >5+0");
});

t.test("the previous record is looked up only if the event lacks it, and counts as budget", async (t) => {
  let asked = 0;
  const before = { value: text("x".repeat(500)), createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
  const previousOf = () => {
    asked++;
    return before;
  };
  const page = new WatchPage({ from: 1, skip: 1, limit: 10, bytesMax: 1000 }, BOUNDS, itemOf);
  page.offer(event("a", 1), previousOf);
  t.equal(asked, 0);
  t.ok(page.offer(event("b", 1), previousOf));
  t.notOk(page.offer(event("c", 1), previousOf), "by bytes");
  t.match(page.answer(), { events: [{ previous: before }] });
  t.ok(eventBytes(text("b"), undefined, before) > 500);
});
