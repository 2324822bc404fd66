import { assert } from "../../../../core/base/assert.ts";
import { equalBytes } from "../../../../core/base/bytes.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { pauseForOutage } from "../../../../core/calls/outages.ts";
import { pauseBeforeRetry } from "../../../../core/calls/pause.ts";
import { IntervalIndex } from "../../../../core/kv/interval-index.ts";
import { keyText } from "../../../../core/kv/key-text.ts";
import type { Changes } from "../../../../core/wire/port-codec.ts";
import type { EtcdApi } from "../service.ts";
import { Backfill } from "./backfill.ts";
import { asKvdError, type Cursor, LAG_MS, type Scope } from "./cursor.ts";
import { RecentChanges } from "./recent-changes.ts";

export interface FeedListener {
  /** Called after each page is read. */
  onPage(): void;
  /** Called when the node cannot serve the feed's range from its position. The feed retries if cursors remain. */
  onBroken(feed: Feed): Promise<void>;
}

/**
 * A single node watch shared by many cursors. Its range spans all of their keys. The node pushes changes until they
 * fill a page, and the feed then asks for the next page, so a slow listener is never flooded.
 */
export class Feed {
  readonly cursors = new Set<Cursor>();
  scope: Scope;
  /** The feed has seen all changes up to and including this revision. */
  revision: number;
  recent: RecentChanges;
  readonly #api: EtcdApi;
  readonly #listener: FeedListener;
  readonly #index = new IntervalIndex<Cursor>();
  /** The cursors to notify when their revision is complete. */
  readonly #touched = new Set<Cursor>();
  /** The changes seen so far in the next revision. */
  #skip = 0;
  /** The revision that a caller is waiting for. Polls do not block until it is reached. */
  #wanted = 0;
  #poll = new AbortController();
  #backfill: Backfill | undefined;

  constructor(api: EtcdApi, listener: FeedListener, scope: Scope, revision: number) {
    this.#api = api;
    this.#listener = listener;
    this.scope = scope;
    this.revision = revision;
    this.recent = new RecentChanges(revision + 1, api.port.bounds);
  }

  /** Adds a cursor. `scope` covers both the feed's scope and the cursor's. The first cursor starts the feed. */
  add(cursor: Cursor, scope: Scope): void {
    if (!isSameScope(scope, this.scope)) {
      this.scope = scope;
      this.#skip = 0;
      this.recent = new RecentChanges(this.revision + 1, this.#api.port.bounds);
      this.#backfill?.close();
      this.#backfill = undefined;
      this.#poll.abort();
    }
    this.cursors.add(cursor);
    this.#index.add(cursor.interval, cursor);
    cursor.last = this.revision + (this.#skip > 0 ? 1 : 0);
    if (this.#skip > 0) this.#touched.add(cursor);
    if (this.cursors.size === 1) void this.#run();
  }

  /** The feed shuts down when its last cursor is removed. */
  remove(cursor: Cursor): void {
    this.cursors.delete(cursor);
    this.#touched.delete(cursor);
    this.#index.remove(cursor.interval, cursor);
    if (this.cursors.size > 0) return;
    this.#poll.abort();
    this.#backfill?.close();
  }

  /** Requests progress up to a cluster revision, even if no watched key has changed. */
  hurry(revision: number): void {
    if (revision <= this.revision) return;
    if (this.#wanted <= this.revision) this.#poll.abort();
    this.#wanted = Math.max(this.#wanted, revision);
  }

  /** Tries to extend `recent` back to this revision. It starts over if the scope widens meanwhile. */
  async reachBack(revision: number): Promise<void> {
    for (let tried: Backfill | undefined; tried === undefined || tried !== this.#backfill;) {
      this.#backfill ??= new Backfill(this.#api.port, this.scope, this.recent);
      tried = this.#backfill;
      await tried.reach(revision);
    }
  }

  async #run(): Promise<void> {
    const { port, timers } = this.#api;
    const onPart = (part: Changes): void => this.#take(part);
    while (this.cursors.size > 0) {
      if (this.#poll.signal.aborted) this.#poll = new AbortController();
      const { signal } = this.#poll;
      const from = this.revision + 1;
      const followed = { ...this.scope, from, skip: this.#skip, waits: this.#wanted < from };
      const page = await port.with({ signal }).follow(followed, onPart).catch(asKvdError);
      if (signal.aborted) continue;
      if (page instanceof KvdError) {
        await pauseForOutage(timers);
        if (!page.failure.retryable) await this.#listener.onBroken(this);
      } else if (page.next === from && page.changes.length === 0)
        await pauseBeforeRetry(timers, LAG_MS, signal);
      else this.#take(page);
    }
  }

  #take({ changes, next, skip }: Changes): void {
    assert(next > this.revision, "a feed never goes back");
    for (const change of changes) {
      assert(change.revision > this.revision, "a feed gets each change once, and in order");
      const key = keyText(change.key);
      this.recent.add(key, change);
      this.#index.visit(key, (cursor) => {
        cursor.touch(change.revision);
        this.#touched.add(cursor);
      });
    }
    this.revision = next - 1;
    this.#skip = skip;
    for (const cursor of this.#touched) {
      if (cursor.last <= this.revision) this.#touched.delete(cursor);
      cursor.onDue();
    }
    this.#listener.onPage();
  }
}

function isSameScope(left: Scope, right: Scope): boolean {
  const isSameEnd = left.end && right.end ? equalBytes(left.end, right.end) : left.end === right.end;
  return isSameEnd && equalBytes(left.start, right.start) && left.previous === right.previous;
}
