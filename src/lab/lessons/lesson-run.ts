import { type BrokenRule, demandRule, ruleBrokenBy } from "../explore/broken-rule.ts";
import { SeededRandom } from "../world/seeded-random.ts";
import { type Delivery, type LessonEvent, perform, processOf, timerEvents } from "./events.ts";
import type { Lesson } from "./lesson.ts";

const LOSS_CHANCE = 0.15;
const DUPLICATE_CHANCE = 0.15;
/** The probability that a timer fires while messages are in flight. */
const TIMER_CHANCE = 0.3;
/** A run that exceeds this many events is considered stuck. */
const EVENTS_MAX = 5000;

export interface LessonRun {
  readonly events: readonly LessonEvent[];
  readonly answered: number;
  readonly broken: BrokenRule | undefined;
}

/** Runs a lesson over a network that drops, duplicates and reorders messages. Deterministic for a given seed. */
export function runLesson(lesson: Lesson, seed: number): LessonRun {
  const random = new SeededRandom(seed);
  const processes = lesson.start();
  const network: Delivery[] = [];
  const events: LessonEvent[] = [];
  const broken = ruleBrokenBy(() => {
    while (lesson.answered(processes) < lesson.requests) {
      const timers = Object.entries(processes).flatMap(([name, owner]) => timerEvents(name, owner));
      demandRule(
        events.length < EVENTS_MAX && timers.length + network.length > 0,
        "every request is answered",
        () => `${lesson.answered(processes)} of ${lesson.requests} after ${events.length} steps`,
      );
      const isTimer = network.length === 0 || (timers.length > 0 && random.isLucky(TIMER_CHANCE));
      const event = isTimer ? random.pick(timers) : takeFrom(network, random);
      const sentIn = events.push(event) - 1;
      for (const sent of perform(processOf(processes, event), event)) network.push({ ...sent, sentIn });
      lesson.check(processes);
    }
  });
  return { events, answered: lesson.answered(processes), broken };
}

function takeFrom(network: Delivery[], random: SeededRandom): Delivery {
  const delivery = random.pick(network);
  if (random.isLucky(DUPLICATE_CHANCE)) return delivery;
  network.splice(network.indexOf(delivery), 1);
  return random.isLucky(LOSS_CHANCE) ? { ...delivery, kind: "lost" } : delivery;
}
