import type { ScriptProblem } from "./script.ts";

/** An invalid script. No part of it has been run. */
export class ScriptError extends Error {
  override readonly name = "ScriptError";
  /** Sorted by line number; never empty. */
  readonly problems: readonly ScriptProblem[];

  constructor(file: string, problems: readonly ScriptProblem[]) {
    super(problems.map(({ line, column, message }) => `${file}:${line}:${column}: ${message}`).join("\n"));
    this.problems = problems;
  }
}

/** Creates the error for one line. The caller adds the line number and file name. */
export function problem(column: number, message: string): ScriptError {
  return new ScriptError("", [{ line: 0, column, message }]);
}
