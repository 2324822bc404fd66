import { assert, present } from "../../../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, prefixEnd } from "../../../../core/base/bytes.ts";
import { failure, KvdError } from "../../../../core/base/errors.ts";
import { decodeShape } from "../../../../core/base/shape.ts";
import { shownKey } from "../../../../core/kv/key-text.ts";
import { overlapsPrefix } from "../../../../core/kv/shards/location.ts";
import { SHARD_VIEW } from "../../../../core/wire/clients/shard-codec.ts";
import type { EtcdApi } from "../service.ts";
import { asKvdError, type Cursor, type Scope } from "./cursor.ts";
import { Feed, type FeedListener } from "./feed.ts";

/** The feeds of one listener. No poll can span a sharded prefix, so there is a feed for each gap between them: usually one. */
export class Feeds implements FeedListener {
  /** Callbacks invoked when a feed advances. */
  readonly waiters = new Set<() => void>();
  /** The cursors that hold a large batch of historical events. */
  readonly catchUps = new Set<Cursor>();
  readonly #api: EtcdApi;
  readonly #feeds = new Set<Feed>();
  readonly #feedOf = new Map<Cursor, Feed>();
  /** The sharded prefixes as of the last feed failure. */
  #sharded: readonly Uint8Array[] = [];

  constructor(api: EtcdApi) {
    this.#api = api;
  }

  get cursorCount(): number {
    return this.#feedOf.size;
  }

  /** The feed serving an active cursor. */
  of(cursor: Cursor): Feed {
    return present(this.#feedOf.get(cursor), "an open cursor has a feed");
  }

  /** Adds a cursor whose keys the node has just served at `revision`. */
  add(cursor: Cursor, revision: number): void {
    assert(!this.#feedOf.has(cursor), "a cursor has one feed");
    this.#sharded = this.#sharded.filter((prefix) => !overlapsPrefix(cursor.scope, prefix));
    const feed =
      [...this.#feeds].find(({ scope }) => this.#shardedIn(hullOf(scope, cursor.scope)) === undefined) ??
      new Feed(this.#api, this, cursor.scope, revision);
    this.#feeds.add(feed);
    this.#feedOf.set(cursor, feed);
    const hull = hullOf(feed.scope, cursor.scope);
    // Widening restarts the poll, so the feed covers a larger range than it needs.
    const wide = wholePrefixOf(hull);
    feed.add(cursor, this.#shardedIn(wide) === undefined ? wide : hull);
    cursor.onDue();
  }

  remove(cursor: Cursor): void {
    const feed = this.#feedOf.get(cursor);
    this.#feedOf.delete(cursor);
    feed?.remove(cursor);
    if (feed?.cursors.size !== 0) return;
    this.#feeds.delete(feed);
    this.onPage();
  }

  /** Whether all feeds have reached this revision of the cluster. Those that have not are asked to catch up. */
  reach(revision: number): boolean {
    const behind = [...this.#feeds].filter((feed) => feed.revision < revision);
    for (const feed of behind) feed.hurry(revision);
    return behind.length === 0;
  }

  onPage(): void {
    for (const waiter of this.waiters) waiter();
  }

  /**
   * The feed's position was compacted, or a part of its range was sharded. Its cursors move to other feeds. Each then
   * catches up independently and detects any lost changes.
   */
  async onBroken(feed: Feed): Promise<void> {
    const found = await this.#api.port.read({ kind: "map", known: 0 }).catch(asKvdError);
    if (found instanceof KvdError) return;
    const view = decodeShape(SHARD_VIEW, found.content);
    assert(typeof view !== "string", "the gateway can read the map of its own node");
    this.#sharded = view.map.prefixes.map(({ prefix }) => prefix);
    const cursors = [...feed.cursors];
    for (const cursor of cursors) this.remove(cursor);
    for (const cursor of cursors) {
      cursor.skipTo(feed.revision + 1);
      const prefix = this.#shardedIn(cursor.scope);
      if (prefix === undefined) this.add(cursor, found.revision);
      else {
        const message = `${shownKey(prefix)} is now sharded, so etcd clients cannot watch its keys`;
        cursor.failure = new KvdError(failure("cross_shard", "not_applied", message));
        cursor.onDue();
      }
    }
  }

  #shardedIn(scope: Scope): Uint8Array | undefined {
    return this.#sharded.find((prefix) => overlapsPrefix(scope, prefix));
  }
}

/** The smallest scope that covers both. */
function hullOf(left: Scope, right: Scope): Scope {
  return {
    start: compareBytes(left.start, right.start) <= 0 ? left.start : right.start,
    end: left.end && right.end && (compareBytes(left.end, right.end) >= 0 ? left.end : right.end),
    previous: left.previous || right.previous,
  };
}

/** Widens `scope` to the longest common prefix of its keys. */
function wholePrefixOf(scope: Scope): Scope {
  for (let length = scope.start.length; length > 0; length--) {
    const start = scope.start.subarray(0, length);
    const end = prefixEnd(start);
    if (end === undefined || (scope.end !== undefined && compareBytes(scope.end, end) <= 0))
      return { ...scope, start, end };
  }
  return { ...scope, start: EMPTY_BYTES, end: undefined };
}
