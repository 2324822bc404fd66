import { Tally } from "../../lab/report/tally.ts";
import { shrink } from "../../lab/shrink.ts";
import type { Fault } from "../../lab/world/swarm-plan.ts";
import { failureOf, type LabFailure } from "./failure.ts";
import { SEED_MAX, type SeedRange } from "./options.ts";
import { SEED_MS_MAX, type SeedOutcome, type SeedTask, UNFINISHED } from "./seed.ts";
import { WorkerPool } from "./worker-pool.ts";

/** The per-thread limit on seeds that are running or waiting for a slower, lower-numbered seed. */
const AHEAD_PER_JOB = 16;
/** Shrinking takes many runs, and later failures usually have the same cause as the first ones. */
const SHRUNK_MAX = 5;
/** Further failures are counted but not stored. */
const KEPT_MAX = 100;

export interface LabRunPlan extends Pick<SeedTask, "hasShards"> {
  readonly seeds: SeedRange;
  /** If set, the run continues beyond the range until this much real time has passed. */
  readonly minutes: number | undefined;
  readonly jobs: number;
  readonly without: readonly Fault[];
  readonly shrinks: boolean;
  /** The name of the lesson that runs in place of kvd, if any. */
  readonly lesson?: string | undefined;
}

/** Only the worker affects the outcomes. */
export interface LabRunDeps {
  /** The worker thread module that runs the seeds. */
  readonly worker: URL;
  /** Wall-clock time. */
  readonly nowMs: () => number;
  readonly onSeed: (run: LabRun) => void;
  readonly onFailure: (failure: LabFailure) => void;
}

/** Runs seeds on multiple threads and collects the results in seed order. */
export class LabRun {
  readonly tally = new Tally();
  readonly failures: LabFailure[] = [];
  readonly plan: LabRunPlan;
  readonly #deps: LabRunDeps;
  readonly #startMs: number;
  readonly #pool: WorkerPool<SeedTask, SeedOutcome>;

  constructor(plan: LabRunPlan, deps: LabRunDeps) {
    this.plan = plan;
    this.#deps = deps;
    this.#startMs = deps.nowMs();
    this.#pool = new WorkerPool({
      module: deps.worker,
      threads: plan.jobs,
      taskMsMax: SEED_MS_MAX,
    });
  }

  get realMs(): number {
    return this.#deps.nowMs() - this.#startMs;
  }

  /** Progress, from 0 to 1. */
  get fraction(): number {
    const { seeds, minutes } = this.plan;
    return minutes === undefined
      ? this.tally.seeds / (seeds.last - seeds.first + 1)
      : this.realMs / (minutes * 60_000);
  }

  /** Resolves when all seeds are done or at `interrupt`, after ending all threads. */
  async execute(interrupt: Promise<"interrupted">): Promise<void> {
    const { seeds, minutes, jobs, without, lesson, hasShards } = this.plan;
    const outcomes = outcomesInOrder(
      {
        first: seeds.first,
        last: minutes === undefined ? seeds.last : SEED_MAX,
        ahead: AHEAD_PER_JOB * jobs,
        run: (seed) => this.#run({ seed, without, lesson, hasShards }, false),
        isOver: () => minutes !== undefined && this.fraction >= 1,
      },
      interrupt,
    );
    try {
      for await (const outcome of outcomes) {
        this.tally.add(outcome);
        if (outcome.failure !== undefined) await this.#fail(outcome, interrupt);
        this.#deps.onSeed(this);
      }
    } finally {
      await this.#pool.close();
    }
  }

  async #fail(outcome: SeedOutcome, interrupt: Promise<"interrupted">): Promise<void> {
    if (this.failures.length >= KEPT_MAX) return;
    const shrinks = this.plan.shrinks && this.failures.length < SHRUNK_MAX;
    const shrunk = shrinks ? await Promise.race([this.#shrink(outcome), interrupt]) : "unchanged";
    const failure = typeof shrunk === "string" ? failureOf(outcome, false) : failureOf(shrunk, true);
    if (failure === undefined) return;
    this.failures.push(failure);
    this.#deps.onFailure(failure);
  }

  #shrink(outcome: SeedOutcome): Promise<SeedOutcome> {
    return shrink(outcome, (without) =>
      this.#run({ seed: outcome.seed, without, hasShards: outcome.hasShards }, true),
    );
  }

  async #run(task: SeedTask, goesFirst: boolean): Promise<SeedOutcome> {
    try {
      return await this.#pool.run(task, goesFirst);
    } catch (error) {
      const report = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const failure = { violated: UNFINISHED, report };
      return { ...task, faults: [], events: 0, virtualMs: 0, operations: 0, counts: new Map(), failure };
    }
  }
}

/** Options for a multi-seed run. */
interface SeriesOptions<Outcome> {
  readonly first: number;
  /** Undefined means that the run continues until `isOver`. */
  readonly last: number | undefined;
  /** How many seeds may be in progress, or done and waiting for a lower one. */
  readonly ahead: number;
  readonly run: (seed: number) => Promise<Outcome>;
  /** No new seed is started once this is true. */
  readonly isOver: () => boolean;
}

/** Yields results in seed order, regardless of completion order. Stops at `interrupt`. */
export async function* outcomesInOrder<Outcome>(
  options: SeriesOptions<Outcome>,
  interrupt: Promise<"interrupted">,
): AsyncGenerator<Outcome> {
  const { first, last, ahead, run, isOver } = options;
  const started: Promise<Outcome>[] = [];
  let next = first;
  for (;;) {
    while (started.length < ahead && (last === undefined || next <= last) && !isOver()) {
      const outcome = run(next++);
      // The promise is awaited later. Until then its rejection must not count as unhandled.
      outcome.catch(() => undefined);
      started.push(outcome);
    }
    const oldest = started.shift();
    if (oldest === undefined) return;
    const outcome = await Promise.race([oldest, interrupt]);
    if (outcome === "interrupted") return;
    yield outcome as Outcome;
  }
}
