import t from "tap";
import { failureText } from "../../../src/cli/kvlab/failure.ts";
import { LabRun, type LabRunPlan, outcomesInOrder } from "../../../src/cli/kvlab/run.ts";

const NEVER = new Promise<"interrupted">(() => undefined);

t.test("outcomes come in the order of the seeds, whichever ends first, and few are ahead", async (t) => {
  const waiting = new Map<number, () => void>();
  const run = (seed: number): Promise<number> =>
    new Promise((resolve) => waiting.set(seed, () => resolve(seed)));
  const outcomes = outcomesInOrder({ first: 5, last: 9, ahead: 3, run, isOver: () => false }, NEVER);
  const first = outcomes.next();
  t.strictSame([...waiting.keys()], [5, 6, 7]);
  waiting.get(7)?.();
  waiting.get(5)?.();
  t.strictSame(await first, { done: false, value: 5 });
  const second = outcomes.next();
  t.strictSame([...waiting.keys()], [5, 6, 7, 8], "one out, one in");
  for (const seed of [6, 8]) waiting.get(seed)?.();
  t.equal((await second).value, 6);
  const rest = [];
  const ninth = setInterval(() => waiting.get(9)?.(), 1);
  for await (const seed of outcomes) rest.push(seed);
  clearInterval(ninth);
  t.strictSame(rest, [7, 8, 9]);
});

t.test("once time is over no seed is begun, and those under way are waited for", async (t) => {
  let begun = 0;
  const run = async (seed: number): Promise<number> => {
    begun++;
    return seed;
  };
  const seeds = [];
  const options = { first: 1, last: undefined, ahead: 4, run, isOver: () => begun === 6 };
  for await (const seed of outcomesInOrder(options, NEVER)) seeds.push(seed);
  t.strictSame(seeds, [1, 2, 3, 4, 5, 6]);
});

t.test("an interrupt ends it at once", async (t) => {
  const run = (): Promise<number> => new Promise(() => undefined);
  const seeds = [];
  const interrupt = Promise.resolve("interrupted" as const);
  for await (const seed of outcomesInOrder(
    { first: 1, last: 9, ahead: 2, run, isOver: () => false },
    interrupt,
  )) {
    seeds.push(seed);
  }
  t.strictSame(seeds, []);
});

/** Even seeds pass. Seed 3 needs `kill` and is slow, seed 7 crashes, and other odd ones fail without any fault. */
const WORKER = new URL(
  `data:text/javascript,${encodeURIComponent(`
    import { parentPort } from "node:worker_threads";
    const ALL = ["kill", "pause", "stop"];
    parentPort.on("message", ({ seed, without }) => {
      if (seed === 7) process.exit(1);
      const faults = ALL.filter((fault) => !without.includes(fault));
      const fails = seed === 3 ? faults.includes("kill") : seed % 2 === 1;
      const failure = fails ? { violated: "the rule", report: "line one" } : undefined;
      const counts = new Map([["fault:pause", seed]]);
      const outcome = { seed, without, faults, events: 10, virtualMs: 1000, operations: 5, counts, failure };
      setTimeout(() => parentPort.postMessage(outcome), seed === 3 ? 50 : 0);
    });
  `)}`,
);

const PLAN: LabRunPlan = {
  seeds: { first: 1, last: 9 },
  minutes: undefined,
  jobs: 3,
  without: [],
  shrinks: true,
};

async function execute(
  plan: Partial<LabRunPlan> = {},
  interrupt = new Promise<"interrupted">(() => undefined),
) {
  const seeds: number[] = [];
  let nowMs = 0;
  const run = new LabRun(
    { ...PLAN, ...plan },
    {
      worker: WORKER,
      nowMs: () => ++nowMs * 100,
      onSeed: ({ tally }) => seeds.push(tally.seeds),
      onFailure: () => undefined,
    },
  );
  await run.execute(interrupt);
  return { run, seeds };
}

t.test("failures come in the order of the seeds, each with the faults that it needs", async (t) => {
  const { run, seeds } = await execute();
  t.strictSame(seeds, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
  t.strictSame(
    run.failures.map(({ seed, violated, faults, replay }) => [seed, violated, faults.join(), replay]),
    [
      [1, "the rule", "", "kvlab replay 1 --without all"],
      [3, "the rule", "kill", "kvlab replay 3 --without pause,stop"],
      [5, "the rule", "", "kvlab replay 5 --without all"],
      [7, "every seed finishes", "", "kvlab replay 7"],
      [9, "the rule", "", "kvlab replay 9 --without all"],
    ],
  );
  const { tally } = run;
  t.match({ ...tally }, { seeds: 9, failures: 5, events: 80, virtualMs: 8000, operations: 40 });
  t.equal(tally.counts.get("fault:pause"), 45 - 7);
});

t.test("without shrinking a failure has all faults of its world", async (t) => {
  const { run } = await execute({ shrinks: false, seeds: { first: 3, last: 3 }, without: ["stop"] });
  t.match(run.failures, [
    { faults: ["kill", "pause"], isShrunk: false, replay: "kvlab replay 3 --without stop" },
  ]);
});

t.test("a run by minutes continues beyond the range until the time is up", async (t) => {
  const { run } = await execute({ minutes: 1, seeds: { first: 100, last: 100 }, shrinks: false });
  t.ok(run.tally.seeds > 20, `${run.tally.seeds} seeds`);
  t.ok(run.fraction >= 1);
  t.ok(run.failures.length <= 100, "what is kept is bounded");
});

t.test("an interrupted run reports its results so far", async (t) => {
  const interrupt = new Promise<"interrupted">((resolve) => setTimeout(() => resolve("interrupted"), 25));
  const { run } = await execute({ seeds: { first: 2, last: 3 }, jobs: 1 }, interrupt);
  t.ok(run.tally.seeds <= 1);
  t.strictSame(run.failures, []);
});

t.test("the report names rule, source, faults and the command, then all that is known", async (t) => {
  const { run } = await execute({ seeds: { first: 3, last: 3 } });
  const [failure] = run.failures;
  const lines = failure === undefined ? [] : failureText(failure).split("\n");
  t.match(lines, [
    "FAILED  seed 3: the rule",
    /^source {2}(?:commit [0-9a-f]{10}|version )/,
    "needs   kill",
    "replay  kvlab replay 3 --without pause,stop",
    "",
    "  line one",
    "",
    "",
  ]);
});
