import { encodeShape } from "../../../core/base/shape.ts";
import type { Command } from "../../../core/kv/command.ts";
import type { Move } from "../../../core/kv/shards/map.ts";
import { type Errand, MoveProgress, type MoveStage } from "../../../core/kv/shards/move-progress.ts";
import { MOVE_STEP, type MoveStep } from "../../../core/kv/shards/move-step.ts";
import { MOVE_PART } from "../../../core/kv/shards/owned-shards.ts";
import { PageMaker } from "../../../core/kv/shards/page-maker.ts";
import { encodedCommand } from "../../../node/runtime/writes/encoded-command.ts";
import type { GroupState } from "./group-states.ts";

/** The map as a mover sees it. */
export interface Stage extends MoveStage {
  readonly move: Move;
}

/** The group's state at the response, and the mover's map at the request. */
interface Answer {
  readonly group: GroupState;
  readonly stage: Stage;
}

/** A mover that is about to make a request. States are immutable and interned. */
export interface MoverState {
  readonly id: number;
  readonly stage: Stage;
  readonly errand: Errand;
  /** The mover's next request as a log entry, if it is a step of the move. */
  readonly command: Command | undefined;
  readonly answers: readonly Answer[];
  readonly next: Map<GroupState, MoverState>;
}

export function stepCommand(step: MoveStep): Command {
  const identity = { client: new Uint8Array(16), sequence: 1, acknowledged: 0, deadlineMs: 1 };
  return encodedCommand(identity, { kind: "move-step", step: encodeShape(MOVE_STEP, step) }).command;
}

/** The states of the movers in a search. Each is a real MoveProgress, rebuilt from its responses. */
export class MoverStates {
  readonly #byText = new Map<string, MoverState>();
  readonly #commands = new Map<string, Command>();

  /** Returns the mover's next state after a response from a group in the given state. */
  answered(mover: MoverState, group: GroupState): MoverState {
    const { next, stage, answers } = mover;
    return next.getOrInsertComputed(group, () => this.stateOf(stage, [...answers, { group, stage }]));
  }

  stateOf(stage: Stage, answers: readonly Answer[]): MoverState {
    const progress = new MoveProgress(stage.move);
    const heard: Record<number, string> = {};
    for (const answer of answers) {
      const { replica } = answer.group;
      const asked = progress.next(answer.stage);
      const { group, part } = replica.machine.ownedShards;
      if (asked.kind === "read-page") {
        const page = new PageMaker(replica).make(asked.epoch, asked.cursor);
        if (page !== undefined) progress.onPage(page);
      } else if (part !== undefined) {
        progress.onPart(group, part);
        if (part.move.epoch === stage.move.epoch) heard[group] = encodeShape(MOVE_PART, part).toHex();
      }
    }
    const errand = progress.next(stage);
    const command = errand.kind === "step" ? this.#commandOf(errand.step) : undefined;
    const text = JSON.stringify([
      stage.move.epoch,
      [stage.isSwitched, stage.isCancelled, stage.isTargetLost],
      heard,
      errand.kind,
      command?.payload.toHex(),
    ]);
    return this.#byText.getOrInsertComputed(text, () => ({
      id: this.#byText.size,
      stage,
      errand,
      command,
      answers,
      next: new Map(),
    }));
  }

  #commandOf(step: MoveStep): Command {
    return this.#commands.getOrInsertComputed(encodeShape(MOVE_STEP, step).toHex(), () => stepCommand(step));
  }
}
