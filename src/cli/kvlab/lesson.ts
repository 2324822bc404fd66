import type { Options } from "yargs";
import { usageError } from "../../core/base/program-error.ts";
import { nearestName } from "../../core/base/text/nearest.ts";
import type { Lesson } from "../../lab/lessons/lesson.ts";
import { type LessonRun, runLesson } from "../../lab/lessons/lesson-run.ts";
import { LESSONS } from "../../lab/lessons/lessons.ts";
import type { Run } from "../shared/program/command.ts";
import type { SeedOutcome } from "./seed.ts";

export const LESSON_NAMES = LESSONS.map(({ name }) => name).join(", ");

export const LESSON_OPTION: Readonly<Record<string, Options>> = {
  scenario: { alias: "S", type: "string", describe: `run a lesson instead of kvd: ${LESSON_NAMES}` },
};

/** A lesson has no clock, fault plan or Paxos trace. */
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

/** Throws a usage error that suggests the closest name, falling back to `advice`. */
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
  if (given !== undefined) throw usageError(`--${given} does not apply to ${scenario}: omit it`);
}

/** Runs one seed of a lesson, and returns its outcome in the same form as for kvd's own seeds. */
export function runLessonSeed(lesson: Lesson, seed: number): LessonRun & { readonly outcome: SeedOutcome } {
  const run = runLesson(lesson, seed);
  const { events, answered, broken } = run;
  const counts = new Map<string, number>();
  for (const event of events) {
    const name = event.kind === "arrives" ? event.message.kind : event.kind;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const outcome = {
    seed,
    lesson: lesson.name,
    without: [],
    faults: [],
    events: events.length,
    virtualMs: 0,
    operations: answered,
    counts,
    failure: broken && { violated: broken.rule, report: `step ${events.length}: ${broken.message}` },
  };
  return { ...run, outcome };
}
