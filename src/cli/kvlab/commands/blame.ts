import { type BlameOptions, blame, type Sample } from "../../../lab/blame.ts";
import type { TraceLine } from "../../../node/recorder/trace-line.ts";
import { untilInterrupted } from "../../../system/processes/signals.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { namedFormat } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { type BlameReport, barOf, blameResult } from "../blame-report.ts";
import { labRecorder } from "../lab-recorder.ts";
import { JOBS_OPTION, jobsOf, SEED_POSITIONAL, seedOf, WITHOUT_OPTION, withoutOf } from "../options.ts";
import { htmlOption, PageFile } from "../page-file.ts";
import {
  runSeed,
  SEED_MS_MAX,
  SEED_WORKER,
  type SeedOutcome,
  type SeedTask,
  titleOf,
  UNFINISHED,
} from "../seed.ts";
import { WorkerPool } from "../worker-pool.ts";

const MARKER = "blame:";
/** A recording keeps only its last lines, so too many lines after the marker would push it out. */
const LINES_AFTER_MAX = 150_000;

const TRIALS = 8;
const TRIALS_MAX = 1000;
const WITHIN_MS = 2000;
const WITHIN_MS_MAX = 1_000_000;

/** `kvlab blame SEED`: the point in time at which a failure became inevitable. */
export const labBlameCommand: Command = {
  usage: "blame <seed>",
  describe: "find when a seed's failure became inevitable",
  positionals: SEED_POSITIONAL,
  options: {
    trials: {
      type: "string",
      describe: `the number of branches from each point in time, each with different random numbers [${TRIALS}]`,
    },
    within: {
      type: "string",
      describe: `count a failure up to this many ms after the original one [${WITHIN_MS}]`,
    },
    ...JOBS_OPTION,
    ...WITHOUT_OPTION,
    ...htmlOption("the run, opened at that point,"),
  },
  examples: [
    ["$0 blame 17", "branch the run at progressively earlier times, and count how often it still fails"],
    ["$0 blame 17 --trials 32 --html blame.html", "refine the search and open the debugger at that point"],
  ],
  run: blameSeed,
};

interface SearchLimits extends Pick<BlameOptions, "trials" | "withinMs"> {
  readonly threads: number;
}

async function blameSeed(run: Run): Promise<Result> {
  const task = { seed: seedOf(run), without: withoutOf(run) };
  const limits = {
    trials: run.args.integer("trials", 1, TRIALS_MAX) ?? TRIALS,
    withinMs: run.args.integer("within", 0, WITHIN_MS_MAX) ?? WITHIN_MS,
    threads: jobsOf(run),
  };
  const page = await PageFile.wanted(run);
  const report = await investigate(run, await runSeed(task), limits);
  if (report.outcome.failure === undefined) page?.say("no page was written, because the seed passes");
  else if (page !== undefined && !report.isInterrupted) await writeBlamePage(page, report);
  return blameResult(report);
}

/** Runs branches of a failed seed on several threads, until the point in time is found or Ctrl-C is pressed. */
async function investigate(
  run: Run,
  outcome: SeedOutcome,
  { threads, ...limits }: SearchLimits,
): Promise<BlameReport> {
  const { seed, without, failure, virtualMs } = outcome;
  const samples: Sample[] = [];
  let decisiveMs: number | undefined;
  if (failure === undefined || outcome.events === 0)
    return { outcome, samples, decisiveMs, isInterrupted: false };
  const pool = new WorkerPool<SeedTask, SeedOutcome>({
    module: SEED_WORKER,
    threads,
    taskMsMax: SEED_MS_MAX,
  });
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const log = progressLog(run);
  log(`seed ${seed} fails at ${virtualMs.toFixed(0)} ms; branching from earlier times`);
  let runs = 0;
  const options: BlameOptions = {
    ...limits,
    violated: failure.violated,
    failedMs: virtualMs,
    run: async (branch) => {
      const branched = await pool.run({ seed, without, branch }).catch(() => undefined);
      if (!run.args.flag("quiet")) progress.show(undefined, `${++runs} runs; branching at ${branch.atMs} ms`);
      return branched === undefined ? UNFINISHED : branched.failure?.violated;
    },
    onSample: (sample) => {
      samples.push(sample);
      log(`from ${sample.atMs} ms, ${sample.same} of ${sample.trials} branches violate the same invariant`);
    },
  };
  const isInterrupted = await untilInterrupted(async (interrupt) => {
    decisiveMs = await Promise.race([blame(options), interrupt.then(() => undefined)]);
  }).finally(() => pool.close());
  progress.clear();
  return {
    outcome,
    samples: samples.sort((left, right) => left.atMs - right.atMs),
    decisiveMs,
    isInterrupted,
  };
}

/** Prints progress as whole lines when stderr is not a terminal. With JSON output, stderr is kept for errors. */
function progressLog(run: Run): (text: string) => void {
  const isWanted =
    !run.terminal.isErrorTty && !run.args.flag("quiet") && !namedFormat(run)?.startsWith("json");
  return (text) => {
    if (isWanted) run.terminal.err(`kvlab: ${text}\n`);
  };
}

/** Records the failing run, and writes a page that opens at a marker before the decisive millisecond. */
async function writeBlamePage(page: PageFile, report: BlameReport): Promise<void> {
  const { outcome, decisiveMs = Number.POSITIVE_INFINITY } = report;
  const { seed, without } = outcome;
  let linesAfter = 0;
  const onLine = (line: TraceLine): void => {
    if (line.at >= decisiveMs && linesAfter++ === 0) page.recording.add(markerOf(report, decisiveMs));
    if (linesAfter <= LINES_AFTER_MAX) page.recording.add(line);
  };
  await runSeed({ seed, without }, labRecorder({ seed, onLine }));
  const execution = page.recorded(`blame of ${titleOf(outcome)}`, "ms");
  const opensAt = execution.moments.findIndex(({ kind }) => kind === MARKER);
  const cut =
    linesAfter > LINES_AFTER_MAX ? ["the end of the run was truncated; view it with kvlab replay"] : [];
  await page.writeExecution({
    ...execution,
    notes: [...execution.notes, ...cut],
    ...(opensAt < 0 ? {} : { opensAt }),
  });
}

function markerOf({ samples }: BlameReport, at: number): TraceLine {
  const detail = [
    "the next ms makes the failure inevitable",
    "branches that violate the same invariant (#) or another (+):",
    ...samples.map((sample) => `${barOf(sample)} from ${sample.atMs} ms`),
  ].join("\n");
  return { type: "event", at, who: "lab", kind: MARKER, detail };
}
