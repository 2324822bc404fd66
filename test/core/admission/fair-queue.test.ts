import t from "tap";
import {
  FairQueue,
  type Job,
  LIGHT,
  type Ticket,
  URGENT_MAX,
  WAITING_COST_MAX,
} from "../../../src/core/admission/fair-queue.ts";
import { FIRST } from "../../../src/core/admission/share.ts";
import { WINDOW_COST_MIN } from "../../../src/core/admission/window.ts";

const KIB = 1024;

/** A queue in front of a server that ends its jobs in order. */
class Bench {
  nowMs = 0;
  readonly underWay: Job[] = [];
  readonly served: Job[] = [];
  /** The times of the refusals. */
  readonly refused: number[] = [];
  readonly blamed = new Set<string | undefined>();
  readonly #places = new Map<Job, Ticket<Job>>();
  readonly #queue = new FairQueue<Job>(
    { nowMs: () => this.nowMs },
    { start: (job) => this.underWay.push(job), refuse: () => this.refused.push(this.nowMs) },
  );

  /** Returns how many were taken. */
  add(count: number, fields: Partial<Job> = {}, openMax = Number.POSITIVE_INFINITY): number {
    const before = this.#places.size;
    for (let index = 0; index < count; index++) {
      const job = {
        sender: "a",
        connection: 1,
        isUrgent: false,
        cost: 16 * KIB,
        bytes: 0,
        deadlineMs: 1e9,
        ...fields,
      };
      const ticket = this.#queue.add(job, this.nowMs, this.#places.size / openMax);
      if ("code" in ticket) continue;
      this.#places.set(job, ticket);
      if (ticket.state === "started") this.underWay.push(job);
    }
    return this.#places.size - before;
  }

  serve(count: number, eachMs = 20, answerBytes = (_job: Job) => 0): void {
    for (let index = 0; index < count; index++) {
      this.pass(eachMs);
      const job = this.underWay.shift();
      if (job !== undefined) this.end(job, answerBytes(job));
    }
  }

  end(job: Job, answerBytes = 0): void {
    this.served.push(job);
    this.#queue.end(this.#places.get(job) as Ticket<Job>, answerBytes);
  }

  pass(ms: number): void {
    this.#queue.run();
    this.nowMs += ms;
    this.blamed.add(this.#queue.tick(this.nowMs));
  }

  /** The wait that the queue expects for its newest job. */
  get waitMs(): number {
    return this.#queue.waitOf([...this.#places.values()].at(-1) as Ticket<Job>);
  }

  /** The part of the served jobs for which this holds, in tenths. */
  tenths(holds: (job: Job) => boolean): number {
    return Math.round((10 * this.served.filter(holds).length) / this.served.length);
  }
}

t.test(
  "senders get equal shares regardless of their connection count, and so do their connections",
  async (t) => {
    const bench = new Bench();
    for (let connection = 1; connection <= 5; connection++) bench.add(300 * connection, { connection });
    bench.add(1000, { sender: "b", connection: 9 });
    bench.serve(1000);
    t.same(
      [1, 5, 9].map((wanted) => bench.tenths(({ connection }) => connection === wanted)),
      [1, 1, 5],
    );
    t.same([...bench.blamed], [undefined, "a"], "the sender with the most waiting work is named");
  },
);

t.test("shares are equal by cost, counting both requests and responses", async (t) => {
  for (const [cost, answerBytes] of [
    [64 * KIB, 0],
    [16 * KIB, 48 * KIB],
  ] as const) {
    const bench = new Bench();
    bench.add(1000, { cost });
    bench.add(1000, { sender: "b" });
    bench.serve(1000, 20, ({ sender }) => (sender === "a" ? answerBytes : 0));
    t.equal(
      bench.tenths(({ sender }) => sender === "a"),
      2,
    );
  }
});

