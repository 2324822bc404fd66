import type { GroupId } from "../../base/ids.ts";
import type { MovePart } from "./holdings.ts";
import type { Move } from "./map.ts";
import type { MapChange } from "./map-change.ts";
import type { MoveStep } from "./move-step.ts";
import type { CopyCursor, CopyPage } from "./page.ts";

/** A request that takes a move further. */
export type Errand =
  | { readonly kind: "step"; readonly group: GroupId; readonly step: MoveStep }
  /** A linearizable read at the giver. */
  | {
      readonly kind: "read-page";
      readonly group: GroupId;
      readonly epoch: number;
      readonly cursor: CopyCursor;
    }
  | { readonly kind: "change-map"; readonly changes: readonly MapChange[] };

/**
 * Decides the next request of a move from the answers so far. None of this is stored: a new leader of home starts
 * with nothing, repeats the first steps, and learns from their answers where the move stands.
 */
export class MoveProgress {
  readonly move: Move;
  #giver: MovePart | undefined;
  #taker: MovePart | undefined;
  #page: CopyPage | undefined;

  constructor(move: Move) {
    this.move = move;
  }

  /** `isSwitched`: whether the map names the new owner already. */
  next(isSwitched: boolean): Errand {
    const { move } = this;
    const [giver, taker, page] = [this.#giver, this.#taker, this.#page];
    if (isSwitched) {
      if (giver?.kind === "forgotten") return { kind: "change-map", changes: [{ kind: "end-move" }] };
      return { kind: "step", group: move.from, step: { kind: "forget", move } };
    }
    if (taker?.kind === "adopted") {
      const { releasedAt, adoptedAt } = taker;
      return { kind: "change-map", changes: [{ kind: "switch-owner", releasedAt, adoptedAt }] };
    }
    if (taker?.kind !== "copying") return { kind: "step", group: move.to, step: { kind: "expect", move } };
    if (giver === undefined) return { kind: "step", group: move.from, step: { kind: "offer", move } };
    // Requests wait from the release on, so it comes when little is left to copy.
    if (giver.kind === "offered" && taker.cursor.isCaughtUp)
      return { kind: "step", group: move.from, step: { kind: "release", move } };
    if (page === undefined)
      return { kind: "read-page", group: move.from, epoch: move.epoch, cursor: taker.cursor };
    return { kind: "step", group: move.to, step: { kind: "copy", move, page } };
  }

  /** A group has answered a step. False when it has not taken the step, and a repeat should wait a moment. */
  onPart(group: GroupId, part: MovePart): boolean {
    if (part.move.epoch !== this.move.epoch) return false;
    if (group === this.move.from) this.#giver = part;
    else this.#taker = part;
    // A page that the taker still waits for is sent again: a new one would have a later time.
    const isAwaited = part.kind === "copying" && this.#page?.next.pages === part.cursor.pages + 1;
    if (!isAwaited) this.#page = undefined;
    return !isAwaited;
  }

  onPage(page: CopyPage): void {
    this.#page = page;
  }
}
