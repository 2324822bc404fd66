import { type LessonEvent, perform, timerEvents } from "./events.ts";
import type { Process } from "./lesson.ts";

/** One state of one process. */
export interface ProcessState {
  readonly number: number;
  readonly name: string;
  readonly instance: Process;
  readonly timers: readonly LessonEvent[];
  /** The steps from this state that have been tried. */
  readonly steps: Map<LessonEvent, KnownStep>;
}

interface KnownStep {
  readonly next: ProcessState;
  /** The messages that the step sends, a bit for each. */
  readonly sent: bigint;
}

/** Runs each step of a process once, and remembers it. A process has few states; their combinations are many. */
export class StepTable {
  readonly #states = new Map<string, ProcessState>();
  readonly #messages = new Map<string, { readonly bit: bigint; readonly arrival: LessonEvent }>();

  /** Returns the same object for equal states. */
  stateOf(name: string, instance: Process): ProcessState {
    const text = JSON.stringify([name, instance]);
    const state = this.#states.get(text) ?? {
      number: this.#states.size,
      name,
      instance,
      timers: timerEvents(name, instance),
      steps: new Map(),
    };
    this.#states.set(text, state);
    return state;
  }

  step({ name, instance, steps }: ProcessState, event: LessonEvent): KnownStep {
    const known = steps.get(event);
    if (known !== undefined) return known;
    const copy = Object.assign(Object.create(Object.getPrototypeOf(instance)) as Process, instance);
    const sent = perform(copy, event).reduce((bits, arrival) => bits | this.#bitOf(arrival), 0n);
    const step = { next: this.stateOf(name, copy), sent };
    steps.set(event, step);
    return step;
  }

  /** The arrival of each message whose bit is set. */
  arrivals(sent: bigint): readonly LessonEvent[] {
    return [...this.#messages.values()]
      .filter(({ bit }) => (sent & bit) !== 0n)
      .map(({ arrival }) => arrival);
  }

  #bitOf(arrival: LessonEvent): bigint {
    const text = JSON.stringify(arrival);
    const message = this.#messages.get(text) ?? { bit: 1n << BigInt(this.#messages.size), arrival };
    this.#messages.set(text, message);
    return message.bit;
  }
}
