import t from "tap";
import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import type { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { ITERATION_MS, PAST_READS_MAX, PastReads } from "../../../../src/node/runtime/reads/past-reads.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

/** Runs reads of known cost, and records the outcome and iteration of each. */
class Bench {
  readonly told = new Map<number, string>();
  readonly reads = new PastReads({
    head: { applied: slot(1), revision: 1, leader: undefined },
    answer: ({ id }, _body, freshness) => this.#tell(id, freshness?.level ?? ""),
    refuse: ({ id }, { code }) => this.#tell(id, code),
  });
  iteration = 0;
  nowMs = 0;
  #id = 0;

  #tell(id: number, what: string): void {
    this.told.set(id, `${what} in iteration ${this.iteration}`);
  }

  /** Adds a read that needs `cost` budget. */
  add(cost: number, { deadlineMs = 1000, link = 1, stepMs = 0 } = {}): number {
    const id = ++this.#id;
    let left = cost;
    const run = (budget: WorkBudget) => {
      this.nowMs += stepMs;
      for (; left > 0 && !budget.isSpent; left--) budget.spend(1);
      return left > 0 ? undefined : ({ kind: "record", record: undefined } as const);
    };
    const freshness = { level: "linearizable" } as const;
    const request = {
      kind: "get",
      id,
      timeoutMs: 1,
      key: text("k"),
      revision: 1,
      consistency: freshness,
    } as const;
    this.reads.add({ origin: { link: link as LinkId, id }, request, deadlineMs, freshness, past: { run } });
    return id;
  }

  run(): boolean {
    this.iteration++;
    return this.reads.run({ nowMs: () => this.nowMs });
  }
}

t.test("a short search is answered in the same iteration", async (t) => {
  const bench = new Bench();
  const ids = [bench.add(0), bench.add(100)];
  t.equal(bench.run(), false);
  t.strictSame(
    ids.map((id) => bench.told.get(id)),
    ["linearizable in iteration 1", "linearizable in iteration 1"],
  );
  t.equal(bench.reads.count, 0);
});

t.test("an iteration's budget is bounded, and a long search does not hold up a short one", async (t) => {
  const bench = new Bench();
  const long = bench.add(BOUNDS.readWorkPerIteration.max * 3);
  const short = bench.add(10);
  t.equal(bench.run(), true);
  t.equal(bench.told.get(short), "linearizable in iteration 1");
  while (bench.run());
  t.equal(bench.told.get(long), "linearizable in iteration 3");
});

t.test("many long searches run a few at a time, and all finish", async (t) => {
  const bench = new Bench();
  const ids = Array.from({ length: 40 }, () => bench.add(BOUNDS.readWorkPerIteration.max));
  while (bench.run());
  const iterations = ids.map((id) => Number(bench.told.get(id)?.split(" ").at(-1)));
  t.ok(Math.max(...iterations) < 60, "nothing is done twice");
  t.ok(
    Math.max(...iterations.slice(0, 16)) < Math.min(...iterations.slice(24)),
    "later ones wait for earlier ones to end",
  );
});

t.test("an expired search is refused, and an abandoned one dropped", async (t) => {
  const bench = new Bench();
  const late = bench.add(BOUNDS.readWorkPerIteration.max * 10, { deadlineMs: 50 });
  const gone = bench.add(BOUNDS.readWorkPerIteration.max * 10, { link: 2 });
  bench.run();
  bench.reads.expire(49);
  bench.reads.dropLink(2 as LinkId);
  t.equal(bench.reads.count, 1);
  bench.reads.expire(50);
  t.equal(bench.told.get(late), "timeout in iteration 1");
  t.notOk(bench.told.has(gone));
  t.equal(bench.run(), false);
});

t.test("searches beyond the capacity are refused", async (t) => {
  const bench = new Bench();
  for (let index = 0; index < PAST_READS_MAX; index++) bench.add(1);
  t.equal(bench.told.size, 0);
  const refused = bench.add(1);
  t.equal(bench.told.get(refused), "overloaded in iteration 0");
});

t.test("a slow step ends the iteration, however little work it counts", async (t) => {
  const bench = new Bench();
  const ids = [bench.add(1, { stepMs: ITERATION_MS }), bench.add(1)];
  while (bench.run());
  t.same(
    ids.map((id) => bench.told.get(id)),
    ["linearizable in iteration 1", "linearizable in iteration 2"],
  );
});
