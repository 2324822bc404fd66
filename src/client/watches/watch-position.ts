import { compareBytes, equalBytes } from "../../core/base/bytes.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { locate } from "../../core/kv/shards/location.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { ShardSet } from "../../core/kv/shards/shard.ts";
import { ALL_SHARDS, isInScope } from "../../core/kv/shards/shard.ts";
import type { Section, Share } from "../calls/sections.ts";
import { sectionsOf, sharesOf } from "../calls/sections.ts";

/**
 * The progress of a watch over shards: one revision for each set of shards. A shard's revisions keep increasing across
 * moves, so that revision determines which changes were reported. Combined with the move history, it also identifies
 * the group to poll next.
 */
export type WatchPosition = readonly Mark[];

/** Changes to these keys below `from` have been reported. 0 means start at the next change. */
export interface Mark extends Section {
  readonly from: number;
}

/** Keys that one request can watch together. Some of them may already have been reported beyond `from`. */
export interface Lane extends Share {
  readonly from: number;
}

/** A place among the changes that one request can watch: at revision `from`, after `skip` of its changes. */
export interface Offset {
  readonly from: number;
  readonly skip: number;
}

/**
 * A revision that was reported in part. `skip` counts its changes to exactly these keys, which one group held at that revision.
 * A watch finishes it before it reports anything else, so it has at most one.
 */
export interface Unfinished extends Section, Offset {}

/** All that a watch needs to continue without a gap or a repeat. */
export interface Cursor {
  readonly marks: WatchPosition;
  readonly unfinished?: Unfinished | undefined;
  /** Whether the revision is the caller's `from`. The cluster must have reached any other. */
  readonly isChosen?: boolean;
}

/** The cursor of keys that have one sequence of revisions. */
export function cursorAt({ start, end }: KeyInterval, { from, skip }: Offset): Cursor {
  return { marks: [{ start, end, from }], unfinished: skip === 0 ? undefined : { start, end, from, skip } };
}

/** Whether `cursorAt` could have made this cursor. */
export function hasOneRevision({ marks }: Cursor): boolean {
  return marks.length === 1 && marks[0]?.scope === undefined;
}

/** Splits a position along the boundaries of the map, and finds the group that has the next changes of each part. */
export function placedMarks(map: ShardMap, position: WatchPosition): readonly Lane[] {
  return position.flatMap(({ from, ...section }) => {
    const isWhole =
      section.scope === undefined ||
      section.scope.shards === ALL_SHARDS ||
      locate([section.scope], section).kind === "tag";
    // A prefix that was merged is still sharded for a watch that has not passed its last move.
    const prefixes = isWhole
      ? [...map.past.filter(({ adoptedAt }) => from > 0 && adoptedAt >= from), ...map.prefixes]
      : undefined;
    return (prefixes === undefined ? [section] : sectionsOf(prefixes, section)).flatMap((one) =>
      follow(map, { ...one, from }, 0),
    );
  });
}

/**
 * Merges marks that can be served by a single request. They belong to one group, and no shard moved into that group
 * between their revisions.
 */
export function lanesOf(map: ShardMap, marks: readonly Lane[]): ReadonlyMap<string, Lane> {
  const arrivals = ({ group, from }: Lane): number =>
    from === 0
      ? -1
      : (map.past.findLast(({ to, adoptedAt }) => to === group && adoptedAt < from)?.epoch ?? 0);
  const lanes = joined(marks, (mark) => `${mark.group} ${mark.scope === undefined ? "" : arrivals(mark)}`);
  return new Map(
    lanes.map((lane) => [
      `${lane.group} ${lane.from} ${lane.scope?.shards.toString(32)} ${lane.start.toHex()}-${lane.end?.toHex()}`,
      lane,
    ]),
  );
}

/** The position after a lane has reported its changes below `next`. */
export function advanced(position: WatchPosition, lane: Section, next: number): WatchPosition {
  const marks = position.flatMap((mark): readonly Mark[] => {
    const { scope } = mark;
    if (mark.from >= next || !equalBytes(mark.start, lane.start)) return [mark];
    if (scope === undefined || lane.scope === undefined) return [{ ...mark, from: next }];
    return [
      { ...mark, from: next, scope: { ...scope, shards: scope.shards & lane.scope.shards } },
      { ...mark, scope: { ...scope, shards: scope.shards & ~lane.scope.shards } },
    ].filter((part) => part.scope.shards !== 0n);
  });
  return joined(marks, ({ from }) => `${from}`);
}

/** Returns the first unreported revision for a key. */
export function nextRevisionOf(position: WatchPosition, key: Uint8Array): number {
  const mark = position.find(
    ({ start, end, scope }) =>
      compareBytes(start, key) <= 0 &&
      (end === undefined || compareBytes(key, end) < 0) &&
      (scope === undefined || isInScope(key, scope)),
  );
  return mark?.from ?? Number.POSITIVE_INFINITY;
}

/** Traces a mark's shards through the move history, starting at `index`. */
function follow(map: ShardMap, mark: Mark, index: number): readonly Lane[] {
  const { from, scope } = mark;
  const at =
    scope === undefined || from === 0
      ? -1
      : map.past.findIndex(
          (move, place) =>
            place >= index &&
            move.adoptedAt >= from &&
            (move.shards & scope.shards) !== 0n &&
            equalBytes(move.prefix, scope.prefix),
        );
  const move = map.past[at];
  if (scope === undefined || move === undefined)
    return sharesOf(map, mark).map((share) => ({ ...share, from }));
  const only = (shards: ShardSet): Mark => ({ ...mark, scope: { ...scope, shards } });
  const moved = only(scope.shards & move.shards);
  return [
    ...(from < move.releasedAt
      ? [{ ...moved, group: move.from }]
      : follow(map, { ...moved, from: move.adoptedAt + 1 }, at + 1)),
    ...follow(map, only(scope.shards & ~move.shards), at + 1),
  ];
}

/** Merges the shards of a section's marks that share a label, using their lowest revision. */
function joined<One extends Mark>(marks: readonly One[], labelOf: (mark: One) => string): readonly One[] {
  const byLabel = new Map<string, One>();
  for (const mark of marks) {
    const label = `${labelOf(mark)} ${keyText(mark.start)}`;
    const other = byLabel.get(label);
    if (other?.scope === undefined || mark.scope === undefined) byLabel.set(label, mark);
    else
      byLabel.set(label, {
        ...mark,
        from: Math.min(mark.from, other.from),
        scope: { ...mark.scope, shards: mark.scope.shards | other.scope.shards },
      });
  }
  return [...byLabel.values()];
}
