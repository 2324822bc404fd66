import type { Lesson } from "../../lab/lessons/lesson.ts";
import { type LessonRun, runLesson } from "../../lab/lessons/lesson-run.ts";
import type { SeedOutcome } from "./seed.ts";

/** Runs one seed of a lesson, and gives its outcome the form of kvd's own seeds. */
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
