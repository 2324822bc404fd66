import type { ModelScenario } from "../model/model.ts";
import { type LessonEvent, processOf } from "./events.ts";
import type { Lesson } from "./lesson.ts";
import { storyOf } from "./lesson-story.ts";
import { type ProcessState, StepTable } from "./step-table.ts";

interface LessonState {
  readonly processes: Record<string, ProcessState>;
  /** All messages that were ever sent, a bit for each. */
  sent: bigint;
}

/**
 * A lesson for the explorer. As in the search of kvd's own protocol, a message stays in the network for ever:
 * it may arrive at any time, any number of times, or never.
 */
export function lessonModel(lesson: Lesson): ModelScenario<LessonState, LessonEvent> {
  const table = new StepTable();
  const first = Object.entries(lesson.start()).map(
    ([name, one]) => [name, table.stateOf(name, one)] as const,
  );
  return {
    name: lesson.name,
    about: lesson.about,
    initial: () => ({ processes: Object.fromEntries(first), sent: 0n }),
    moves(state) {
      const timers = Object.values(state.processes).flatMap((one) => one.timers);
      return [...timers, ...table.arrivals(state.sent)].filter((event) => mayChange(state, event));
    },
    apply(state, event) {
      const { next, sent } = table.step(processOf(state.processes, event), event);
      state.processes[event.process] = next;
      state.sent |= sent;
    },
    key: ({ processes, sent }) => `${Object.values(processes).map(({ number }) => number)} ${sent}`,
    check: ({ processes }) =>
      lesson.check(
        Object.fromEntries(Object.values(processes).map(({ name, instance }) => [name, instance])),
      ),
    copy: ({ processes, sent }) => ({ processes: { ...processes }, sent }),
    describe: (events) => storyOf(lesson, events),
  };
}

/** Most events are repeats that are known to change nothing. */
function mayChange({ processes, sent }: LessonState, event: LessonEvent): boolean {
  const before = processOf(processes, event);
  const known = before.steps.get(event);
  return known?.next !== before || (sent | known.sent) !== sent;
}
