import { assert, unreachable } from "../../core/base/assert.ts";
import type { Answer, ChiWorld } from "./chi-world.ts";
import { answerText, contentText, expectationText } from "./command-text.ts";
import { isSame, Ledger } from "./ledger.ts";
import { LineError } from "./line-error.ts";
import type { Command, Expectation, Line, Question, Script } from "./script.ts";
import type { Broken, Step } from "./step.ts";

/** The interval between leader checks. */
const PAUSE_MS = 100;
/** Allows for five seconds of pauses, in addition to the leadership transfers. */
const LOOKS_MAX = 50;

export interface RunOptions {
  /** Whether to continue after a failed expectation. */
  readonly keepsGoing: boolean;
  readonly onStep: (step: Step) => void;
}

/**
 * Runs the script in `world`, which the caller closes. Returns the number of failed lines, or rejects with a LineError
 * if the world itself fails.
 */
export async function runScript(script: Script, world: ChiWorld, options: RunOptions): Promise<number> {
  const { keepsGoing, onStep } = options;
  const ledger = new Ledger();
  let lastAnswer: Answer | undefined;
  let broken = 0;
  for (const line of script.lines) {
    const step = await runLine(line, world, ledger, lastAnswer).catch((error: unknown) => {
      throw new LineError(line.number, error);
    });
    lastAnswer = step.answer ?? lastAnswer;
    onStep(step);
    if (step.broken === undefined) continue;
    broken++;
    if (!keepsGoing) break;
  }
  return broken;
}

async function runLine(line: Line, world: ChiWorld, ledger: Ledger, lastAnswer?: Answer): Promise<Step> {
  const { command } = line;
  switch (command.kind) {
    case "set":
    case "get":
    case "delete": {
      const answer = await world.ask(command);
      const contents = ledger.onAnswer(command, answer);
      const broken = contents && {
        expected: `${contents.map(contentText).join(" or ")}, based on earlier responses`,
        seen: answerText(answer),
      };
      return { line, answer, broken };
    }
    case "expect":
      return { line, answer: undefined, broken: await check(world, command.expectation, lastAnswer) };
    default:
      await act(world, command);
      return { line, answer: undefined, broken: undefined };
  }
}

function act(world: ChiWorld, command: Exclude<Command, Question | { kind: "expect" }>): Promise<void> {
  switch (command.kind) {
    case "wait":
      return world.wait(command.ms);
    case "partition":
      return world.partition(command.groups);
    case "failover":
      return failOver(world, command.node);
    case "heal":
      return world.heal();
    case "start":
    case "fail":
    case "recover":
    case "pause":
    case "resume":
      return world.act(command.kind, command.node);
    default:
      return unreachable(command);
  }
}

async function check(
  world: ChiWorld,
  expectation: Expectation,
  answer?: Answer,
): Promise<Broken | undefined> {
  const expected = expectationText(expectation);
  if (expectation.kind === "leader") {
    const leader = await world.leader();
    const isMet = (leader === expectation.node) === expectation.isLeader;
    return isMet ? undefined : { expected, seen: leader === undefined ? "no leader" : `leader ${leader}` };
  }
  assert(answer !== undefined, "an expectation follows a request");
  return isMetBy(expectation, answer) ? undefined : { expected, seen: answerText(answer) };
}

function isMetBy(expectation: Exclude<Expectation, { readonly kind: "leader" }>, answer: Answer): boolean {
  switch (expectation.kind) {
    case "ok":
      return answer.kind !== "error";
    case "error":
      if (answer.kind !== "error") return false;
      return expectation.codes.length === 0 || expectation.codes.includes(answer.code);
    case "content": {
      if (answer.kind !== "value" && answer.kind !== "absent") return false;
      return expectation.contents.some((content) => isSame(content, answer));
    }
    default:
      return unreachable(expectation);
  }
}

/** Asks the leader to transfer leadership to `node`. Rejects if there is no leader, or it cannot reach the node. */
async function failOver(world: ChiWorld, node: string): Promise<void> {
  let leader: string | undefined;
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    leader = await world.leader();
    if (leader === node) return;
    if (leader !== undefined) await world.handOver(leader, node);
    await world.wait(PAUSE_MS);
  }
  throw new Error(`${node} did not become leader: ${leader ?? "no node"} is the leader`);
}
