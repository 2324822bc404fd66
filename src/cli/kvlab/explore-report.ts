import { formatTable } from "../../system/text/table.ts";
import type { Run } from "../shared/program/command.ts";
import type { Json, Result } from "../shared/program/result.ts";
import type { Explorable, Exploration } from "./explorables.ts";

/** The width of a transcript when the output is not a terminal. */
const COLUMNS = 140;

export interface Explored extends Exploration {
  readonly name: string;
  readonly realMs: number;
}

/** The output of `--list`. */
export function listResult(scenarios: readonly Explorable[]): Result {
  const listed = scenarios.map(({ name, about, voters = null, slots = null, depth = null }) => {
    return { name, about, voters, slots, depth };
  });
  const rows = listed.map(({ name, voters, slots, depth, about }) =>
    [name, voters, slots, depth, about].map((cell) => `${cell ?? "-"}`),
  );
  return {
    kind: "lab_scenarios",
    json: { scenarios: listed },
    text: formatTable(["SCENARIO", "VOTERS", "SLOTS", "DEPTH", "LOOKS FOR"], rows),
  };
}

/** The result of one search, with its counterexample. */
export function exploredResult({ args, terminal }: Run, explored: Explored): Result {
  const { name, states, depth, end, statistics, shown, realMs } = explored;
  const rate = Math.round((states / Math.max(realMs, 1)) * 1000);
  const columns = terminal.isOutputTty ? terminal.outputColumns() : COLUMNS;
  return {
    kind: "lab_explore",
    json: jsonOf(explored),
    text: () => [
      `${name}: ${states} states, depth ${depth}, ${rate} states/s: ${endText(explored)}\n`,
      args.flag("verbose") ? `  ${statistics.text}, ${seconds(realMs)}\n` : "",
      shown === undefined ? "" : `\n${shown.transcript(columns)}\n`,
      end.kind === "broken" ? `BROKEN ${end.counterExample.broken.message}\n\n` : "",
    ],
  };
}

function endText({ end, depth }: Exploration): string {
  switch (end.kind) {
    case "exhausted":
      return "exhausted, no violations";
    case "depth-reached":
      return `searched to its depth of ${depth}, no violations`;
    case "states-reached":
      return `stopped at the state limit; everything up to depth ${depth} was searched, no violations`;
    case "interrupted":
      return `interrupted; everything up to depth ${depth} was searched, no violations`;
    case "broken":
      return `BROKEN after ${end.counterExample.steps.length} steps`;
  }
}

function jsonOf({ name, end, states, depth, statistics, realMs }: Explored): Json {
  const broken = end.kind === "broken" ? end.counterExample : undefined;
  return {
    scenario: name,
    end: end.kind.replace("-", "_"),
    states,
    depth,
    ...statistics.json,
    real_ms: Math.round(realMs),
    rule: broken?.broken.rule ?? null,
    violation: broken?.broken.message ?? null,
    steps: broken?.steps.length ?? null,
  };
}

export function seconds(realMs: number): string {
  return `${(realMs / 1000).toFixed(1)} s`;
}
