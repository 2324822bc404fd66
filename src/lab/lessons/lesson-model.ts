import type { ModelScenario } from "../model/model.ts";
import { type LessonEvent, perform, processOf, timerEvents } from "./events.ts";
import type { Lesson, Process } from "./lesson.ts";
import { storyOf } from "./lesson-story.ts";

/** One state of one process. */
interface ProcessState {
  readonly number: number;
  readonly name: string;
  readonly instance: Process;
  readonly timers: readonly LessonEvent[];
  /** The steps from this state that have been tried. */
  readonly steps: Map<LessonEvent, KnownStep>;
}

interface KnownStep {
  readonly next: ProcessState;
  /** A bitmask of the messages that the step sends. */
  readonly sent: bigint;
}

interface LessonState {
  readonly processes: Record<string, ProcessState>;
  /** A bitmask of all messages sent so far. */
  sent: bigint;
}

/**
 * A lesson for the explorer. As in the search of kvd's own protocol, a message stays in the network forever: it may arrive at
 * any time, any number of times, or never.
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

/** Most events are duplicates that are known to be no-ops. */
function mayChange({ processes, sent }: LessonState, event: LessonEvent): boolean {
  const before = processOf(processes, event);
  const known = before.steps.get(event);
  return known?.next !== before || (sent | known.sent) !== sent;
}

/** Memoizes each process step. A process has few states, but they have many combinations. */
class StepTable {
  readonly #states = new Map<string, ProcessState>();
  readonly #messages = new Map<string, { readonly bit: bigint; readonly arrival: LessonEvent }>();

  /** Returns the same object for equal states. */
  stateOf(name: string, instance: Process): ProcessState {
    return this.#states.getOrInsertComputed(JSON.stringify([name, instance]), () => ({
      number: this.#states.size,
      name,
      instance,
      timers: timerEvents(name, instance),
      steps: new Map(),
    }));
  }

  step({ name, instance, steps }: ProcessState, event: LessonEvent): KnownStep {
    return steps.getOrInsertComputed(event, () => {
      const copy = Object.assign(Object.create(Object.getPrototypeOf(instance)) as Process, instance);
      const sent = perform(copy, event).reduce((bits, arrival) => bits | this.#bitOf(arrival), 0n);
      return { next: this.stateOf(name, copy), sent };
    });
  }

  /** A delivery event for each message whose bit is set. */
  arrivals(sent: bigint): readonly LessonEvent[] {
    return [...this.#messages.values()]
      .filter(({ bit }) => (sent & bit) !== 0n)
      .map(({ arrival }) => arrival);
  }

  #bitOf(arrival: LessonEvent): bigint {
    const make = () => ({ bit: 1n << BigInt(this.#messages.size), arrival });
    return this.#messages.getOrInsertComputed(JSON.stringify(arrival), make).bit;
  }
}
