import { present } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { type Move, shardsByGroup } from "../../../core/kv/shards/map.ts";
import type { OwnedShards } from "../../../core/kv/shards/owned-shards.ts";
import {
  ALL_SHARDS,
  hasPrefix,
  isInScope,
  type Scope,
  type ShardSet,
} from "../../../core/kv/shards/shard.ts";

/** The shards fully contained in a group's state. */
interface Copy {
  readonly ownedShards: OwnedShards;
  readonly scopes: readonly Scope[];
}

/** Shards that come from a group other than the owner in the root group's map. */
export interface StandIn extends Scope {
  readonly owner: GroupId;
  readonly source: GroupId;
}

/**
 * Selects the source state for each key when groups were saved at different times. A shard that moved in between may
 * appear in two states or in none.
 */
export class ShardCover {
  readonly #home: OwnedShards;
  /** A shard's later owner takes precedence. */
  readonly #copies: readonly Copy[];

  /**
   * A source group still has the shards that it has released. They count if the target group's state shows that it has not served
   * them yet, and with `salvage` always.
   */
  constructor(home: OwnedShards, others: readonly OwnedShards[], purpose: "backup" | "salvage") {
    const all = [home, ...others].sort((left, right) => recencyOf(right) - recencyOf(left));
    this.#home = home;
    this.#copies = all.map((ownedShards) => {
      const { held, part } = ownedShards;
      const counts =
        part?.kind === "released" && (purpose === "salvage" || all.some((one) => awaits(one, part.move)));
      return { ownedShards, scopes: counts ? [...held, part.move] : held };
    });
  }

  /** Shards missing from all states. */
  get gaps(): readonly Scope[] {
    return this.#home.held
      .map(({ prefix }) => ({ prefix, shards: ALL_SHARDS & ~shardsAt(this.#copies, prefix) }))
      .filter(({ shards }) => shards !== 0n);
  }

  get standIns(): readonly StandIn[] {
    return this.#home.map.prefixes.flatMap(({ prefix, owners }) => {
      const owned = [...shardsByGroup(owners)];
      return this.#copies.flatMap((copy, rank) => {
        const taken = shardsAt([copy], prefix) & ~shardsAt(this.#copies.slice(0, rank), prefix);
        return owned
          .map(([owner, shards]) => ({
            prefix,
            shards: shards & taken,
            owner,
            source: copy.ownedShards.group,
          }))
          .filter(({ shards, owner, source }) => shards !== 0n && owner !== source);
      });
    });
  }

  /** Returns a predicate for the keys to take from this state. Predicates of different states are disjoint. */
  filterOf(ownedShards: OwnedShards): (key: Uint8Array) => boolean {
    const rank = this.#copies.findIndex((copy) => copy.ownedShards === ownedShards);
    const own = present(this.#copies[rank], "the state is part of the cover");
    const later = this.#copies.slice(0, rank).filter((copy) => mayOverlap(copy, own));
    return (key) => hasKey(own, key) && !later.some((copy) => hasKey(copy, key));
  }
}

/**
 * Moves happen one at a time. So of two states that have a shard, the later holder has taken part in a later move, or
 * is the target group of the same one. A source group that has reclaimed its shards comes after the lost group that adopted them.
 */
function recencyOf(ownedShards: OwnedShards): number {
  const { part } = ownedShards;
  if (part === undefined) return 0;
  const hasKept = part.kind === "forgotten" && ownedShards.servesAll(part.move);
  return 3 * part.move.epoch + (hasKept ? 2 : Number(part.kind === "adopted"));
}

/** Whether this is the move's target group and it has not yet adopted the shards. */
function awaits(ownedShards: OwnedShards, { to, epoch }: Move): boolean {
  return ownedShards.group === to && recencyOf(ownedShards) <= 3 * epoch;
}

function hasKey({ ownedShards, scopes }: Copy, key: Uint8Array): boolean {
  return ownedShards.serves(key) || scopes.some((scope) => isInScope(key, scope));
}

function shardsAt(copies: readonly Copy[], prefix: Uint8Array): ShardSet {
  const scopes = copies.flatMap((copy) => copy.scopes).filter((scope) => equalBytes(scope.prefix, prefix));
  return scopes.reduce((all, { shards }) => all | shards, 0n);
}

/** Whether two states may hold the same key. Testing this once saves a test of each key against every other group. */
function mayOverlap(left: Copy, right: Copy): boolean {
  const overlap = (one: Scope, other: Scope): boolean =>
    equalBytes(one.prefix, other.prefix)
      ? (one.shards & other.shards) !== 0n
      : hasPrefix(one.prefix, other.prefix) || hasPrefix(other.prefix, one.prefix);
  if (left.ownedShards.group === ROOT_GROUP || right.ownedShards.group === ROOT_GROUP) return true;
  return left.scopes.some((one) => right.scopes.some((other) => overlap(one, other)));
}