t.test("a light sender's few small requests start although the window is full", async (t) => {
  const bench = new Bench();
  bench.add(100);
  bench.add(LIGHT.openMax + 1, { sender: "b", cost: KIB });
  bench.add(1, { sender: "c", cost: LIGHT.costMax + 1 });
  bench.add(1, { sender: "c", cost: KIB });
  t.equal(bench.underWay.length, WINDOW_COST_MIN / (16 * KIB) + LIGHT.openMax);
});

t.test("a sender that fills the queue leaves capacity for another", async (t) => {
  const byCost = new Bench();
  t.equal(byCost.add(1000, { cost: WAITING_COST_MAX / 256 }), 130);
  t.equal(byCost.add(10, { sender: "b" }), 10);
  const byCount = new Bench();
  t.equal(byCount.add(1000, {}, 200), 101);
  t.equal(byCount.add(10, { connection: 2 }, 200), 10);
});

t.test("once the rate is known, a job that would begin too late is refused at once", async (t) => {
  const bench = new Bench();
  bench.add(500);
  bench.serve(150);
  const deadlineMs = bench.nowMs + 2000;
  t.equal(bench.add(1, { deadlineMs }), 0);
  t.equal(bench.add(1, { deadlineMs, connection: 2 }), 1, "another connection's job begins sooner");
  t.equal(
    bench.add(10, { deadlineMs, bytes: 1024 * KIB }),
    8,
    "a sender that insists has to wait for its refusals",
  );
});

t.test("small jobs wait for one large read of their sender at a time, however many are queued", async (t) => {
  const bench = new Bench();
  const large = { cost: 32 * KIB, isLargeRead: true };
  const answerBytes = ({ isLargeRead }: Job) => (isLargeRead ? 1024 * KIB : 0);
  bench.add(400, { ...large, connection: FIRST });
  for (let connection = 1; connection <= 400; connection++) bench.add(1, { ...large, connection });
  bench.serve(200, 20, answerBytes);
  t.equal(bench.add(50, { cost: 2 * KIB, deadlineMs: bench.nowMs + 2000 }), 50);
  bench.served.length = 0;
  bench.serve(bench.underWay.length + 55, 20, answerBytes);
  t.equal(bench.served.filter(({ isLargeRead }) => !isLargeRead).length, 50);
});

t.test(
  "the expected wait follows the rate of service, even if each job is quick once it has begun",
  async (t) => {
    const bench = new Bench();
    bench.add(1000, { cost: WINDOW_COST_MIN });
    for (let round = 0; round < 20; round++) {
      bench.pass(0);
      for (const job of bench.underWay.splice(0)) bench.end(job);
      bench.nowMs += 100;
    }
    const roundsLeft = (1000 - bench.served.length) / (bench.served.length / 20);
    t.ok(bench.waitMs > 25 * roundsLeft && bench.waitMs < 200 * roundsLeft, `${bench.waitMs} ms`);
  },
);

t.test("every job is served or refused before its deadline", async (t) => {
  const bench = new Bench();
  bench.add(1000, { deadlineMs: 5000 });
  bench.serve(249);
  t.equal(bench.served.length + bench.refused.length, 1000);
  t.ok(bench.served.length > 200);
  t.ok(bench.refused.filter((atMs) => atMs < 1200).length > 300, "the hopeless ones early");
});

t.test("the window grows on a long path, and shrinks when work only waits in it", async (t) => {
  const bench = new Bench();
  bench.add(8000);
  for (let trip = 0; trip < 12; trip++) {
    bench.pass(200);
    bench.serve(bench.underWay.length, 0);
  }
  t.ok(bench.underWay.length > 150);
  bench.serve(2000, 5);
  t.ok(bench.underWay.length < 80);
});

t.test("jobs that never end do not block the others for long", async (t) => {
  const bench = new Bench();
  bench.add(20);
  for (const ms of [1000, 1000, 0]) bench.pass(ms);
  t.equal(bench.underWay.length, 20);
});

t.test("urgent jobs start immediately when the window is full, and do not count against it", async (t) => {
  const bench = new Bench();
  bench.add(URGENT_MAX, { isUrgent: true });
  bench.add(100);
  const data = WINDOW_COST_MIN / (16 * KIB);
  t.equal(bench.underWay.length, URGENT_MAX + data);
  bench.add(URGENT_MAX + 1, { isUrgent: true, connection: 2 });
  t.equal(bench.underWay.length, 2 * URGENT_MAX + data, "each connection has its own bound");
});

