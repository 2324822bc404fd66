import { type CoverageGroup, coverageOf, eventsOf } from "../../../lab/report/coverage.ts";
import { untilInterrupted } from "../../../system/processes/signals.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printForPeople, printResult } from "../../shared/program/output.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { failureText, type LabFailure } from "../failure.ts";
import { LESSON_OPTION, lessonOf } from "../lesson.ts";
import { JOBS_OPTION, jobsOf, parseSeedRange, SHARDS_OPTION, WITHOUT_OPTION, withoutOf } from "../options.ts";
import { LabRun, type LabRunPlan } from "../run.ts";
import { SEED_WORKER } from "../seed.ts";
import { coverageText, progressText, summaryText } from "../summary.ts";

const SEEDS = "1..100";
const MINUTES_MAX = 100_000;
/** The width of the coverage tables when the output is not a terminal. */
const COLUMNS = 110;

/** `kvlab run`: runs many seeds and reports their results. */
export const labRunCommand: Command = {
  usage: "run",
  describe: "run and check randomized simulations",
  details: "Each seed simulates a cluster with its own clients and faults.",
  options: {
    seeds: { alias: "s", type: "string", describe: `FIRST..LAST, or a single seed [${SEEDS}]` },
    minutes: { type: "string", describe: "run consecutive seeds for this duration, starting at FIRST" },
    ...JOBS_OPTION,
    ...WITHOUT_OPTION,
    ...SHARDS_OPTION,
    ...LESSON_OPTION,
    shrink: {
      type: "boolean",
      default: true,
      describe: "reduce a failure to the fault types that reproduce it; --no-shrink skips this",
    },
  },
  examples: [
    ["$0 run --seeds 1..2000", "the report counts each kind of event, and lists those that never occurred"],
    ["$0 run --seeds 5000 --minutes 60", "run for an hour, starting at seed 5000"],
    ["$0 run --seeds 17 --without damage,pause", "run one seed with two fault types disabled"],
    ["$0 run --shards --seeds 1..20", "also shard, move and merge prefixes during the run"],
    ["$0 run --scenario ping-pong", "run a small tutorial protocol"],
  ],
  run,
};

async function run(run: Run): Promise<ExitCode> {
  const plan = planOf(run);
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const labRun = new LabRun(plan, {
    worker: SEED_WORKER,
    nowMs: () => performance.now(),
    onSeed: ({ fraction, tally, realMs }) => {
      if (!run.args.flag("quiet")) progress.show(fraction, progressText(tally, realMs));
    },
    onFailure: (failure) => {
      progress.clear();
      printForPeople(run, failureText(failure));
    },
  });
  const isInterrupted = await untilInterrupted((interrupt) => labRun.execute(interrupt));
  progress.clear();
  const { counts } = labRun.tally;
  const coverage = plan.lesson === undefined ? coverageOf(counts, plan.hasShards) : [eventsOf(counts)];
  printResult(run, {
    kind: "lab_run",
    json: { ...jsonOf(labRun, coverage), interrupted: isInterrupted },
    text: textOf(run, labRun, coverage),
  });
  if (isInterrupted) run.terminal.err(`kvlab: interrupted; ${labRun.tally.seeds} seeds completed\n`);
  if (labRun.tally.failures > 0) return EXIT_CODES.negative;
  return isInterrupted ? EXIT_CODES.interrupted : EXIT_CODES.done;
}

function planOf(run: Run): LabRunPlan {
  const { args } = run;
  const lesson = lessonOf(run)?.name;
  return {
    seeds: parseSeedRange(args.optionalText("seeds") ?? SEEDS),
    minutes: args.integer("minutes", 1, MINUTES_MAX),
    jobs: jobsOf(run),
    without: withoutOf(run),
    shrinks: args.flag("shrink") && lesson === undefined,
    lesson,
    hasShards: args.flag("shards"),
  };
}

function textOf(run: Run, { tally, realMs, failures }: LabRun, coverage: readonly CoverageGroup[]): string {
  const columns = run.terminal.isOutputTty ? run.terminal.outputColumns() : COLUMNS;
  const seeds = failures.map(({ seed, violated }) => `  seed ${seed}: ${violated}\n`);
  const failed = seeds.length === 0 ? "" : `\nFAILED\n${seeds.join("")}`;
  const covered = tally.seeds === 0 ? "" : `${coverageText(coverage, columns)}\n`;
  return `${covered}${summaryText(tally, realMs)}${failed}`;
}

function jsonOf(
  { plan, tally, failures, realMs }: LabRun,
  coverage: readonly CoverageGroup[],
): Readonly<Record<string, unknown>> {
  return {
    first_seed: plan.seeds.first,
    seeds: tally.seeds,
    failed: tally.failures,
    failures: failures.map(jsonFailure),
    events: tally.events,
    virtual_ms: Math.round(tally.virtualMs),
    operations: tally.operations,
    real_ms: Math.round(realMs),
    coverage: Object.fromEntries(
      coverage.map(({ title, covered }) => [
        title,
        Object.fromEntries(covered.map(({ name, count }) => [name, count])),
      ]),
    ),
  };
}

function jsonFailure({ seed, violated, faults, isShrunk, replay, report }: LabFailure): object {
  return { seed, violated, faults, shrunk: isShrunk, replay, report };
}
