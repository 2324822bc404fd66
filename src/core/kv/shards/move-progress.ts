import { type GroupId, ROOT_GROUP } from "../../base/ids.ts";
import { hasSwitched, isLost, type Move, type ShardMap } from "./map.ts";
import type { MapChange } from "./map-change.ts";
import type { MoveStep } from "./move-step.ts";
import type { MovePart, OwnedShards } from "./owned-shards.ts";
import type { CopyCursor, CopyPage } from "./page.ts";

/** The next request that the root group's leader has to send for a move. */
export type Errand =
  | { readonly kind: "step"; readonly group: GroupId; readonly step: MoveStep }
  /** A linearizable read at the source group. */
  | {
      readonly kind: "read-page";
      readonly group: GroupId;
      readonly epoch: number;
      readonly cursor: CopyCursor;
    }
  | { readonly kind: "change-map"; readonly changes: readonly MapChange[] };

/** The status of the current move according to the shard map. */
export interface MoveStage {
  /** Whether the map already lists the new owner. */
  readonly isSwitched: boolean;
  readonly isCancelled: boolean;
  readonly isSourceLost: boolean;
  readonly isTargetLost: boolean;
}

export function stageOf(map: ShardMap, { from, to }: Move): MoveStage {
  return {
    isSwitched: hasSwitched(map),
    isCancelled: map.isCancelled === true,
    isSourceLost: isLost(map, from),
    isTargetLost: isLost(map, to),
  };
}

/**
 * The canceled move for which a group still holds rows. The group cleans them up on its own, because it may have been
 * unreachable when the move was canceled.
 */
export function leftoverOf({ group, part }: OwnedShards, { epoch, move, past }: ShardMap): Move | undefined {
  if (part?.move.to !== group || (part.kind !== "copying" && part.kind !== "forgetting")) return undefined;
  const isKnown = [move, ...past].some((one) => one?.epoch === part.move.epoch);
  return epoch > part.move.epoch && !isKnown ? part.move : undefined;
}

/**
 * Determines a move's next request from the responses so far. This state is not persisted: a new root group leader
 * repeats the first steps and recovers the move's progress from the responses.
 */
export class MoveProgress {
  readonly move: Move;
  #source: MovePart | undefined;
  #target: MovePart | undefined;
  #page: CopyPage | undefined;
  /** The source group has refused the release during a large range delete, so the copy has to continue first. */
  #isReleaseRefused = false;

  constructor(move: Move) {
    this.move = move;
  }

  next(stage: MoveStage): Errand {
    const { move } = this;
    const [source, target] = [this.#source, this.#target];
    const isSourceDone = stage.isSourceLost || source?.kind === "forgotten";
    if (stage.isSwitched)
      return isSourceDone ? change({ kind: "end-move" }) : step(move.from, "forget", move);
    if (stage.isTargetLost)
      return isSourceDone ? change({ kind: "drop-move" }) : step(move.from, "reclaim", move);
    if (target?.kind === "adopted")
      return change({ kind: "switch-owner", releasedAt: target.releasedAt, adoptedAt: target.adoptedAt });
    // After the release the target group may have adopted the shards, so the move continues.
    if (!stage.isCancelled || (source?.kind === "released" && !stage.isSourceLost)) return this.#copy(stage);
    if (!isSourceDone) return step(move.from, "cancel", move);
    // A lost source group may have released the shards, and then only the target group can rule out an adoption. The root group
    // must end its part before its map changes. Any other target group is not needed: see `leftoverOf`.
    const isTargetDone = target?.kind === "forgotten" || (move.to !== ROOT_GROUP && !stage.isSourceLost);
    return isTargetDone ? change({ kind: "drop-move" }) : step(move.to, "cancel", move);
  }

  #copy({ isSourceLost }: MoveStage): Errand {
    const { move } = this;
    const [source, target, page] = [this.#source, this.#target, this.#page];
    if (target?.kind !== "copying") return step(move.to, "expect", move);
    if (!isSourceLost && source === undefined) return step(move.from, "offer", move);
    // The release blocks requests, so it is deferred until the copy has caught up.
    if (!isSourceLost && source?.kind === "offered" && target.cursor.isCaughtUp && !this.#isReleaseRefused)
      return step(move.from, "release", move);
    if (page === undefined)
      return { kind: "read-page", group: move.from, epoch: move.epoch, cursor: target.cursor };
    return { kind: "step", group: move.to, step: { kind: "copy", move, page } };
  }

  /** Handles a group's reply to a step. Returns false if the step was not applied and should be retried after a delay. */
  onPart(group: GroupId, part: MovePart): boolean {
    if (part.move.epoch !== this.move.epoch) return false;
    this.#isReleaseRefused =
      group === this.move.from && part.kind === "offered" && this.#source?.kind === "offered";
    if (group === this.move.from) this.#source = part;
    else this.#target = part;
    // The target group may be waiting for its clock to reach this page's time. Resend the same page, because a new one
    // would have a later timestamp.
    const isAwaited = part.kind === "copying" && this.#page?.next.pages === part.cursor.pages + 1;
    if (!isAwaited) this.#page = undefined;
    return !isAwaited && !this.#isReleaseRefused;
  }

  /**
   * A page that failed or timed out may be in the target group's log. It is resent only after that group has reported
   * its stage.
   */
  onFailure(errand: Errand): void {
    if (errand.kind === "step" && errand.step.kind === "copy") this.#target = undefined;
  }

  onPage(page: CopyPage): void {
    this.#page = page;
  }
}

function step(group: GroupId, kind: Exclude<MoveStep["kind"], "copy">, move: Move): Errand {
  return { kind: "step", group, step: { kind, move } };
}

function change(one: MapChange): Errand {
  return { kind: "change-map", changes: [one] };
}