t.test("the limit on urgent jobs holds while they stay unanswered for seconds", async (t) => {
  const bench = new Bench();
  bench.add(URGENT_MAX, { isUrgent: true });
  bench.pass(1_000);
  bench.add(100, { sender: "b" });
  bench.add(URGENT_MAX, { isUrgent: true });
  t.equal(bench.underWay.filter(({ isUrgent }) => isUrgent).length, URGENT_MAX);
});

t.test("a flood of urgent jobs splits only its own connection's share with normal jobs", async (t) => {
  const bench = new Bench();
  bench.add(2000);
  bench.add(2000, { isUrgent: true });
  bench.add(2000, { sender: "b" });
  bench.serve(200);
  bench.served.length = 0;
  bench.serve(800);
  t.equal(
    bench.tenths(({ sender }) => sender === "b"),
    5,
  );
  t.equal(bench.served.filter(({ isUrgent }) => isUrgent).length, 200);
});

t.test("a sender's only request starts at once, also while it renews leases", async (t) => {
  const bench = new Bench();
  bench.add(100);
  bench.add(LIGHT.openMax, { sender: "b", isUrgent: true });
  bench.add(1, { sender: "b", cost: KIB });
  t.match(bench.underWay.at(-1), { sender: "b", isUrgent: false });
});

t.test("a few small requests of a busy sender's quiet connections start at once", async (t) => {
  const bench = new Bench();
  bench.add(100);
  const small = () => bench.underWay.filter(({ cost }) => cost === KIB).length;
  for (let connection = 2; connection < 100; connection++) bench.add(1, { connection, cost: KIB });
  t.equal(small(), LIGHT.openMax);
  bench.serve(500);
  bench.add(100);
  bench.add(1, { connection: 2, cost: KIB });
  t.equal(small(), 1, "the bound is free again");
});

t.test("the priority queue precedes its sender's connections, but not other senders", async (t) => {
  const bench = new Bench();
  bench.add(300, { sender: "b" });
  bench.add(300);
  bench.add(300, { connection: FIRST });
  bench.serve(WINDOW_COST_MIN / (16 * KIB));
  bench.served.length = 0;
  bench.serve(200);
  const tenths = [({ sender }: Job) => sender === "b", ({ connection }: Job) => connection === FIRST];
  t.same(
    tenths.map((holds) => bench.tenths(holds)),
    [5, 5],
  );
});

t.test("a connection earns no credit while the priority queue is served", async (t) => {
  const bench = new Bench();
  bench.add(300);
  bench.add(300, { connection: FIRST });
  bench.serve(300, 20, () => 16 * KIB);
  bench.add(1, { connection: "new" });
  bench.serve(50);
  t.ok(bench.served.some(({ connection }) => connection === "new"));
});

t.test("the pages of long lists leave turns to their sender's other requests", async (t) => {
  const bench = new Bench();
  bench.add(600, { connection: FIRST });
  bench.add(1, { connection: "small" });
  bench.add(300, { connection: "new lists" });
  bench.serve(WINDOW_COST_MIN / (16 * KIB), 20, () => 4096 * KIB);
  bench.served.length = 0;
  bench.serve(100, 20, () => 4096 * KIB);
  t.equal(
    bench.tenths(({ connection }) => connection === FIRST),
    8,
  );
  t.ok(bench.served.some(({ connection }) => connection === "small"));
});

t.test("small requests do not wait behind a large one of each other sender", async (t) => {
  const bench = new Bench();
  for (let sender = 0; sender < 20; sender++) bench.add(2, { sender: `heavy ${sender}`, cost: 1024 * KIB });
  bench.add(10, { sender: "light", cost: 16 * KIB });
  bench.serve(11);
  t.equal(bench.served.filter(({ sender }) => sender === "light").length, 10);
});
