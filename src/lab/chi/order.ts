import type { Command, Line, NodeAction, Question, Script, ScriptProblem } from "./script.ts";

type NodeState = "never started" | "down" | "running" | "paused";

/** The valid source states and the resulting state of each action. */
const ACTIONS: Readonly<Record<NodeAction, { readonly from: readonly NodeState[]; readonly to: NodeState }>> =
  {
    start: { from: ["never started", "down"], to: "running" },
    fail: { from: ["running", "paused"], to: "down" },
    recover: { from: ["down"], to: "running" },
    pause: { from: ["running"], to: "paused" },
    resume: { from: ["paused"], to: "running" },
  };

/** Finds lines that are invalid given the preceding lines. Runs before any node is started. */
export function orderProblems(script: Script): readonly ScriptProblem[] {
  const states = new Map<string, NodeState>();
  const problems: ScriptProblem[] = [];
  let asked: Command | undefined;
  for (const line of script.lines) {
    const message = stateProblem(states, line) ?? expectationProblem(asked, line.command);
    if (message !== undefined) problems.push({ line: line.number, column: 1, message });
    if (isQuestion(line.command)) asked = line.command;
  }
  return problems;
}

function stateProblem(states: Map<string, NodeState>, { command }: Line): string | undefined {
  if (isQuestion(command) || !("node" in command)) return undefined;
  const { kind, node } = command;
  const state = states.get(node) ?? "never started";
  if (kind === "failover")
    return state === "running" ? undefined : `${node} cannot become leader: it is ${state} here`;
  const { from, to } = ACTIONS[kind];
  states.set(node, to);
  return from.includes(state) ? undefined : `${node} cannot ${kind}: it is ${state} here`;
}

function isQuestion(command: Command): command is Question {
  return command.kind === "set" || command.kind === "get" || command.kind === "delete";
}

function expectationProblem(asked: Command | undefined, command: Command): string | undefined {
  if (command.kind !== "expect" || command.expectation.kind === "leader") return undefined;
  if (asked === undefined) return "this expectation must follow a get, set or delete";
  if (command.expectation.kind !== "content" || asked.kind === "get") return undefined;
  return `a ${asked.kind} returns ok or an error; use a get to check the value`;
}
