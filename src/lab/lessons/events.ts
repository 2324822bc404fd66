import { present } from "../../core/base/assert.ts";
import type { AnyMessage, Process, Send } from "./lesson.ts";

/** A message in flight to `process`. */
export interface Delivery {
  readonly kind: "arrives" | "lost";
  readonly process: string;
  readonly from: string;
  readonly message: AnyMessage;
  /** The index of the event that sent it. Defaults to the first event that sent an equal message. */
  readonly sentIn?: number;
}

export type LessonEvent =
  Delivery | { readonly kind: "timer"; readonly process: string; readonly timer: string };

/** An event for each running timer. */
export function timerEvents(name: string, owner: Process): readonly LessonEvent[] {
  return Object.keys(owner.timers?.(() => undefined) ?? {}).map((timer) => ({
    kind: "timer",
    process: name,
    timer,
  }));
}

export function processOf<Item>(processes: Readonly<Record<string, Item>>, event: LessonEvent): Item {
  return present(processes[event.process], `the lesson has a process ${event.process}`);
}

/** Delivers an event to its process. Returns the messages that the process sent. */
export function perform(target: Process, event: LessonEvent): readonly Delivery[] {
  const sent: Delivery[] = [];
  const send: Send<AnyMessage> = (to, message) => {
    sent.push({ kind: "arrives", process: to, from: event.process, message });
  };
  if (event.kind === "timer") present(target.timers?.(send)[event.timer], "only a running timer fires")();
  if (event.kind === "arrives") target.receive(event.message, send, event.from);
  return sent;
}
