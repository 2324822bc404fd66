import type { SimulationObserver } from "../simulation.ts";
import type { CounterExample } from "./counter-example.ts";
import type { MemberTable } from "./member-table.ts";

/** Replays a counterexample for an observer. The 1-based step number is used as the timestamp. */
export function replayObserved(
  table: MemberTable,
  { steps, broken }: CounterExample,
  observer: SimulationObserver,
): void {
  observer.onBegin?.(table.names);
  const report = [broken.message];
  for (const [index, { member, state, event }] of steps.entries()) {
    const [atMs, who] = [index + 1, `n${member}`];
    const notes: string[] = [];
    const run = table.replay(state, (text) => notes.push(`${who} ${text}`));
    run.onStep = (step) => observer.onStep(atMs, who, step);
    try {
      run.perform(event);
    } catch {
      // A step in which the replica throws is not recorded, so the violation has to describe it.
      report.push(...notes);
      break;
    }
    if (event.kind !== "restart" && event.kind !== "torn") continue;
    observer.onEvent({ atMs, who, kind: "down", detail: event.kind === "torn" ? "before a write" : "" });
    if (event.kind === "restart" && event.damaged !== undefined) {
      observer.onEvent({ atMs, who, kind: "damaged", detail: `slot ${event.damaged}` });
    }
    observer.onEvent({ atMs, who, kind: "started", detail: "" });
  }
  observer.onEvent({ atMs: steps.length, who: "lab", kind: "violation", detail: report.join("\n") });
}
