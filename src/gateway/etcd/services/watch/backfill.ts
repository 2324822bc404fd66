import { KvdError } from "../../../../core/base/errors.ts";
import { keyText } from "../../../../core/kv/key-text.ts";
import type { NodePort } from "../../../port/node-port.ts";
import { asKvdError, type Scope } from "./cursor.ts";
import { RecentChanges } from "./recent-changes.ts";

/** Streams wait for the read, and on quiet keys no size would end it. A page passes about 500 changes of other keys. */
const PAGES_MAX = 256;

/**
 * Extends a feed's recent changes into the past, so that many resuming watches share one read of the history. If the
 * changes do not fit, lie too far back or cannot be read, each watch reads its own.
 */
export class Backfill {
  readonly #port: NodePort;
  readonly #scope: Scope;
  readonly #recent: RecentChanges;
  readonly #closing = new AbortController();
  /** The earliest revision that callers have asked for since the last read began. */
  #wanted = Number.POSITIVE_INFINITY;
  /** Each failure halves the distance that may be tried, so that few reads are wasted. */
  #revisionMin = 0;
  #running: Promise<void> | undefined;

  /** `recent` has the changes of `scope`. */
  constructor(port: NodePort, scope: Scope, recent: RecentChanges) {
    this.#port = port.with({ signal: this.#closing.signal });
    this.#scope = scope;
    this.#recent = recent;
  }

  /** Tries to make the recent changes begin at or before this revision. */
  async reach(revision: number): Promise<void> {
    while (this.#mayReach(revision)) {
      this.#wanted = this.#mayReach(this.#wanted) ? Math.min(this.#wanted, revision) : revision;
      this.#running ??= this.#extend(this.#wanted);
      await this.#running;
    }
  }

  close(): void {
    this.#closing.abort();
  }

  #mayReach(revision: number): boolean {
    return revision >= this.#revisionMin && revision < this.#recent.oldest && !this.#recent.hasDropped;
  }

  async #extend(first: number): Promise<void> {
    this.#wanted = Number.POSITIVE_INFINITY;
    const earlier = await this.#read(first);
    // The feed may have added changes since the read last checked for room.
    if (earlier !== undefined && this.#recent.hasRoomFor(earlier)) this.#recent.prepend(earlier);
    else this.#revisionMin = (first + 1 + this.#recent.oldest) / 2;
    this.#running = undefined;
  }

  async #read(first: number): Promise<RecentChanges | undefined> {
    const { oldest } = this.#recent;
    const earlier = new RecentChanges(first, this.#port.bounds);
    for (let [from, skip, pages] = [first, 0, 0]; from < oldest; pages++) {
      if (pages === PAGES_MAX) return undefined;
      const page = await this.#port.follow({ ...this.#scope, from, skip, waits: false }).catch(asKvdError);
      if (page instanceof KvdError || (page.next === from && page.changes.length === 0)) return undefined;
      for (const change of page.changes)
        if (change.revision < oldest) earlier.add(keyText(change.key), change);
      if (!this.#recent.hasRoomFor(earlier)) return undefined;
      [from, skip] = [page.next, page.skip];
    }
    return earlier;
  }
}
