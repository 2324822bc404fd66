import type { Fault } from "../../lab/world/swarm-plan.ts";
import { sourceRevision } from "../../tools/diagnosis/source-revision.ts";
import { ALL_FAULTS } from "./options.ts";
import type { SeedOutcome } from "./seed.ts";

/** The report for a failing seed. */
export interface LabFailure {
  readonly seed: number;
  /** The name of the lesson that runs in place of kvd, if any. */
  readonly lesson?: string | undefined;
  readonly violated: string;
  /** The fault kinds enabled in this run, or the minimal set after shrinking. */
  readonly faults: readonly Fault[];
  readonly isShrunk: boolean;
  /** The command that reproduces it. */
  readonly replay: string;
  readonly report: string;
}

/** Undefined when the seed passed. */
export function failureOf(outcome: SeedOutcome, isShrunk: boolean): LabFailure | undefined {
  const { seed, lesson, without, faults, failure } = outcome;
  if (failure === undefined) return undefined;
  const left = faults.length === 0 ? ALL_FAULTS : without.join(",");
  const flags = without.length === 0 ? "" : ` --without ${left}`;
  const scenario = lesson === undefined ? "" : ` --scenario ${lesson}`;
  const shards = outcome.hasShards ? " --shards" : "";
  return {
    seed,
    lesson,
    faults,
    isShrunk,
    replay: `kvlab replay ${seed}${scenario}${shards}${flags}`,
    ...failure,
  };
}

/** Formats a failure with the revision and command needed to reproduce it. */
export function failureText(failure: LabFailure): string {
  const { seed, lesson, violated, faults, isShrunk, replay, report } = failure;
  const kinds = faults.length === 0 ? "none" : faults.join(", ");
  return [
    `FAILED  seed ${seed}: ${violated}`,
    `source  ${sourceRevision()}`,
    ...(lesson === undefined ? [`${isShrunk ? "needs " : "faults"}  ${kinds}`] : []),
    `replay  ${replay}`,
    "",
    ...report.split("\n").map((line) => `  ${line}`),
    "",
    "",
  ].join("\n");
}
