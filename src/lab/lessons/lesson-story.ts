import { ruleBrokenBy } from "../explore/broken-rule.ts";
import type { Story, StoryStep, Variables } from "../model/story.ts";
import { type Delivery, type LessonEvent, perform, processOf } from "./events.ts";
import type { AnyMessage, Lesson, Process } from "./lesson.ts";

/** Replays events, and describes for each what arrived, which variables changed, and what was sent. */
export function storyOf(lesson: Lesson, events: readonly LessonEvent[]): Story {
  const processes = lesson.start();
  const initial = Object.entries(processes).map(([name, one]) => [name, variablesOf(one)] as const);
  const history: (readonly string[])[] = [];
  const steps = events.map((event) => stepOf(processOf(processes, event), event, history));
  return { processes: Object.fromEntries(initial), steps };
}

/** `history` has the messages that each earlier step sent, as JSON. This step adds its own. */
function stepOf(target: Process, event: LessonEvent, history: (readonly string[])[]): StoryStep {
  const before = variablesOf(target);
  const sent: Delivery[] = [];
  const broken = ruleBrokenBy(() => sent.push(...perform(target, event)));
  history.push(sent.map((delivery) => JSON.stringify(delivery)));
  const variables = variablesOf(target);
  const effects = [
    ...Object.entries(variables).flatMap(([name, text]) =>
      text === before[name] ? [] : [`${name} = ${text}`],
    ),
    ...sent.map((delivery) => `→ ${delivery.process} ${messageText(delivery.message)}`),
    ...(broken === undefined ? [] : [broken.message]),
  ];
  const step = { process: event.process, effects, variables };
  if (event.kind === "timer") return { ...step, kind: "timer", title: `timer: ${event.timer}` };
  const { from, message } = event;
  const sentIn = event.sentIn ?? history.findIndex((texts) => texts.includes(JSON.stringify(event)));
  const isLost = event.kind === "lost";
  const title = `${isLost ? "✕" : "←"} ${from} ${messageText(message)}`;
  return { ...step, kind: message.kind, title, message: { sentIn, isLost } };
}

function variablesOf(one: Process): Variables {
  return Object.fromEntries(Object.entries(one).map(([name, value]) => [name, valueText(value)]));
}

function messageText({ kind, ...fields }: AnyMessage): string {
  return `${kind}${valueText(fields)}`;
}

function valueText(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(valueText).join(" ")}]`;
  const fields = Object.entries(value).map(([name, field]) => `${name}:${valueText(field)}`);
  return `(${fields.join(" ")})`;
}
