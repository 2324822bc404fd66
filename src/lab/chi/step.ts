import type { Answer } from "./chi-world.ts";
import { answerText, commandText } from "./command-text.ts";
import type { Line } from "./script.ts";

/** A failed expectation, or a get that returned an impossible value. */
export interface Broken {
  readonly expected: string;
  readonly seen: string;
}

/** An executed line. */
export interface Step {
  readonly line: Line;
  /** The response to a get, set or delete. */
  readonly answer: Answer | undefined;
  readonly broken: Broken | undefined;
}

/** The result of a line, as one line of text. */
export function stepText({ line, answer, broken }: Step): string {
  const text = commandText(line.command);
  if (answer !== undefined) return `${text}: ${answerText(answer)}`;
  if (line.command.kind !== "expect") return text;
  return `${text}: ${broken === undefined ? "ok" : "FAILED"}`;
}

/** The result of a line, as JSON. */
export function stepJson({ line, answer, broken }: Step): Readonly<Record<string, unknown>> {
  const { kind, ...command } = line.command;
  return {
    line: line.number,
    command: kind,
    ...command,
    ...(answer === undefined ? {} : { answer }),
    ...(line.command.kind === "expect" ? { met: broken === undefined } : {}),
    ...(broken === undefined ? {} : { broken }),
  };
}
