import type { Sample } from "../../lab/blame.ts";
import { formatTable } from "../../system/text/table.ts";
import { EXIT_CODES } from "../shared/program/exit-codes.ts";
import type { Result } from "../shared/program/result.ts";
import { failureOf, type LabFailure } from "./failure.ts";
import type { SeedOutcome } from "./seed.ts";

const BAR_COLUMNS = 24;
/** Context shown before and after the critical millisecond in the suggested transcript. */
const CONTEXT_MS = 20;

/** The results of `kvlab blame`. */
export interface BlameReport {
  readonly outcome: SeedOutcome;
  /** In chronological order. */
  readonly samples: readonly Sample[];
  /** The millisecond in which the failure became inevitable, if one was found. */
  readonly decisiveMs: number | undefined;
  readonly isInterrupted: boolean;
}

/** The report in each output format. */
export function blameResult(report: BlameReport): Result {
  const { outcome, samples, decisiveMs, isInterrupted } = report;
  const failure = failureOf(outcome, false);
  const status = failure === undefined ? EXIT_CODES.done : EXIT_CODES.negative;
  return {
    kind: "lab_blame",
    json: {
      seed: outcome.seed,
      without: outcome.without,
      violated: failure?.violated ?? null,
      failed_ms: failure === undefined ? null : outcome.virtualMs,
      decisive_ms: decisiveMs ?? null,
      samples: samples.map(({ atMs, ...counts }) => ({ at_ms: atMs, ...counts })),
      interrupted: isInterrupted,
    },
    text: failure === undefined ? passedText(outcome) : failedText(report, failure),
    status: isInterrupted ? EXIT_CODES.interrupted : status,
  };
}

function passedText({ seed, virtualMs }: SeedOutcome): string {
  return (
    `seed ${seed}: no violations in ${virtualMs.toFixed(0)} ms, so there is nothing to blame\n` +
    "If kvlab run reported this seed, use the same source and the same --without.\n"
  );
}

function failedText(report: BlameReport, failure: LabFailure): string {
  const { outcome, samples, decisiveMs } = report;
  const rows = samples.map((sample) => [
    `${sample.atMs} ms`,
    `${sample.same}/${sample.trials}`,
    `${barOf(sample)}${sample.atMs === decisiveMs ? "  <- last escape" : ""}`,
  ]);
  return [
    `seed ${failure.seed} fails at ${outcome.virtualMs.toFixed(3)} ms: ${failure.violated}\n`,
    ...(rows.length === 0 ? [] : [formatTable(["BRANCH AT", "FAILED", "# SAME RULE, + ANOTHER"], rows)]),
    `${conclusion(report, failure.replay)}\n`,
  ].join("\n");
}

function conclusion({ outcome, samples, decisiveMs, isInterrupted }: BlameReport, replay: string): string {
  if (isInterrupted) return "Interrupted before the point of no return was found.";
  if (outcome.events === 0)
    return `The bootstrap trial or the storage trial fails before the run begins, so there is no earlier time.\nSee the failure: ${replay}`;
  if (decisiveMs === undefined)
    return `Every branch fails, even from 0 ms: the failure was always inevitable.\nSee the failure: ${replay}`;
  const hadFailed = samples.some(
    ({ atMs, trials, same, other }) => atMs === decisiveMs && same + other === trials,
  );
  return (
    `The failure became inevitable between ${decisiveMs} and ${decisiveMs + 1} ms: no later branch avoided it.\n` +
    (hadFailed
      ? "The last branches that avoided it violated other invariants, so the cause may lie earlier.\n"
      : "") +
    `See that moment: ${replay} --from ${Math.max(0, decisiveMs - CONTEXT_MS)} --to ${decisiveMs + CONTEXT_MS}`
  );
}

/** Draws a sample's failure rate as a bar. The bar is full only if every branch of the sample failed. */
export function barOf({ trials, same, other }: Sample): string {
  const columns = (count: number): number => Math.floor((count * BAR_COLUMNS) / trials);
  return "#"
    .repeat(columns(same))
    .padEnd(columns(same + other), "+")
    .padEnd(BAR_COLUMNS, ".");
}
