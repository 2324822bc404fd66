import type { TraceEvent } from "../trace.ts";
import { type Step, stepText } from "./step.ts";

export type ScriptEvent = Omit<TraceEvent, "atMs">;

/** Converts a completed line to a trace event. Faults use the simulator's fault names. */
export function stepEvent(step: Step): ScriptEvent {
  const { line, broken } = step;
  const { command, number } = line;
  if (broken !== undefined) return violationEvent(number, `expected ${broken.expected}; seen ${broken.seen}`);
  const detail = `by line ${number}`;
  switch (command.kind) {
    case "pause":
      return { who: command.node, kind: "pause", detail };
    case "resume":
      return { who: command.node, kind: "resumed", detail };
    case "partition":
      return {
        who: "net",
        kind: "partition",
        detail: command.groups.map((group) => group.join(" ")).join(" | "),
      };
    case "heal":
      return { who: "net", kind: "healed", detail };
    default:
      return { who: "lab", kind: "line", detail: `${number}: ${stepText(step)}` };
  }
}

export function violationEvent(line: number, text: string): ScriptEvent {
  return { who: "lab", kind: "violation", detail: `in line ${line}: ${text}` };
}
