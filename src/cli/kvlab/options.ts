import { availableParallelism } from "node:os";
import type { Options } from "yargs";
import { usageError } from "../../core/base/program-error.ts";
import { nearestName } from "../../core/base/text/nearest.ts";
import { FAULTS, type Fault } from "../../lab/world/swarm-plan.ts";
import type { Run } from "../shared/program/command.ts";

/** Seeds are 32 bits wide. */
export const SEED_MAX = 2 ** 32 - 1;

export const SEED_POSITIONAL = {
  seed: { type: "string", describe: "the seed that kvlab run reported" },
} as const;

export function seedOf({ args }: Run): number {
  const text = args.text("seed");
  if (/^\d{1,10}$/.test(text) && Number(text) <= SEED_MAX) return Number(text);
  throw usageError(`'${text}' is not a seed: expected an integer from 0 to ${SEED_MAX}`);
}

const JOBS_MAX = 256;

export const JOBS_OPTION: Readonly<Record<string, Options>> = {
  jobs: { alias: "j", type: "string", describe: "the number of parallel runs [the number of cores]" },
};

export function jobsOf({ args }: Run): number {
  return args.integer("jobs", 1, JOBS_MAX) ?? availableParallelism();
}

export const SHARDS_OPTION: Readonly<Record<string, Options>> = {
  shards: { type: "boolean", describe: "simulate many groups, and move shards during the faults" },
};

/** The keyword that selects all fault kinds. */
export const ALL_FAULTS = "all";

/** Excludes fault kinds from every simulation. */
export const WITHOUT_OPTION: Readonly<Record<string, Options>> = {
  without: {
    type: "string",
    describe: `fault types to disable: FAULT[,FAULT...], or all; valid types are ${FAULTS.join(", ")}`,
  },
};

/** Parses `--without`. Throws a usage error for an unknown name. */
export function withoutOf(run: Run): readonly Fault[] {
  const text = run.args.optionalText("without") ?? "";
  if (text === ALL_FAULTS) return FAULTS;
  return text
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "")
    .map((name) => {
      const fault = FAULTS.find((known) => known === name);
      if (fault !== undefined) return fault;
      const nearest = nearestName(name, FAULTS);
      const hint = nearest === undefined ? `the kinds are ${FAULTS.join(", ")}` : `did you mean ${nearest}?`;
      throw usageError(`--without: '${name}' is not a valid fault type; ${hint}`);
    });
}

/** Both bounds are inclusive. */
export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

/** Parses `5..80` or `5`. Throws a usage error for any other text. */
export function parseSeedRange(text: string): SeedRange {
  const match = /^(\d{1,10})(?:\.\.(\d{1,10}))?$/.exec(text);
  const first = Number(match?.[1]);
  const last = Number(match?.[2] ?? match?.[1]);
  if (match !== null && first <= last && last <= SEED_MAX) return { first, last };
  throw usageError(`--seeds: '${text}' is not FIRST..LAST, two numbers from 0 to ${SEED_MAX} in order`);
}
