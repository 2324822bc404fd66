import { equalBytes, prefixEnd } from "../../base/bytes.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import { PAST_MOVES_MAX } from "../../base/limits.ts";
import { variants } from "../../base/shape.ts";
import type { Draft } from "../draft.ts";
import type { Move } from "./map.ts";
import { MOVE } from "./map.ts";
import type { MovePart } from "./owned-shards.ts";
import type { CopyPage } from "./page.ts";
import { COPY_PAGE, firstCursor, PAGE_ROWS_MAX } from "./page.ts";
import { isInScope } from "./shard.ts";
import { keysInScope } from "./walk.ts";

/** A shard move entry in the source or target group's log. Entries may be delayed or duplicated. */
export type MoveStep =
  | { readonly kind: "offer" | "expect" | "release" | "forget"; readonly move: Move }
  /** `cancel` ends a group's part unless it has released or adopted the shards. `reclaim` also undoes a release. */
  | { readonly kind: "cancel" | "reclaim"; readonly move: Move }
  | { readonly kind: "copy"; readonly move: Move; readonly page: CopyPage };

export const MOVE_STEP = variants<MoveStep>({
  offer: { move: MOVE },
  expect: { move: MOVE },
  copy: { move: MOVE, page: COPY_PAGE },
  release: { move: MOVE },
  forget: { move: MOVE },
  cancel: { move: MOVE },
  reclaim: { move: MOVE },
});

type Part<Kind extends MovePart["kind"]> = Extract<MovePart, { kind: Kind }>;

/** Applies the steps of a shard move in one group. */
export class MoveSteps {
  readonly #draft: Draft;

  constructor(draft: Draft) {
    this.#draft = draft;
  }

  /** Returns the group's part after the step. Undefined, with no side effects, if the step does not apply. */
  take(step: MoveStep): MovePart | undefined {
    const { part } = this.#draft.ownedShards;
    if (part === undefined || step.move.epoch > part.move.epoch) return this.#begin(step);
    if (step.move.epoch < part.move.epoch) return undefined;
    if (step.kind === "cancel" || step.kind === "reclaim") return this.#cancel(part, step.kind);
    switch (part.kind) {
      case "offered":
        // The target group would mistake covered keys for live ones.
        return step.kind === "release" && this.#draft.clearings.length === 0
          ? this.#release(part)
          : undefined;
      case "released":
        return step.kind === "forget" ? this.#forget(part.move, part.move.prefix) : undefined;
      case "forgetting":
        return step.kind === "forget" ? this.#forget(part.move, part.nextKey) : undefined;
      case "copying":
        return step.kind === "copy" ? this.#copy(part, step.page) : undefined;
      default:
        return undefined;
    }
  }

  #begin({ kind, move }: MoveStep): MovePart | undefined {
    const { ownedShards, revision } = this.#draft;
    const { group, map, isMoving } = ownedShards;
    const isInMap = map.move?.epoch === move.epoch && equalBytes(map.move.prefix, move.prefix);
    if (isMoving || (group === ROOT_GROUP && !isInMap)) return undefined;
    // Records the move's epoch, so that the group ignores an `offer` or `expect` step that arrives later.
    if (kind === "cancel" || kind === "reclaim") return { kind: "forgotten", move };
    if (kind === "offer" && move.from === group && ownedShards.servesAll(move))
      return { kind: "offered", move, pinned: revision };
    if (kind === "expect" && move.to === group && ownedShards.servesNone(move))
      return { kind: "copying", move, cursor: firstCursor(move.prefix), newest: 0 };
    return undefined;
  }

  #cancel(part: MovePart, kind: "cancel" | "reclaim"): MovePart | undefined {
    const { move } = part;
    if (part.kind === "copying") return this.#forget(move, move.prefix);
    if (part.kind === "forgetting") return this.#forget(move, part.nextKey);
    if (part.kind === "offered") return { kind: "forgotten", move };
    if (part.kind !== "released" || kind !== "reclaim") return undefined;
    this.#draft.ownedShards.undoRelease();
    this.#draft.expiries.resume();
    return { kind: "forgotten", move };
  }

  #release({ move, pinned }: Part<"offered">): MovePart {
    return { kind: "released", move, pinned, releasedAt: this.#transfer(move, 0) };
  }

  #copy(part: Part<"copying">, { rows, results, next, release }: CopyPage): MovePart | undefined {
    const draft = this.#draft;
    const { move, cursor } = part;
    // Accept only the next page in sequence, because a delayed page would overwrite newer rows.
    if (next.pages !== cursor.pages + 1 || !rows.every(({ key }) => isInScope(key, move))) return undefined;
    // The source group has dropped the results of requests that have expired by its clock. This group's clock must
    // catch up first, or it could execute one of them again.
    if (release !== undefined && draft.timeMs < release.timeMs) return undefined;
    // No key may be newer than the release. Otherwise a historical read would look for a change that this group does
    // not have.
    const newest = Math.max(part.newest, ...rows.map(({ record }) => record?.modRevision ?? 0));
    if (release !== undefined && release.revision < newest) return undefined;
    if (!draft.inheritResults(results)) return undefined;
    for (const row of rows) draft.place(row);
    if (release === undefined) return { kind: "copying", move, cursor: next, newest };
    const adoptedAt = this.#transfer(move, release.revision);
    draft.noteArrival(release.wallMs ?? 0);
    return { kind: "adopted", move, releasedAt: release.revision, adoptedAt };
  }

  #forget(move: Move, start: Uint8Array): MovePart {
    const draft = this.#draft;
    const { keys, nextKey } = keysInScope(
      draft.range({ start, end: prefixEnd(move.prefix) }),
      move,
      PAGE_ROWS_MAX,
    );
    for (const key of keys) draft.place({ key, record: undefined, expiresMs: undefined });
    return nextKey === undefined ? { kind: "forgotten", move } : { kind: "forgetting", move, nextKey };
  }

  /** Starts or stops serving the shards at a new revision above `floor`, and returns that revision. */
  #transfer({ prefix, shards, to }: Move, floor: number): number {
    const draft = this.#draft;
    const { ownedShards } = draft;
    const skipped = Math.max(0, floor - draft.revision);
    const revision = draft.takeRevisionAbove(floor);
    draft.compact(ownedShards.transfers.at(-PAST_MOVES_MAX)?.revision ?? 0);
    ownedShards.transfer(
      { prefix, shards, isArrival: to === ownedShards.group, revision, skipped },
      draft.compacted,
    );
    draft.expiries.resume();
    return revision;
  }
}
