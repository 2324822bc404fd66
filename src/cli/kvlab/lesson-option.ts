import type { Options } from "yargs";
import { nearestName } from "../../base/nearest.ts";
import type { Lesson } from "../../lab/lessons/lesson.ts";
import { LESSONS } from "../../lab/lessons/lessons.ts";
import type { Run } from "../shared/program/command.ts";
import { usageError } from "../shared/program/program-error.ts";

export const LESSON_NAMES = LESSONS.map(({ name }) => name).join(", ");

export const LESSON_OPTION: Readonly<Record<string, Options>> = {
  scenario: { alias: "S", type: "string", describe: `run a lesson instead of kvd: ${LESSON_NAMES}` },
};

/** A lesson has no clock, no plan of faults and no trace of Paxos steps. */
const KVD_ONLY = ["without", "from", "to", "trace", "shards"];

/** The lesson that `--scenario` names, if any. Throws a usage error for options that a lesson would ignore. */
export function lessonOf(run: Run): Lesson | undefined {
  const name = run.args.optionalText("scenario");
  if (name === undefined) return undefined;
  const lesson = lessonNamed(name);
  refuseOptions(run, KVD_ONLY, name);
  return lesson;
}

export function lessonNamed(name: string): Lesson {
  return scenarioNamed(name, LESSONS, `this command runs only the lessons: ${LESSON_NAMES}`);
}

/** Throws a usage error with the nearest name, or else with `advice`. */
export function scenarioNamed<Named extends { readonly name: string }>(
  wanted: string,
  all: readonly Named[],
  advice: string,
): Named {
  const found = all.find(({ name }) => name === wanted);
  if (found !== undefined) return found;
  const nearest = nearestName(
    wanted,
    all.map(({ name }) => name),
  );
  throw usageError(
    `--scenario: there is no '${wanted}'; ${nearest === undefined ? advice : `did you mean ${nearest}?`}`,
  );
}

export function refuseOptions({ args }: Run, options: readonly string[], scenario: string): void {
  const given = options.find((option) => args.has(option));
  if (given !== undefined) throw usageError(`--${given} does not apply to ${scenario}: leave it out`);
}
