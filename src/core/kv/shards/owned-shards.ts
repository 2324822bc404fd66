import { assert } from "../../base/assert.ts";
import { concatBytes, copyBytes, equalBytes } from "../../base/bytes.ts";
import type { Failure } from "../../base/errors.ts";
import { failure } from "../../base/errors.ts";
import type { GroupId } from "../../base/ids.ts";
import { ROOT_GROUP } from "../../base/ids.ts";
import { FieldReader } from "../../base/layout.ts";
import { BOOLEAN, BYTES, encodeShape, listOf, optional, struct, variants, WHOLE } from "../../base/shape.ts";
import type { KeyInterval } from "../key-record.ts";
import { locate } from "./location.ts";
import type { Handoff, Move, ShardMap } from "./map.ts";
import { EMPTY_MAP, GROUP_MEMBERS, HANDOFF_FIELDS, MOVE, SHARD_MAP } from "./map.ts";
import type { CopyCursor } from "./page.ts";
import { COPY_CURSOR } from "./page.ts";
import type { Scope } from "./shard.ts";
import { ALL_SHARDS, entryFor, hasPrefix, isInScope, SCOPE, SCOPE_FIELDS, shardBit } from "./shard.ts";

/** A group's stage in its latest move, as source or target. */
export type MovePart =
  /** It still serves the shards, and keeps the changes above `pinned` for the target group. */
  | { readonly kind: "offered"; readonly move: Move; readonly pinned: number }
  | { readonly kind: "released"; readonly move: Move; readonly pinned: number; readonly releasedAt: number }
  | { readonly kind: "forgetting"; readonly move: Move; readonly nextKey: Uint8Array }
  /** The group is done and holds no moved rows that it does not serve. A canceled move ends in this stage in both groups. */
  | { readonly kind: "forgotten"; readonly move: Move }
  /** The group is receiving rows that it does not serve yet. `newest` is their highest revision. */
  | { readonly kind: "copying"; readonly move: Move; readonly cursor: CopyCursor; readonly newest: number }
  | ({ readonly kind: "adopted"; readonly move: Move } & Handoff);

/** The arrival or departure of a set of shards. It consumes a revision without changing any key. */
export interface Transfer extends Scope {
  readonly isArrival: boolean;
  readonly revision: number;
  /** Number of revisions skipped on arrival in order to exceed the source group's revision. */
  readonly skipped: number;
}

export const MOVE_PART = variants<MovePart>({
  offered: { move: MOVE, pinned: WHOLE },
  released: { move: MOVE, pinned: WHOLE, releasedAt: WHOLE },
  forgetting: { move: MOVE, nextKey: BYTES },
  forgotten: { move: MOVE },
  copying: { move: MOVE, cursor: COPY_CURSOR, newest: WHOLE },
  adopted: { move: MOVE, ...HANDOFF_FIELDS },
});

const HELD = listOf(SCOPE);
const TRANSFERS = listOf(
  struct<Transfer>({ ...SCOPE_FIELDS, isArrival: BOOLEAN, revision: WHOLE, skipped: WHOLE }),
);
const PART = optional(MOVE_PART);

/**
 * The shards that one group owns, according to its own log. This is authoritative for what the group serves; the map is
 * only used for routing. It is stored in one field of the state metadata.
 */
export class OwnedShards {
  readonly group: GroupId;
  #map = EMPTY_MAP;
  #held: readonly Scope[] = [];
  #transfers: readonly Transfer[] = [];
  #part: MovePart | undefined;
  /** The encoded fields before the part. They change much less often than it does. */
  #head: Uint8Array | undefined;
  #encoded: Uint8Array | undefined;

  constructor(group: GroupId, encoded: Uint8Array | undefined) {
    this.group = group;
    this.#encoded = encoded;
    if (encoded === undefined) return;
    const reader = new FieldReader(encoded);
    this.#map = SHARD_MAP.read(reader);
    this.#held = HELD.read(reader);
    this.#transfers = TRANSFERS.read(reader);
    this.#part = PART.read(reader);
    if (!reader.isAtEnd && BOOLEAN.read(reader)) this.#map = { ...this.#map, isCancelled: true };
    if (!reader.isAtEnd) this.#map = { ...this.#map, heldFor: GROUP_MEMBERS.read(reader) };
    reader.finish();
  }

  /** Undefined until the group first takes part in sharding. Reallocated on each change. */
  get encoded(): Uint8Array | undefined {
    return this.#encoded;
  }

  /** Empty except in the root group. */
  get map(): ShardMap {
    return this.#map;
  }

  /** The shards that the group serves. The root group lists every sharded prefix, and serves all keys outside of them. */
  get held(): readonly Scope[] {
    return this.#held;
  }

  /** Oldest first. Transfers at compacted revisions may be missing. */
  get transfers(): readonly Transfer[] {
    return this.#transfers;
  }

  get part(): MovePart | undefined {
    return this.#part;
  }

