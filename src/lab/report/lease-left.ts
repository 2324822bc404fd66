import type { StepLine } from "../../node/recorder/trace-line.ts";

/**
 * Adds `view.leaseLeftMs` to the step of a leader with a lease. `leaseUntilMs` refers to the node's own clock,
 * which read `clockMs` at this step, so it means nothing once `at` is a time that all nodes share.
 */
export function withLeaseLeft(line: StepLine, clockMs: number): StepLine {
  const { leaseUntilMs } = line.view;
  if (typeof leaseUntilMs !== "number" || leaseUntilMs === 0 || leaseUntilMs <= clockMs) return line;
  return { ...line, view: { ...line.view, leaseLeftMs: Math.round(leaseUntilMs - clockMs) } };
}