  /** Whether this is the root group and it owns all keys. */
  get isWhole(): boolean {
    return this.group === ROOT_GROUP && this.#held.length === 0;
  }

  /** Whether the group is currently participating in a move. */
  get isMoving(): boolean {
    return this.#part !== undefined && this.#part.kind !== "forgotten" && this.#part.kind !== "adopted";
  }

  /** Changes above this revision must not be compacted. */
  get pinned(): number {
    return this.#part !== undefined && "pinned" in this.#part ? this.#part.pinned : Number.POSITIVE_INFINITY;
  }

  serves(key: Uint8Array): boolean {
    const held = this.#held.find(({ prefix }) => hasPrefix(key, prefix));
    return held === undefined ? this.group === ROOT_GROUP : isInScope(key, held);
  }

  servesAll({ prefix, shards }: Scope): boolean {
    const held = this.#overlapping(prefix);
    if (held === undefined) return this.group === ROOT_GROUP;
    return held.prefix.length === prefix.length && (held.shards & shards) === shards;
  }

  servesNone({ prefix, shards }: Scope): boolean {
    const held = this.#overlapping(prefix);
    if (held === undefined) return this.group !== ROOT_GROUP;
    return held.prefix.length === prefix.length && (held.shards & shards) === 0n;
  }

  /** The transfers that affect the interval, optionally restricted to `scope`. */
  transfersOf(interval: KeyInterval, scope?: Scope): readonly Transfer[] {
    return this.#transfers.filter((transfer) => {
      const location = locate([transfer], interval);
      if (location.kind === "home") return false;
      if (location.kind === "tag") return (transfer.shards & shardBit(location.shard)) !== 0n;
      return (
        scope === undefined ||
        !equalBytes(scope.prefix, transfer.prefix) ||
        (scope.shards & transfer.shards) !== 0n
      );
    });
  }

  /** Whether the key arrived between `revision` and `until`, in which case this group may lack that change. */
  isBeforeArrival(key: Uint8Array, revision: number, until = Number.POSITIVE_INFINITY): boolean {
    return this.#transfers.some(
      (one) => one.isArrival && one.revision > revision && one.revision < until && isInScope(key, one),
    );
  }

  setMap(map: ShardMap): void {
    this.#map = map;
    this.#held = map.prefixes.map(
      ({ prefix }) => entryFor(this.#held, prefix) ?? { prefix, shards: ALL_SHARDS },
    );
    this.#head = undefined;
    this.#encode();
  }

  setPart(part: MovePart): void {
    this.#part = part;
    this.#encode();
  }

  /** Starts or stops serving shards, and discards transfers at or below `compacted`. */
  transfer(transfer: Transfer, compacted: number): void {
    // A view would keep the whole page in memory.
    const prefix = copyBytes(transfer.prefix);
    const before = entryFor(this.#held, prefix);
    const had = before?.shards ?? 0n;
    const shards = transfer.isArrival ? had | transfer.shards : had & ~transfer.shards;
    const others = this.#held.filter((one) => one !== before);
    this.#held = shards === 0n && this.group !== ROOT_GROUP ? others : [...others, { prefix, shards }];
    this.#transfers = [
      ...this.#transfers.filter(({ revision }) => revision > compacted),
      { ...transfer, prefix },
    ];
    this.#head = undefined;
    this.#encode();
  }

  /** Serves the shards of the last release again. None of their keys has changed since, so their history is complete. */
  undoRelease(): void {
    const release = this.#transfers.at(-1);
    assert(release?.isArrival === false, "the last transfer is the release");
    const earlier = this.#transfers.slice(0, -1);
    this.transfer({ ...release, isArrival: true }, 0);
    this.#transfers = earlier;
    this.#head = undefined;
    this.#encode();
  }

  #overlapping(prefix: Uint8Array): Scope | undefined {
    return this.#held.find((one) => hasPrefix(prefix, one.prefix) || hasPrefix(one.prefix, prefix));
  }

  #encode(): void {
    this.#head ??= concatBytes([
      encodeShape(SHARD_MAP, this.#map),
      encodeShape(HELD, this.#held),
      encodeShape(TRANSFERS, this.#transfers),
    ]);
    // Unless a move was canceled, the encoding matches that of 0.2.0, whose nodes compare their state with this one.
    const { isCancelled = false, heldFor } = this.#map;
    const cancelled = isCancelled || heldFor ? [encodeShape(BOOLEAN, isCancelled)] : [];
    const held = heldFor ? [encodeShape(GROUP_MEMBERS, heldFor)] : [];
    this.#encoded = concatBytes([this.#head, encodeShape(PART, this.#part), ...cancelled, ...held]);
  }
}

/** The error returned by a group that does not serve the requested keys. */
export function movedAway({ group }: Pick<OwnedShards, "group">): Failure {
  const message = `group ${group} does not serve these keys, which have moved or are moving; try again. If it lasts, a group has lost its majority: see kvadm doctor`;
  return failure("moved", "not_applied", message);
}
